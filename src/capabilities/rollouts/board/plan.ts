/** Decides when a board falls back to the last good pods of a group by itself, and when that fallback ends. Pure. */

import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { boardRestartsOf } from "#api/kinds/pod-disruption.ts";
import { containersOf, isPodActive } from "#api/kinds/pod-state.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { announcedVersion } from "#capabilities/images/contract/announced-version.ts";
import { linkReturnedWords } from "#previous-release/contract/broken-link.ts";
import { projectVersionOf, serviceOfPod } from "../contract/projects/board-copies.ts";
import { withOwnCrashes } from "../contract/projects/copy-status.ts";
import { turnOrder } from "../contract/projects/membership.ts";
import {
  crashesMax,
  findCrashedContainer,
  readTrialSettings,
  wentBackInVainReason,
  wentBackReason,
} from "../contract/trial.ts";
import { findSaved, type Group, isChanged, isSameVersion, listAbsentServices, projectOfPod } from "./pod-groups.ts";
import type { SavedSet } from "./saved-sets.ts";
import type { Standing, Verdict } from "./standing.ts";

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
/** If a connected board has no pod of a group for this long, the group no longer targets the board. */
export const unwantedMs = 120_000;

/** The input for one group's rollback decision. No duration reaches back before the start of this process. */
export interface GroupFacts extends Group {
  readonly link: { readonly isUp: boolean; readonly wasEverUp: boolean; readonly forMs: number };
  /** How long the group has had no pod on this board. */
  readonly vacantMs: number;
  /** Time since the rolled-back pods were completely removed. */
  readonly backMs: number;
  readonly podHistory: (pod: Pod) => PodHistory;
  readonly hasImages: (pod: Pod) => boolean;
}

export interface PodHistory {
  /** The status that the board observes locally. */
  readonly status: PodStatus;
  /** Time since the pod's first container was seen; undefined before that. */
  readonly begunMs: number | undefined;
  /** Time since the pod was last Ready, or waiting for an image or a sibling. */
  readonly unreadyMs: number;
  /** Time since the pod last waited for a sibling; infinite if it never has. */
  readonly freeMs: number;
}

/** Returns the group's good pods with their next rollback state; none if the board should drop them. */
export function planLocalRollback(facts: GroupFacts): readonly SavedSet[] {
  const standing = planStanding(sumUpStandings(facts.saved), facts);
  if (standing === undefined) return [];
  const live = livePods(facts.pods, standing);
  return facts.saved.map(({ good, standing: before }) => {
    const own = live.filter((pod) => serviceOfPod(pod) === serviceOfPod(good.pod));
    // With a link, a service that has no pod is about to get one, or to end for good.
    const isDue = !own.some((pod) => isSameVersion(pod, good.pod)) && (!facts.link.isUp || own.length > 0);
    const hasStandIn = standing.hasStandIn && (before.hasStandIn || isDue);
    const standIns = before.standIns + Number(hasStandIn && !before.hasStandIn);
    return { good, standing: { ...standing, hasStandIn, standIns } };
  });
}

/** Returns the state of a group. Those of its DaemonSets differ if a Project has just adopted them. */
export function sumUpStandings(saved: readonly SavedSet[]): Standing {
  const all = saved.map(({ standing }) => standing);
  return {
    expectsSuccessor: all.some(({ expectsSuccessor }) => expectsSuccessor),
    hasStandIn: all.some(({ hasStandIn }) => hasStandIn),
    standIns: 0,
    verdict: all.find(({ verdict }) => verdict)?.verdict,
    suspect: all.find(({ suspect }) => suspect)?.suspect,
    broken: all.find(({ broken }) => broken)?.broken,
  };
}

function planStanding(before: Standing, facts: GroupFacts): Standing | undefined {
  const { saved, pods, link } = facts;
  const live = livePods(pods, before);
  if (link.isUp && pods.length === 0 && Math.min(link.forMs, facts.vacantMs) >= unwantedMs) return undefined;
  const hasOtherOwner = (pod: Pod) =>
    controllerOf(findSaved(saved, serviceOfPod(pod))?.good.pod ?? pod)?.uid !== controllerOf(pod)?.uid;
  if (live.some(hasOtherOwner)) return undefined;
  if (!before.hasStandIn && live.length > 0 && live.every((pod) => readTrialSettings(pod) === undefined))
    return undefined;
  const isHalf = listMissingServices(live, saved).length > 0;
  const expectsSuccessor =
    pods.some((pod) => isOnTrial(pod, before) || isTurnNear(pod)) ||
    (before.expectsSuccessor && (pods.length === 0 || isHalf)) ||
    (isHalf && live.some((pod) => isChanged(pod, saved)));
  const standing = { ...before, expectsSuccessor, ...updateJudgement(before, facts) };
  const isWhole = live.length > 0 && !isHalf;
  if (standing.hasStandIn) {
    const fetching = listWaitingPods(facts).filter((pod) => !facts.hasImages(pod) && !isBroken(pod, standing));
    // End the fallback only while connected, so that a later loss of the connection can be traced to the new pods.
    const isOver = link.isUp && isWhole && fetching.length === 0 && standing.verdict === undefined;
    return { ...standing, hasStandIn: !isOver };
  }
  if (link.isUp) return standing;
  const isTorn = !isWhole && expectsSuccessor && link.forMs >= gapAwayMs;
  const verdict = standing.verdict ?? judgeNewPods(live, standing, isTorn, facts);
  const isVacant = !livePods(pods, { verdict }).some((pod) => isChanged(pod, saved));
  return { ...standing, verdict, hasStandIn: isVacant && (verdict !== undefined || isTorn) };
}

