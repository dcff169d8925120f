/** The labels and annotations that make a pod a part of its board's copy. Pure. */

import type { Pod } from "#api/kinds/pod.ts";
import { nextVersionAnnotation } from "#api/pod-references.ts";
import { podProjectLabel } from "#api/rules/applications/application-ref.ts";
import { workedWithAnnotation } from "#api/rules/daemon-set/template-hash.ts";
import type { Past } from "#controllers/daemon-set/board-pasts.ts";
import { podForBoard } from "#controllers/daemon-set/pod-for-board.ts";
import { lifecycleKey } from "../../contract/annotations.ts";
import { stopRequest } from "../../contract/not-now.ts";
import { evenIfBusyAnnotation } from "../../contract/not-now-names.ts";
import { projectVersionOf, serviceOfPod } from "../../contract/projects/board-copies.ts";
import { countCrashes } from "../../contract/projects/copy-status.ts";
import { copyMark, projectVersionLabel, turnOrder } from "../../contract/projects/membership.ts";
import { type Trial, trialOrder } from "../../contract/trial.ts";
import type { CopyChanges } from "./plan-board.ts";
import type { ServiceTarget } from "./project-group.ts";

export interface CopyMarks extends Pick<CopyChanges, "version" | "services"> {
  readonly project: string;
  readonly board: string;
  readonly trial: Trial;
  readonly past: Past | undefined;
}

/** Returns the annotations with which a pod begins in a version. */
function listFirstMarks({ version, trial, past }: CopyMarks): Record<string, string | undefined> {
  const isUpdate = past?.type === "changing" && past.workedWith !== version;
  return {
    [trialOrder.key]: trialOrder.text(trial),
    [workedWithAnnotation]: isUpdate ? (past.workedWith ?? "") : undefined,
  };
}

export function buildServicePod(marks: CopyMarks, { set, hash, lifecycle }: ServiceTarget, name: string): Pod {
  const pod = podForBoard(set, marks.board, hash, name);
  const labels = { ...pod.metadata.labels, [podProjectLabel]: marks.project, [projectVersionLabel]: marks.version };
  const added = Object.entries({
    ...listFirstMarks(marks),
    [lifecycleKey]: lifecycle,
    [copyMark.key]: copyMark.text({ services: marks.services.map((service) => service.name) }),
  }).flatMap(([key, text]) => (text === undefined ? [] : [[key, text]]));
  return {
    ...pod,
    metadata: { ...pod.metadata, labels, annotations: { ...pod.metadata.annotations, ...Object.fromEntries(added) } },
  };
}

interface MarksPatch {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string | null>>;
}

/** Returns the merge patch of a staying pod's metadata; undefined if it needs none. `now` is the time at which it joins. */
export function planPodMarks(marks: CopyMarks, pod: Pod, endsTurn: boolean, now: string): MarksPatch | undefined {
  const joins = projectVersionOf(pod) !== marks.version;
  const joined = joins ? { at: now, crashes: countCrashes(pod) } : copyMark.read(pod).value?.joined;
  const isAsked = stopRequest.read(pod).value?.cause === "template";
  const wanted: Record<string, string | undefined> = {
    ...(joins && listFirstMarks(marks)),
    ...(endsTurn && {
      [turnOrder.key]: undefined,
      [nextVersionAnnotation]: undefined,
      [evenIfBusyAnnotation]: undefined,
      ...(isAsked && { [stopRequest.key]: undefined }),
    }),
    [lifecycleKey]: marks.services.find(({ name }) => name === serviceOfPod(pod))?.lifecycle,
    [copyMark.key]: copyMark.text({ services: marks.services.map(({ name }) => name), joined }),
  };
  const changed = Object.entries(wanted).filter(([key, text]) => pod.metadata.annotations?.[key] !== text);
  // A renamed project takes its pods along.
  if (!joins && changed.length === 0 && pod.metadata.labels?.[podProjectLabel] === marks.project) return undefined;
  return {
    labels: { [podProjectLabel]: marks.project, [projectVersionLabel]: marks.version },
    annotations: Object.fromEntries(changed.map(([key, text]) => [key, text ?? null])),
  };
}
