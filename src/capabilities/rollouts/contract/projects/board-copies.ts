/**
 * A board's *copy* is its pods of one Project, seen as one pod of `projectAsSet`. So the planner, the judge and the
 * readers of a DaemonSet serve a Project too. Pure.
 */

import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { nextVersionAnnotation } from "#api/pod-references.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { hashLabel, workedWithAnnotation } from "#api/rules/daemon-set/template-hash.ts";
import { stopRequest } from "../not-now.ts";
import { evenIfBusyAnnotation, hasStopQuestion } from "../not-now-names.ts";
import { trialAnnotation } from "../trial.ts";
import { summarizeStatus } from "./copy-status.ts";
import { copyMark, projectVersionLabel, turnOrder } from "./membership.ts";
import type { Project } from "./project.ts";

/**
 * It has the name, uid and annotations of its *speaker*: the one pod through which the leader announces the next version
 * and asks for a stop, and the board answers for all.
 */
export interface ProjectCopy extends Pod {
  readonly parts: readonly Pod[];
}

/** The services that do not work on each board, through no fault of an update. */
export type BrokenServices = ReadonlyMap<string, readonly string[]>;

export function readBrokenServices({ status }: Project): BrokenServices {
  return new Map(status.brokenServices?.map(({ board, services }) => [board, services]));
}

/** The name of the pod's DaemonSet. */
export function serviceOfPod(pod: Pod): string {
  return controllerOf(pod)?.name ?? "";
}

export function projectVersionOf({ metadata }: Pod): string | undefined {
  return metadata.labels?.[projectVersionLabel];
}

/** The pods for which this one stands: those of a copy, or else itself. */
export function partsOf(pod: Pod): readonly Pod[] {
  return (pod as Partial<ProjectCopy>).parts ?? [pod];
}

/** `pods` are those of the Project's DaemonSets. A board whose turn has ended all its old pods has no copy. */
export function listBoardCopies(pods: readonly Pod[], broken: BrokenServices = new Map()): ProjectCopy[] {
  return Array.from(Map.groupBy(pods, boardOfPod)).flatMap(
    ([board = "", own]) => findCopy(own, broken.get(board)) ?? [],
  );
}

interface Remembered {
  readonly parts: readonly Pod[];
  readonly broken: string;
  readonly copy: ProjectCopy | undefined;
}

/** By the first of the pods. Each plan of a rollout asks for all boards, of which few have changed. */
const remembered = new WeakMap<Pod, Remembered>();

function findCopy(parts: readonly Pod[], broken: readonly string[] = []): ProjectCopy | undefined {
  const [first] = parts;
  if (first === undefined) return undefined;
  const known = remembered.get(first);
  const isSame = known?.parts.length === parts.length && known.parts.every((pod, index) => pod === parts[index]);
  if (isSame && known.broken === broken.join()) return known.copy;
  const copy = buildCopy(parts, broken);
  remembered.set(first, { parts, broken: broken.join(), copy });
  return copy;
}

/** Returns the pod that has the mark of the board's turn, and those of the pods that the turn ends which still exist. */
export function findTurn(parts: readonly Pod[]): { readonly holder: Pod; readonly ending: readonly Pod[] } | undefined {
  const holder = parts.find((pod) => turnOrder.read(pod).value !== undefined);
  const ends = holder && turnOrder.read(holder).value?.ends;
  return holder && { holder, ending: parts.filter(({ metadata }) => ends?.includes(metadata.uid ?? "")) };
}

function buildCopy(parts: readonly Pod[], broken: readonly string[]): ProjectCopy | undefined {
  const turn = findTurn(parts);
  if (turn?.ending.length === 0) return undefined;
  const staying = parts.filter((pod) => !isTerminating(pod));
  const isLeaving = turn !== undefined || staying.length === 0;
  // A pod that was deleted outside a turn is lost, and its service counts as missing.
  const present = isLeaving ? parts : staying;
  const speaker = chooseSpeaker(present);
  if (speaker === undefined) return undefined;
  const { [trialAnnotation]: _, ...others } = Object.assign(
    {},
    ...present.map(readSharedAnnotations),
    speaker.metadata.annotations,
  );
  const trials = new Set(present.map(({ metadata }) => metadata.annotations?.[trialAnnotation]));
  const [trial] = trials.size > 1 ? ["mixed"] : trials;
  const times = present.flatMap((pod) => copyMark.read(pod).value?.joined?.at ?? pod.metadata.creationTimestamp ?? []);
  const creationTimestamp = times.toSorted().at(-1);
  const deleted = isLeaving ? parts.find(isTerminating)?.metadata : undefined;
  const bound = present.find(({ spec }) => spec.nodeName !== undefined) ?? speaker;
  return {
    ...speaker,
    metadata: {
      ...speaker.metadata,
      labels: { ...speaker.metadata.labels, [hashLabel]: projectVersionOf(turn?.holder ?? speaker) ?? "" },
      annotations: trial === undefined ? others : { ...others, [trialAnnotation]: trial },
      creationTimestamp,
      deletionTimestamp: isLeaving ? (deleted?.deletionTimestamp ?? creationTimestamp) : undefined,
    },
    spec: {
      ...speaker.spec,
      nodeName: bound.spec.nodeName,
      containers: present.flatMap(({ spec }) => spec.containers),
    },
    status: summarizeStatus(present, speaker, { broken, isLeaving }),
    parts,
  };
}

/** These count for the whole copy, whichever pod has them. */
const sharedAnnotations = [workedWithAnnotation, evenIfBusyAnnotation];

function readSharedAnnotations({ metadata: { annotations = {} } }: Pod): Record<string, string> {
  return Object.fromEntries(
    sharedAnnotations.flatMap((key) => (annotations[key] === undefined ? [] : [[key, annotations[key]]])),
  );
}

/** A pod that can say "not now" comes first, so that the copy has its question. */
function chooseSpeaker(pods: readonly Pod[]): Pod | undefined {
  const rank = (pod: Pod) =>
    [
      stopRequest.read(pod).value?.cause === "template",
      !isPodFinished(pod) && pod.spec.nodeName !== undefined,
      hasStopQuestion(pod),
      pod.metadata.annotations?.[nextVersionAnnotation] !== undefined,
    ]
      .map((is) => Number(!is))
      .join("") + serviceOfPod(pod);
  return pods.reduce<Pod | undefined>(
    (best, pod) => (best === undefined || rank(pod) < rank(best) ? pod : best),
    undefined,
  );
}