/** Whether time alone changes nothing about the group. A broken service recovers by running for long enough. */
export function isAtRest({ pods, saved }: Group): boolean {
  const standing = sumUpStandings(saved);
  const live = livePods(pods, standing);
  if (standing.hasStandIn || standing.verdict !== undefined || live.length === 0) return false;
  const isWatched = (pod: Pod) => isOnTrial(pod, standing) || isBroken(pod, standing);
  return listMissingServices(live, saved).length === 0 && !live.some(isWatched);
}

/** Returns the active pods, except those that were rolled back. */
export function livePods(pods: readonly Pod[], { verdict }: Pick<Standing, "verdict">): readonly Pod[] {
  return pods.filter((pod) => isPodActive(pod) && !listRolledBack(verdict).includes(pod.metadata.uid ?? ""));
}

export function listRolledBack(verdict: Verdict | undefined): readonly string[] {
  return verdict === undefined ? [] : [verdict.uid, ...(verdict.siblings ?? [])];
}

/** Lists the pods that start when the stand-ins have ended. */
export function listWaitingPods({ pods, saved }: Group): readonly Pod[] {
  const standing = sumUpStandings(saved);
  const waits = (pod: Pod) => isChanged(pod, saved) || findSaved(saved, serviceOfPod(pod))?.standing.hasStandIn;
  return standing.hasStandIn ? livePods(pods, standing).filter(waits) : [];
}

/** A service that had no pod beside the good ones either, as for want of its device, is not missed. */
export function listMissingServices(live: readonly Pod[], saved: readonly SavedSet[]): readonly string[] {
  const { broken = [] } = sumUpStandings(saved);
  return listAbsentServices(live).filter((name) => !broken.includes(name) || findSaved(saved, name) !== undefined);
}

export function isOnTrial(pod: Pod, standing: Standing): boolean {
  return readTrialSettings(pod)?.deadlineSeconds !== undefined || isSuspect(pod, standing);
}

export function isTurnNear(pod: Pod): boolean {
  return announcedVersion(pod) !== undefined || turnOrder.read(pod).value !== undefined;
}

export function isBroken(pod: Pod, { broken = [] }: Standing): boolean {
  return broken.includes(serviceOfPod(pod));
}

function isSuspect(pod: Pod, { suspect }: Standing): boolean {
  return suspect !== undefined && versionOfGroup(pod) === suspect;
}

function versionOfGroup(pod: Pod): string {
  return projectVersionOf(pod) ?? versionOfPod(pod);
}

function judgeNewPods(
  live: readonly Pod[],
  standing: Standing,
  isTorn: boolean,
  facts: GroupFacts,
): Verdict | undefined {
  const changed = live.filter((pod) => isChanged(pod, facts.saved));
  // The leader leaves a broken service out, so another one must tell of the verdict.
  const [first] = changed.toSorted((one, other) => Number(isBroken(one, standing)) - Number(isBroken(other, standing)));
  const cause = "the board lost its link before all new pods had arrived";
  const found: Finding | undefined = isTorn
    ? first && { pod: first, cause, reason: wentBackInVainReason }
    : findRollbackCause(live, standing, facts);
  if (found === undefined) return undefined;
  // An unchanged pod keeps running, unless there is no other to tell of the verdict.
  const { pod, ...verdict } = found;
  const teller = changed.includes(pod) ? pod : (first ?? pod);
  const others = changed.filter((each) => each !== teller).map(({ metadata }) => metadata.uid ?? "");
  return { ...verdict, uid: teller.metadata.uid ?? "", ...(others.length > 0 && { siblings: others }) };
}

type Finding = Pick<Verdict, "cause" | "reason"> & { readonly pod: Pod };

