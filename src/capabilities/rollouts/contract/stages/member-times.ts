/**
 * Tracks how long each board or pod of a rollout has been in its state. A new leader restarts the timers, unless a
 * pod's timestamps are plausible: otherwise nightly power cuts would keep a day-long stage from ever ending.
 */
import type { Pod } from "../../../../api/kinds/pod.ts";
import { findCondition } from "../../../../api/meta/condition.ts";
import { parseTime } from "../../../../api/meta/time.ts";
import { countRestarts, findNotReadyCause, type Member } from "./member.ts";

export interface Times {
  /** How long the pod's containers have been ready without a restart. */
  readonly steadyMs: number;
  /** Total time that the pod has been unready since it was last healthy, not counting downloads and waits. */
  readonly lateMs: number;
  /** Time since the member's board last disconnected or reconnected. */
  readonly presenceMs: number;
}

export interface Moment {
  readonly monotonicMs: number;
  /** The wall-clock time; undefined while the leader's clock may be wrong. */
  readonly nowMs: number | undefined;
}

interface Seen extends Times {
  /** Identifies the pod and the current run of its containers, while they are ready. */
  readonly run: string | undefined;
  readonly isLate: boolean;
  readonly isAway: boolean;
}

export class MemberTimes {
  #version: string | undefined;
  #atMs = 0;
  #seen = new Map<string, Seen>();

  /** Updates and returns the timers of each rollout member, by name. Call it whenever a member has changed. */
  observe(version: string, members: readonly Member[], { monotonicMs, nowMs }: Moment): ReadonlyMap<string, Times> {
    const passedMs = monotonicMs - this.#atMs;
    const isSame = this.#version === version;
    const steadyAtFirst = (pod: Pod | undefined) => (this.#version === undefined ? readyForMs(pod, nowMs) : 0);
    const next = members.map((member): [string, Seen] => {
      const { pod, isAway } = member;
      const before = this.#seen.get(member.name);
      const run =
        pod && containersReadySince(pod) !== undefined ? `${pod.metadata.uid} ${countRestarts(pod)}` : undefined;
      const isLate = findNotReadyCause(member, version) !== undefined;
      const lateMs = before === undefined || !isSame ? 0 : before.lateMs + (before.isLate ? passedMs : 0);
      const steadyMs = before !== undefined && before.run === run ? before.steadyMs + passedMs : steadyAtFirst(pod);
      const presenceMs = before?.isAway === isAway ? before.presenceMs + passedMs : 0;
      const isRecovered = run !== undefined && !isLate;
      return [
        member.name,
        {
          run,
          isLate,
          isAway,
          presenceMs,
          steadyMs: run === undefined ? 0 : steadyMs,
          lateMs: isRecovered ? 0 : lateMs,
        },
      ];
    });
    this.#version = version;
    this.#atMs = monotonicMs;
    this.#seen = new Map(next);
    return this.#seen;
  }
}

/** Returns when the containers became ready. Ignores `Ready`, which is false while the board is disconnected. */
function containersReadySince({ status }: Pod): string | undefined {
  const condition = findCondition(status.conditions, "ContainersReady");
  return condition?.status === "True" ? (condition.lastTransitionTime ?? "") : undefined;
}

function readyForMs(pod: Pod | undefined, nowMs: number | undefined): number {
  const sinceMs = pod && parseTime(containersReadySince(pod) ?? "");
  const createdMs = parseTime(pod?.metadata.creationTimestamp ?? "");
  if (nowMs === undefined || sinceMs === undefined || createdMs === undefined || sinceMs < createdMs) return 0;
  return Math.max(0, nowMs - sinceMs);
}
