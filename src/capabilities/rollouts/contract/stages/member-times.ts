/**
 * Tracks how long each board or pod of a rollout has been in its state. A new leader restarts the timers, unless a
 * pod's timestamps are plausible: otherwise nightly power cuts would keep a day-long stage from ever ending.
 */

import type { Pod } from "#api/kinds/pod.ts";
import { boardRestartsOf } from "#api/kinds/pod-disruption.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { findCondition } from "#api/meta/condition.ts";
import { parseTime } from "#api/meta/time.ts";
import { countRestarts, findNotReadyCause, type Member, triesOwnValue } from "./member.ts";

export interface Times {
  /** How long the pod has been Ready without a restart, and its board connected. It begins again when the board returns. */
  readonly steadyMs: number;
  /** Like `steadyMs`, but it only rests while the board is away. */
  readonly totalSteadyMs: number;
  /** Total time that the pod has been unready since it was last healthy, not counting downloads and waits. */
  readonly lateMs: number;
  /** Time since the member's board last disconnected or reconnected. */
  readonly presenceMs: number;
  /** How much longer the leader must watch the member before it can rely on its state. */
  readonly unconfirmedMs: number;
  /** How often the board has restarted with this pod, since the pod last ran for `calmMs`. */
  readonly bootsInRow: number;
}

export interface Moment {
  readonly monotonicMs: number;
  /** The wall-clock time; undefined while the leader's clock may be wrong. */
  readonly nowMs: number | undefined;
}

interface Seen extends Times {
  /** Identifies the pod and the current run of its containers, while it is Ready and its board is connected. */
  readonly run: string | undefined;
  /** Like `run`, but also set while the board is away, if the containers were ready. */
  readonly containersRun: string | undefined;
  /** The restarts of the board that do not count for `bootsInRow`. `run` identifies the pod, and the trial of an own value. */
  readonly calm: { readonly run: string; readonly boots: number };
  readonly isLate: boolean;
  readonly isAway: boolean;
}

/** Time allowed for a reconnected board to report what happened while it was away. */
const settleMs = 5_000;
/** A new leader needs 10 s to notice that a board has died. Until then, the board's stored state is Ready. */
const newLeaderMs = 15_000;
/** A board that is switched off each night runs for much longer than this in between. */
const calmMs = 600_000;

export class MemberTimes {
  #version: string | undefined;
  #atMs = 0;
  #seen = new Map<string, Seen>();

  /** Updates and returns the timers of each rollout member, by name. Call it whenever a member has changed. */
  observe(version: string, members: readonly Member[], { monotonicMs, nowMs }: Moment): ReadonlyMap<string, Times> {
    const passedMs = monotonicMs - this.#atMs;
    const isSame = this.#version === version;
    const next = members.map((member): [string, Seen] => {
      const before = this.#seen.get(member.name);
      const { pod, isAway } = member;
      const containersRun = pod && identifyContainersRun(pod);
      const run = pod !== undefined && !isAway && isPodReady(pod) ? containersRun : undefined;
      const isLate = findNotReadyCause(member, version) !== undefined;
      const lateMs =
        before === undefined || !isSame || run !== undefined ? 0 : before.lateMs + (before.isLate ? passedMs : 0);
      const presenceMs = before?.isAway === isAway ? before.presenceMs + passedMs : 0;
      const seen = { run, isLate, isAway, lateMs, presenceMs, steadyMs: 0, unconfirmedMs: settleMs - presenceMs };
      if (isAway) seen.steadyMs = isSame ? (before?.steadyMs ?? 0) : 0;
      else if (run !== undefined && before?.run === run) {
        seen.steadyMs = before.steadyMs + passedMs;
        seen.unconfirmedMs = before.unconfirmedMs - passedMs;
      } else if (run !== undefined && this.#version === undefined) {
        seen.steadyMs = readSteadyMs(member, nowMs);
        if (seen.steadyMs > 0) seen.unconfirmedMs = newLeaderMs;
      }
      const totalSteadyMs = Math.max(seen.steadyMs, continueSteadyMs(before, containersRun, passedMs));
      // The restarts for a board's own value are counted like boots.
      const now = { run: `${pod?.metadata.uid} ${triesOwnValue(member)}`, boots: pod ? boardRestartsOf(pod) : 0 };
      const calm = before?.calm.run !== now.run || totalSteadyMs >= calmMs ? now : before.calm;
      return [member.name, { ...seen, containersRun, totalSteadyMs, calm, bootsInRow: now.boots - calm.boots }];
    });
    this.#version = version;
    this.#atMs = monotonicMs;
    this.#seen = new Map(next);
    return this.#seen;
  }
}

function identifyContainersRun(pod: Pod): string | undefined {
  const isReady = isPodReady(pod) || findCondition(pod.status.conditions, "ContainersReady")?.status === "True";
  return isReady ? `${pod.metadata.uid} ${countRestarts(pod)}` : undefined;
}

/** Returns the new `totalSteadyMs`; 0 if the containers have restarted or are not ready. */
function continueSteadyMs(before: Seen | undefined, containersRun: string | undefined, passedMs: number): number {
  if (containersRun === undefined || before?.containersRun !== containersRun) return 0;
  return before.totalSteadyMs + (before.run === undefined ? 0 : passedMs);
}

/** Reads from their timestamps how long both the pod and its board have been Ready; 0 if that is not plausible. */
function readSteadyMs({ pod, node }: Member, nowMs: number | undefined): number {
  const podMs = parseTime(findCondition(pod?.status.conditions, "ContainersReady")?.lastTransitionTime ?? "");
  const boardMs = parseTime(findCondition(node?.status.conditions, "Ready")?.lastTransitionTime ?? "");
  const createdMs = parseTime(pod?.metadata.creationTimestamp ?? "");
  if (nowMs === undefined || podMs === undefined || createdMs === undefined || podMs < createdMs) return 0;
  return Math.max(0, nowMs - Math.max(podMs, boardMs ?? podMs));
}