function findRollbackCause(live: readonly Pod[], standing: Standing, facts: GroupFacts): Finding | undefined {
  const { saved, link, podHistory } = facts;
  const onTrial = live.find((pod) => isOnTrial(pod, standing));
  const removed = saved.filter(({ good }) => !live.some((pod) => serviceOfPod(pod) === serviceOfPod(good.pod)));
  const isNew = (pod: Pod) => isChanged(pod, saved);
  if (onTrial === undefined || (removed.length === 0 && !live.some(isNew))) return undefined;
  if (listMissingServices(live, saved).length > 0) return undefined;
  // During a surge, a DaemonSet's old pod runs beside the new one.
  const tried = live.filter((pod) => (projectOfPod(pod) ? !isBroken(pod, standing) : isOnTrial(pod, standing)));
  const changed = tried.filter(isNew);
  const { deadlineSeconds } = readTrialSettings(onTrial) ?? {};
  const observe = (pod: Pod) => ({ ...pod, status: podHistory(pod).status });
  const boots = Math.max(0, ...changed.map(observe).map(boardRestartsOf));
  for (const pod of [...changed, ...tried.filter((each) => !isNew(each))]) {
    const status = isNew(pod) ? observe(pod).status : withOwnCrashes(observe(pod), boots, changed.map(observe));
    const failure = findFailure({ ...podHistory(pod), status }, deadlineSeconds);
    if (failure === undefined) continue;
    const place = projectOfPod(pod) === undefined ? "" : `in the service ${serviceOfPod(pod)}, `;
    return { pod, cause: `${place}${failure}`, reason: wentBackReason };
  }
  const firstWaitMs = link.wasEverUp ? linkAwayMs : linkAwayAfterStartMs;
  const waitMs = isSuspect(onTrial, standing) ? linkAwayAgainMs : firstWaitMs;
  if (link.forMs < waitMs) return undefined;
  const unstarted = changed.find((pod) => podHistory(pod).begunMs === undefined && podHistory(pod).freeMs >= waitMs);
  if (unstarted !== undefined)
    return {
      pod: unstarted,
      cause: "the board lost its link before the pod could start",
      reason: wentBackInVainReason,
    };
  // Old code may not fit the data that the new code has written, so an outage alone must not bring it back.
  const mighty = live.filter((pod) => isNew(pod) && mayAffectNetwork(pod));
  // A pod may provide the link itself, so the timeout counts from the pod's start at the earliest.
  const hasHadTime = mighty.every((pod) => (podHistory(pod).begunMs ?? 0) >= waitMs);
  const [pod] = mighty;
  if (pod !== undefined) return hasHadTime ? { pod, cause: "the board lost its link after the pod began" } : undefined;
  const gone = removed.find(({ good }) => mayAffectNetwork(good.pod));
  return gone && { pod: onTrial, cause: `the board lost its link after ${serviceOfPod(gone.good.pod)} had ended` };
}

function findFailure(
  { status, unreadyMs }: PodHistory,
  deadlineSeconds = Number.POSITIVE_INFINITY,
): string | undefined {
  const crashed = isConditionTrue(status.conditions, "ContainersReady") ? undefined : findCrashedContainer({ status });
  if (crashed !== undefined)
    return `container ${crashed.name} crashed ${crashesMax} times, last with exit code ${crashed.exitCode}`;
  const isLate = unreadyMs > 0 && unreadyMs >= deadlineSeconds * 1_000;
  return isLate ? `the pod was not Ready within ${deadlineSeconds} s` : undefined;
}

export function mayAffectNetwork(pod: Pod): boolean {
  const isMighty = ({ securityContext: { privileged, capabilities } = {} }: Container) =>
    privileged === true || capabilities?.add?.some((name) => /^(CAP_)?(NET_ADMIN|SYS_ADMIN|ALL)$/i.test(name)) === true;
  return pod.spec.hostNetwork === true || pod.spec.hostPID === true || containersOf(pod).some(isMighty);
}

/** One outage that ends with a pod may be chance. It only makes the version a suspect, which gets a second try. */
function updateJudgement(standing: Standing, facts: GroupFacts): Pick<Standing, "verdict" | "suspect"> {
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
  return { verdict: { ...verdict, cause, reason: wentBackInVainReason }, suspect: versionOfGroup(stopped) };
}

/** Sets the rollback's reason once it is known. Returns undefined after the fleet has learned of the rollback. */
function updateRollback(verdict: Verdict, { pods, link, backMs }: GroupFacts): Verdict | undefined {
  const { cause, reason } = verdict;
  const isUntold = (pod: Pod) => isPodActive(pod) && listRolledBack(verdict).includes(pod.metadata.uid ?? "");
  if (reason !== undefined) return !link.isUp || pods.some(isUntold) ? verdict : undefined;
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
