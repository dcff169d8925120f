/** Decides when a board returns to the last good pod of a DaemonSet by itself, and when that stand-in ends. Pure. */
import { z } from "zod";
import type { Pod } from "../../../api/kinds/pod.ts";
import { isPodActive } from "../../../api/kinds/pod-state.ts";
import type { PodStatus } from "../../../api/kinds/pod-status.ts";
import { isConditionTrue } from "../../../api/meta/condition.ts";
import { controllerOf } from "../../../api/meta/owner.ts";
import { nextVersionOf } from "../contract/next-version.ts";
import { crashedContainer, crashesMax, trialOf, wentBackInVainReason, wentBackReason } from "../contract/trial.ts";

/** Longer than a change of leader or a restart of a voter takes. */
export const linkAwayMs = 45_000;
/** After a power cut of the whole site, voters and routers have to start, too. */
const linkAwayAfterStartMs = 90_000;
/** Nothing runs between two pods, so a needless stand-in costs little. */
const gapAwayMs = 15_000;
/** If the link is back so soon after the board went back, the pod on trial has cut it. */
const linkBackMs = 60_000;
/** A connected board that has had no pod of a DaemonSet for so long is no longer wanted by it. */
export const unwantedMs = 120_000;

const verdictSchema = z.object({
  /** Of the pod on trial. */
  uid: z.string(),
  /** Why the board has ended it. */
  cause: z.string(),
  /** The container whose log tells most. */
  container: z.string().optional(),
  log: z.string().optional(),
  /** The pod's `status.reason`; absent until it is known whether the link comes back without the pod. */
  reason: z.enum([wentBackReason, wentBackInVainReason]).optional(),
});
export type Verdict = z.infer<typeof verdictSchema>;

/** What the board has decided about a DaemonSet. It is on the disk before it takes effect. */
export const standingSchema = z.object({
  /** The DaemonSet's last pod here was on trial or about to be replaced, so its end is no end of the application. */
  expectsSuccessor: z.boolean(),
  hasStandIn: z.boolean(),
  /** How many stand-ins there have been. Each has a uid of its own. */
  standIns: z.number(),
  verdict: verdictSchema.optional(),
});
export type Standing = z.infer<typeof standingSchema>;

export const firstStanding: Standing = { expectsSuccessor: false, hasStandIn: false, standIns: 0 };

/** Durations count from this process's start at most, because a clock says nothing about the time before a power cut. */
export interface SetFacts {
  readonly good: Pod;
  /** Those of the DaemonSet in the slice. */
  readonly pods: readonly Pod[];
  readonly link: { readonly isUp: boolean; readonly wasEverUp: boolean; readonly forMs: number };
  /** For how long there has been none of `pods`. */
  readonly vacantMs: number;
  /** For how long nothing has been left of the pod with the verdict. */
  readonly backMs: number;
  readonly courseOf: (pod: Pod) => PodCourse;
  readonly hasImages: (pod: Pod) => boolean;
}

export interface PodCourse {
  /** As the board sees it. */
  readonly status: PodStatus;
  /** Since its first container was seen; undefined before. */
  readonly begunMs: number | undefined;
  /** Since it was last Ready or waited for an image. */
  readonly unreadyMs: number;
}

/** Undefined if the board forgets the DaemonSet and its last good pod. */
export function planStanding(before: Standing, facts: SetFacts): Standing | undefined {
  const { good, pods, link } = facts;
  const live = livePods(pods, before);
  if (link.isUp && pods.length === 0 && Math.min(link.forMs, facts.vacantMs) >= unwantedMs) return undefined;
  if (live.some((pod) => controllerOf(pod)?.uid !== controllerOf(good)?.uid)) return undefined;
  if (!before.hasStandIn && live.length > 0 && live.every((pod) => trialOf(pod) === undefined)) return undefined;
  const expectsSuccessor =
    pods.length === 0
      ? before.expectsSuccessor
      : pods.some((pod) => isOnTrial(pod) || nextVersionOf(pod) !== undefined);
  const standing = { ...before, expectsSuccessor, verdict: before.verdict && planVerdict(before.verdict, facts) };
  // The next pod takes over only while the link is there, so that a loss of the link can be laid at its door.
  if (standing.hasStandIn) return { ...standing, hasStandIn: !(link.isUp && live.some(facts.hasImages)) };
  if (link.isUp) return standing;
  const onTrial = live.find((pod) => isOnTrial(pod) && pod.metadata.uid !== good.metadata.uid);
  const verdict = standing.verdict ?? (onTrial && judge(onTrial, facts));
  const isVacant = livePods(pods, { verdict }).length === 0;
  const needsStandIn = isVacant && (verdict !== undefined || (expectsSuccessor && link.forMs >= gapAwayMs));
  return { ...standing, verdict, hasStandIn: needsStandIn, standIns: standing.standIns + Number(needsStandIn) };
}

/** Those that the board is to run, now or after the stand-in. */
export function livePods(pods: readonly Pod[], { verdict }: Pick<Standing, "verdict">): readonly Pod[] {
  return pods.filter((pod) => isPodActive(pod) && pod.metadata.uid !== verdict?.uid);
}

export function isOnTrial(pod: Pod): boolean {
  return trialOf(pod)?.deadlineSeconds !== undefined;
}

function judge(pod: Pod, { link, courseOf }: SetFacts): Verdict | undefined {
  const { uid = "" } = pod.metadata;
  const { status, begunMs, unreadyMs } = courseOf(pod);
  const crashed = isConditionTrue(status.conditions, "ContainersReady") ? undefined : crashedContainer({ status });
  if (crashed !== undefined) {
    const cause = `container ${crashed.name} crashed ${crashesMax} times, last with exit code ${crashed.exitCode}`;
    return { uid, cause, container: crashed.name, reason: wentBackReason };
  }
  const { deadlineSeconds = Number.POSITIVE_INFINITY } = trialOf(pod) ?? {};
  if (unreadyMs > 0 && unreadyMs >= deadlineSeconds * 1_000)
    return { uid, cause: `the pod was not Ready within ${deadlineSeconds} s`, reason: wentBackReason };
  // A pod that provides the link gets the whole time to do so.
  if (Math.min(link.forMs, begunMs ?? link.forMs) < (link.wasEverUp ? linkAwayMs : linkAwayAfterStartMs))
    return undefined;
  if (begunMs === undefined)
    return { uid, cause: "the board lost its link before the pod could start", reason: wentBackInVainReason };
  return { uid, cause: "the board lost its link after the pod began" };
}

/** A verdict is kept until the fleet has heard of it. */
function planVerdict(verdict: Verdict, { pods, link, backMs }: SetFacts): Verdict | undefined {
  const { uid, cause, reason } = verdict;
  if (reason !== undefined)
    return !link.isUp || pods.some((pod) => pod.metadata.uid === uid && isPodActive(pod)) ? verdict : undefined;
  if (link.isUp) return { ...verdict, reason: wentBackReason, cause: `${cause}, and got it back without the pod` };
  if (backMs < linkBackMs) return verdict;
  return { ...verdict, reason: wentBackInVainReason, cause: `${cause}, but did not get it back without the pod` };
}
