/** Derives the history of a workload from its revisions and pods, for `bramble rollout history` and the dashboard. Pure. */

import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive, isPodReady } from "#api/kinds/pod-state.ts";
import { changedValuesAnnotation } from "#api/rules/changed-values.ts";
import type { WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { revisionBuilds } from "../revision-builds.ts";
import { explainUnreadyPod } from "../unready-pod.ts";
import { listTemplateChanges } from "./template-changes.ts";

export type Fate = "running" | "waiting" | "stopped" | "replaced" | "failed" | "undone" | "abandoned";

export interface HistoryEntry {
  readonly revision: number;
  readonly time: string | undefined;
  /** A user, a commit, or the program that made the change. */
  readonly author: string | undefined;
  readonly changeCause: string | undefined;
  /** The revision with which `changes` compares; undefined if the previous one is not kept. */
  readonly comparedWith: number | undefined;
  readonly changes: readonly string[];
  readonly images: readonly string[];
  /** The builds that are known to have run, as `name@sha256:…`. */
  readonly builds: readonly string[];
  readonly fate: Fate;
  /** Why the revision has failed, or was undone by the fleet. */
  readonly failure: string | undefined;
  /** Undefined if the user may not list pods. */
  readonly pods: { readonly ready: number; readonly total: number } | undefined;
}

export interface HistoryFacts {
  /** The oldest first, the current one last. */
  readonly revisions: readonly WorkloadRevision[];
  /** The pods that match the workload's selector; undefined if the user may not list them. */
  readonly pods: readonly Pod[] | undefined;
  /** The state of a staged rollout. */
  readonly staging: { readonly phase: string; readonly message?: string | undefined } | undefined;
}

/** Returns one entry for each revision, in the same order. */
export function explainHistory(facts: HistoryFacts): readonly HistoryEntry[] {
  return facts.revisions.map((each) => {
    const { revision, time, author, cause, annotations, template } = each;
    const previous = findPrevious(facts.revisions, each);
    // Several revisions of a Project may have the same pods, which count for the last one.
    const isOwn = (pod: Pod) => facts.revisions.findLast((other) => isPodOfRevision(pod, other)) === each;
    const pods = facts.pods?.filter((pod) => isPodActive(pod) && isOwn(pod));
    return {
      revision,
      time,
      author,
      changeCause: cause,
      comparedWith: previous && revision - 1,
      changes: listTemplateChanges(previous?.template, template, annotations[changedValuesAnnotation]),
      images: template.spec.containers.map(({ image = "" }) => image),
      builds: listBuilds(each, pods ?? []),
      ...decideFate(facts, each, pods),
      pods: pods && { ready: pods.filter(isPodReady).length, total: pods.length },
    };
  });
}

/**
 * Finds the revision that came directly before. That one has a higher number by now if the workload has returned to it.
 * An older revision is no substitute, because its differences would include the changes of other revisions.
 */
function findPrevious(revisions: readonly WorkloadRevision[], own: WorkloadRevision): WorkloadRevision | undefined {
  return revisions.find(({ revision, earlierNumbers }) => [revision, ...earlierNumbers].includes(own.revision - 1));
}

export function isPodOfRevision({ metadata }: Pod, { uid, podLabels }: WorkloadRevision): boolean {
  const isOwned = metadata.ownerReferences?.some((owner) => owner.uid === uid) === true;
  return isOwned || podLabels.includes(metadata.labels?.["controller-revision-hash"] ?? "");
}

/** Returns the builds that the fleet has noted on a good revision, or else those of the revision's pods. */
function listBuilds({ annotations }: WorkloadRevision, pods: readonly Pod[]): readonly string[] {
  const noted = revisionBuilds.read({ metadata: { annotations } }).value;
  if (noted !== undefined) return noted.map(({ spec }) => `${spec.image.replace(/@.*/, "")}@${spec.digest}`);
  const ids = pods.flatMap(({ status }) => status.containerStatuses ?? []).map(({ imageID }) => imageID);
  return [...new Set(ids.filter((id) => id.includes("@")).map((id) => id.replace(/^[\w-]+:\/\//, "")))].sort();
}

function decideFate(
  { revisions, staging, pods: all = [] }: HistoryFacts,
  own: WorkloadRevision,
  pods: readonly Pod[] | undefined,
): Pick<HistoryEntry, "fate" | "failure"> {
  const isCurrent = own === revisions.at(-1);
  if (!isCurrent && own.failure !== undefined)
    return { fate: own.isUndone ? "undone" : "failed", failure: own.failure };
  const failure = isCurrent && staging?.phase === "Stopped" ? staging.message : findPodFailure(pods ?? []);
  if (failure !== undefined) return { fate: "failed", failure };
  if (isCurrent)
    return { fate: pods?.length !== 0 ? "running" : all.some(isPodActive) ? "waiting" : "stopped", failure };
  if (own.isAbandoned) return { fate: "abandoned", failure };
  if (pods !== undefined && pods.length > 0) return { fate: "running", failure };
  return { fate: isFollowedByReturn(revisions, own) ? "undone" : "replaced", failure };
}

/** Explains the revision's first failing pod, unless another pod works: the revision is then not the cause. */
function findPodFailure(pods: readonly Pod[]): string | undefined {
  if (pods.some(isPodReady)) return undefined;
  return pods.map((pod) => explainUnreadyPod(pod)).find((cause) => cause?.isFailure)?.words;
}

/** Whether the next revision has returned to a template that is older than this one. A Project returns to the earlier number. */
function isFollowedByReturn(revisions: readonly WorkloadRevision[], { revision: own }: WorkloadRevision): boolean {
  if (own > (revisions.at(-1)?.revision ?? own)) return true;
  return revisions.some(
    ({ revision, earlierNumbers }) =>
      [revision, ...earlierNumbers].includes(own + 1) && earlierNumbers.some((number) => number < own),
  );
}
