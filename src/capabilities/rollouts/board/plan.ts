/** Decides when a board falls back to the last good pod of a DaemonSet by itself, and when that fallback ends. Pure. */

import { z } from "zod";
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { containersOf, isPodActive } from "#api/kinds/pod-state.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { announcedVersion } from "#capabilities/images/contract/announced-version.ts";
import { linkReturnedWords } from "#previous-release/contract/broken-link.ts";
import {
  crashesMax,
  findCrashedContainer,
  readTrialSettings,
  wentBackInVainReason,
  wentBackReason,
} from "../contract/trial.ts";

/** How long the link must be down before a rollback. A change of leader or a voter's restart takes less time. */
export const linkAwayMs = 45_000;
/** How long to wait for the first connection before a rollback: after a power cut, voters and routers start slowly. */
const linkAwayAfterStartMs = 90_000;
/** How long a board that awaits a replacement pod must be offline before it runs the saved pod, which is safe. */
const gapAwayMs = 15_000;
/** If the connection returns within this time after a rollback, the new pod may have caused the outage. */
const linkBackMs = 60_000;
/** A suspect's outage must be longer than the first one could have been, so that a weak link does not blame it by chance. */
export const linkAwayAgainMs = linkAwayMs + linkBackMs;
/** A suspect that has run for this long with a link is cleared. */
export const clearedMs = 300_000;
/** If a connected board has no pod of a DaemonSet for this long, the DaemonSet no longer targets the board. */
export const unwantedMs = 120_000;

const verdictSchema = z.object({
  /** The uid of the new pod that was rolled back. */
  uid: z.string(),
  /** Why the board stopped the pod. */
  cause: z.string(),
  /** The pod's `status.reason`. Absent until it is known whether stopping the pod has restored the connection. */
  reason: z.enum([wentBackReason, wentBackInVainReason]).optional(),
  brokeLink: z.boolean().optional(),
});
export type Verdict = z.infer<typeof verdictSchema>;

/** The board's rollback state for one DaemonSet. The board saves it to disk before acting on it. */
export const standingSchema = z.object({
  /** Whether a replacement pod is expected: the DaemonSet's last pod here was still being tested, or was outdated. */
  expectsSuccessor: z.boolean(),
  hasStandIn: z.boolean(),
  /** The number of fallback pods started so far. It gives each of them a different uid. */
  standIns: z.number(),
  verdict: verdictSchema.optional(),
  /** The version whose end has once brought the link back. It stays on trial here, even if it passes its rollout. */
  suspect: z.string().optional(),
});
export type Standing = z.infer<typeof standingSchema>;

export const firstStanding: Standing = { expectsSuccessor: false, hasStandIn: false, standIns: 0 };

/** The input for one DaemonSet's rollback decision. No duration reaches back before the start of this process. */
export interface SetFacts {
  readonly good: Pod;
  /** The DaemonSet's pods that are assigned to this board. */
  readonly pods: readonly Pod[];
  readonly link: { readonly isUp: boolean; readonly wasEverUp: boolean; readonly forMs: number };
  /** How long the DaemonSet has had no pod on this board. */
  readonly vacantMs: number;
  /** Time since the rolled-back pod was completely removed. */
  readonly backMs: number;
  readonly podHistory: (pod: Pod) => PodHistory;
  readonly hasImages: (pod: Pod) => boolean;
}

export interface PodHistory {
  /** The status that the board observes locally. */
  readonly status: PodStatus;
  /** Time since the pod's first container was seen; undefined before that. */
  readonly begunMs: number | undefined;
  /** Time since the pod was last Ready or waiting for an image. */
  readonly unreadyMs: number;
}

/** Returns the next rollback state; undefined if the board should drop the DaemonSet's state and saved pod. */
export function planLocalRollback(before: Standing, facts: SetFacts): Standing | undefined {
  const { good, pods, link } = facts;
  const live = livePods(pods, before);
  if (link.isUp && pods.length === 0 && Math.min(link.forMs, facts.vacantMs) >= unwantedMs) return undefined;
  if (live.some((pod) => controllerOf(pod)?.uid !== controllerOf(good)?.uid)) return undefined;
  if (!before.hasStandIn && live.length > 0 && live.every((pod) => readTrialSettings(pod) === undefined))
    return undefined;
  const expectsSuccessor =
    pods.length === 0
      ? before.expectsSuccessor
      : pods.some((pod) => isOnTrial(pod, before) || announcedVersion(pod) !== undefined);
  const standing = { ...before, expectsSuccessor, ...updateJudgement(before, facts) };
  // End the fallback only while connected, so that a later loss of the connection can be traced to the new pod.
  if (standing.hasStandIn) return { ...standing, hasStandIn: !(link.isUp && live.some(facts.hasImages)) };
  if (link.isUp) return standing;
  const onTrial = live.find((pod) => isOnTrial(pod, standing) && pod.metadata.uid !== good.metadata.uid);
  const verdict = standing.verdict ?? (onTrial && findRollbackCause(onTrial, standing, facts));
  const isVacant = livePods(pods, { verdict }).length === 0;
  const needsStandIn = isVacant && (verdict !== undefined || (expectsSuccessor && link.forMs >= gapAwayMs));
  return { ...standing, verdict, hasStandIn: needsStandIn, standIns: standing.standIns + Number(needsStandIn) };
}

