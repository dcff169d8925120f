/**
 * One run of a board, from power on to power off. All code that it starts carries it along, so that the board's files and
 * programs know whose call they serve. After the power cut, no call and no timer of that code returns.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { CopyLink } from "#capabilities/volumes/board/transfer/ports.ts";
import type { Clock } from "#lib/clock.ts";
import { fleetDate } from "#lib/dates.ts";
import type { Timeline } from "./timeline.ts";

const current = new AsyncLocalStorage<Boot | undefined>();

export interface Machine {
  readonly name: string;
  readonly isNearlyFull: boolean;
  /** Where a path of the board is on this machine. */
  locate(path: string): string;
  /** Called before each change of a disk. It may cut the power. */
  beforeChange(): void;
  /** Undefined if the other board does not answer. */
  dial(board: string): CopyLink | undefined;
}

export class Boot {
  readonly machine: Machine;
  readonly clock: Clock;
  /** Added to the timeline's time. */
  wallMs: number;
  hasPower = true;
  /** Takes the links that other boards dial. */
  accept: ((board: string, link: CopyLink) => void) | undefined;
  /** What a power cut closes: files and links. */
  readonly opened = new Set<() => void>();

  constructor(machine: Machine, timeline: Timeline, wallMs: number) {
    const startMs = timeline.nowMs;
    this.machine = machine;
    this.wallMs = wallMs;
    this.clock = {
      now: () => fleetDate(timeline.nowMs + this.wallMs),
      monotonicMs: () => timeline.nowMs - startMs,
      after: (delayMs, action) => timeline.after(delayMs, () => this.run(action)),
    };
  }

  /** Undefined for code of the voter and of the rehearsal itself. */
  static get current(): Boot | undefined {
    return current.getStore();
  }

  static outside<T>(action: () => T): T {
    return current.run(undefined, action);
  }

  /** Does nothing without power. */
  run<T>(action: () => T): T | undefined {
    return this.hasPower ? current.run(this, action) : undefined;
  }

  /** Makes a system call at once, so that a seed repeats its run. */
  async call<T>(isChange: boolean, action: () => T): Promise<T> {
    if (isChange && this.hasPower) this.machine.beforeChange();
    return this.hasPower ? Boot.outside(action) : new Promise(() => {});
  }

  cutPower(): void {
    this.hasPower = false;
    for (const close of this.opened) close();
  }
}
