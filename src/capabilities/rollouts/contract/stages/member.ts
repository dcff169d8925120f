/** A member is one unit of a rollout: a DaemonSet's board, a StatefulSet's pod, or a Deployment's replica. Pure. */

import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { announcedVersion } from "#capabilities/images/contract/announced-version.ts";
import { readNextVersionReadiness } from "../next-version.ts";
import { partsOf } from "../projects/board-copies.ts";
import { crashesMax, findCrashedContainer, isVerdictOfBoard } from "../trial.ts";
import { explainUnreadyPod } from "../unready-pod.ts";
import { readOwnValuesReport } from "../values/own-values.ts";

export interface Member {
  readonly name: string;
  readonly node: Node | undefined;
  /** Whether the member's board is not Ready. */
  readonly isAway: boolean;
  /** The member's pod of the version being rolled out. */
  readonly pod: Pod | undefined;
  /** The member's pod of another version, even if it is terminating. */
  readonly old: Pod | undefined;
  /** Whether a pod of the new version should exist by now, but cannot be created. */
  readonly isMissing: boolean;
  /** Why the old pod stays, if its successor would be refused, or lack values or a place. */
  readonly refusal?: string | undefined;
  /** Whether the new version excludes this board, although the last good version runs on it. */
  readonly isLeft: boolean;
  /** Whether the board did not work before this version. It says nothing against the version then. */
  readonly wasBroken?: boolean;
  /** Whether some of the services that the version changes did not work on this board, so that it tests only the others. */
  readonly isImpaired?: boolean;
  /** Whether the board cannot take its turn, and keeps its old pod. */
  readonly passesTurn?: boolean;
  /** Whether that is because its application says "not now". */
  readonly isBusy?: boolean;
  /** Whether it lacks something that another board has, such as a device or a value. */
  readonly isUnfit?: boolean;
  /** Whether the stage waits for a board that passes its turn on all the same, because no other has taken the version. */
  readonly holdsStage?: boolean;
}

export interface Cause {
  readonly words: string;
  /** The container whose log may explain the failure. */
  readonly container?: string | undefined;
  readonly log?: string | undefined;
  /** The version's images, if the cause is a failed download. */
  readonly unfetched?: string[] | undefined;
}

/** Whether the member's board is finding out if one of its own values works, which says nothing about the version. */
export function triesOwnValue({ pod }: Pick<Member, "pod">): boolean {
  return pod !== undefined && partsOf(pod).some((part) => readOwnValuesReport(part)?.isOnTrial);
}

/** Returns the cause if the member's pod was rolled back by its board, or has crashed too often. */
export function findMemberFailure({ pod, wasBroken = false }: Member): Cause | undefined {
  if (pod === undefined) return undefined;
  if (isVerdictOfBoard(pod, wasBroken)) {
    const [words = "", ...lines] = (pod.status.message ?? "").split("\n");
    return { words: words || "its board went back by itself", log: lines.join("\n") || undefined };
  }
  const crashed = isConditionTrue(pod.status.conditions, "ContainersReady") ? undefined : findCrashedContainer(pod);
  if (crashed === undefined || wasBroken || triesOwnValue({ pod })) return undefined;
  const words = `the container ${crashed.name} crashed ${crashesMax} times, last with exit code ${crashed.exitCode}`;
  return { words, container: crashed.name };
}

/** Returns why the member is not Ready, if that counts towards the deadline. Downloads and waits do not count. */
export function findNotReadyCause(member: Member, version: string): Cause | undefined {
  const { pod, old, isAway, isMissing, refusal, passesTurn, holdsStage } = member;
  if (isAway || (passesTurn && !holdsStage)) return undefined;
  // Without its image, a pod can try no value.
  if (triesOwnValue(member) && findUnfetchedImages(member, version) === undefined) return undefined;
  if (pod !== undefined) return isPodReady(pod) ? undefined : explainUnreadyPod(pod);
  const answer = old && readNextVersionReadiness(old, version);
  if (answer?.reason === "FetchFailed") return { words: answer.message };
  if (old !== undefined && refusal !== undefined) return { words: refusal };
  return isMissing ? { words: "its pod cannot be created; the workload's events say why" } : undefined;
}

/** Returns the version's images if a failed download holds the member up, and none of its containers has crashed. */
export function findUnfetchedImages({ pod, old }: Member, version: string): string[] | undefined {
  if (pod === undefined) {
    if (old === undefined || readNextVersionReadiness(old, version)?.reason !== "FetchFailed") return undefined;
    return announcedVersion(old)?.images.map(({ image }) => image);
  }
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status;
  const reasons = [...initContainerStatuses, ...containerStatuses].map(({ state }) => state.waiting?.reason);
  const hasFailed = reasons.includes("ErrImagePull") || reasons.includes("ImagePullBackOff");
  if (!hasFailed || countRestarts(pod) > 0) return undefined;
  return [...pod.spec.containers, ...(pod.spec.initContainers ?? [])].flatMap(({ image }) => image ?? []);
}

/** Whether the member can show that a version works, if it is online. */
export function canTest({ wasBroken, passesTurn, pod, old }: Member): boolean {
  // A pod that works again is judged like any other once its turn has come.
  return !passesTurn && (!wasBroken || (pod === undefined && old !== undefined && isPodReady(old)));
}

export function countRestarts({ status }: Pod): number {
  const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  return containers.reduce((total, { restartCount }) => total + restartCount, 0);
}