/** Returns the active pods, except the one that was rolled back. */
export function livePods(pods: readonly Pod[], { verdict }: Pick<Standing, "verdict">): readonly Pod[] {
  return pods.filter((pod) => isPodActive(pod) && pod.metadata.uid !== verdict?.uid);
}

export function isOnTrial(pod: Pod, standing: Standing): boolean {
  return readTrialSettings(pod)?.deadlineSeconds !== undefined || isSuspect(pod, standing);
}

function isSuspect(pod: Pod, { suspect }: Standing): boolean {
  return suspect !== undefined && versionOfPod(pod) === suspect;
}

function findRollbackCause(pod: Pod, standing: Standing, { link, podHistory }: SetFacts): Verdict | undefined {
  const { uid = "" } = pod.metadata;
  const { status, begunMs, unreadyMs } = podHistory(pod);
  const crashed = isConditionTrue(status.conditions, "ContainersReady") ? undefined : findCrashedContainer({ status });
  if (crashed !== undefined) {
    const cause = `container ${crashed.name} crashed ${crashesMax} times, last with exit code ${crashed.exitCode}`;
    return { uid, cause, reason: wentBackReason };
  }
  const { deadlineSeconds = Number.POSITIVE_INFINITY } = readTrialSettings(pod) ?? {};
  if (unreadyMs > 0 && unreadyMs >= deadlineSeconds * 1_000)
    return { uid, cause: `the pod was not Ready within ${deadlineSeconds} s`, reason: wentBackReason };
  // Old code may not fit the data that the new code has written, so an outage alone must not bring it back.
  if (begunMs !== undefined && !mayAffectNetwork(pod)) return undefined;
  const firstWaitMs = link.wasEverUp ? linkAwayMs : linkAwayAfterStartMs;
  const waitMs = isSuspect(pod, standing) ? linkAwayAgainMs : firstWaitMs;
  // A pod may provide the link itself, so the timeout counts from the pod's start at the earliest.
  if (Math.min(link.forMs, begunMs ?? link.forMs) < waitMs) return undefined;
  if (begunMs === undefined)
    return { uid, cause: "the board lost its link before the pod could start", reason: wentBackInVainReason };
  return { uid, cause: "the board lost its link after the pod began" };
}

function mayAffectNetwork(pod: Pod): boolean {
  const isMighty = ({ securityContext: { privileged, capabilities } = {} }: Container) =>
    privileged === true || capabilities?.add?.some((name) => /^(CAP_)?(NET_ADMIN|SYS_ADMIN|ALL)$/i.test(name)) === true;
  return pod.spec.hostNetwork === true || pod.spec.hostPID === true || containersOf(pod).some(isMighty);
}

/** One outage that ends with a pod may be chance. It only makes the version a suspect, which gets a second try. */
function updateJudgement(standing: Standing, facts: SetFacts): Pick<Standing, "verdict" | "suspect"> {
  const { verdict, suspect } = standing;
  const { pods, link, podHistory } = facts;
  if (verdict === undefined) {
    const hasLasted = (pod: Pod) => link.isUp && Math.min(link.forMs, podHistory(pod).begunMs ?? 0) >= clearedMs;
    const isCleared = livePods(pods, standing).some((pod) => isSuspect(pod, standing) && hasLasted(pod));
    return { suspect: isCleared ? undefined : suspect };
  }
  const stopped = pods.find(({ metadata }) => metadata.uid === verdict.uid);
  if (verdict.reason !== undefined || !link.isUp || stopped === undefined || isSuspect(stopped, standing))
    return { verdict: updateRollback(verdict, facts) };
  const cause = `${verdict.cause}, which may be chance, so the version gets a second try`;
  return { verdict: { ...verdict, cause, reason: wentBackInVainReason }, suspect: versionOfPod(stopped) };
}

/** Sets the rollback's reason once it is known. Returns undefined after the fleet has learned of the rollback. */
function updateRollback(verdict: Verdict, { pods, link, backMs }: SetFacts): Verdict | undefined {
  const { uid, cause, reason } = verdict;
  if (reason !== undefined)
    return !link.isUp || pods.some((pod) => pod.metadata.uid === uid && isPodActive(pod)) ? verdict : undefined;
  if (link.isUp)
    return {
      ...verdict,
      reason: wentBackReason,
      brokeLink: true,
      cause: `${cause}, and ${linkReturnedWords}, twice`,
    };
  if (backMs < linkBackMs) return verdict;
  return {
    ...verdict,
    reason: wentBackInVainReason,
    cause: `${cause}, and the link did not return after the pod was stopped`,
  };
}
