import type { Clock, KernelStep } from "./clock.ts";
import { epochMs, type FleetDate, fleetDate, type KernelDate, kernelDate } from "./dates.ts";

/** The earliest plausible date: a clock that shows less was never set. */
export const clockFloorMs = Date.UTC(2026, 0, 1);
/** A date this far beyond the last known one is not plausible either: no fleet's CA is valid for longer. */
export const leapMsMax = 20 * 365 * 86_400_000;
/** The time within which a reachable time server is expected to have set the clock. */
const settleMs = 10 * 60_000;
/** A slow link may delay a voter's time by this much. */
const transitMsMax = 60_000;
/** A smaller change is not taken for a step. Slewing moves monotonic time as well, so it does not show at all. */
const stepMsMin = 500;
const stepsMax = 16;

/** The reason to believe the kernel's date. */
export type MachineSource = "timeServer" | "battery" | "hand";

/**
 * The fleet's date on this board. A time server outranks a battery, and both outrank a voter's time. Of a voter's time and a
 * date that was set by hand, the later event counts. Without any source, the clock shows at least the floor: a machine
 * without a battery starts in the past. A date that is not plausible is ignored, whatever its source.
 */
export class FleetClock implements Clock {
  readonly #machine: Clock;
  readonly #startedMs: number;
  readonly #listeners = new Set<() => void>();
  #source: MachineSource | "voter" | undefined;
  /** The last date from a source, or else the floor, minus the monotonic time of that moment. */
  #knownOffsetMs: number;
  /** The kernel's date minus the monotonic time, at the last call of `noticeStep`. */
  #kernelOffsetMs: number;
  #steps: readonly KernelStep[] = [];

  /** `floorMs` is the last date that was known before this start. */
  constructor(machine: Clock, floorMs: number) {
    this.#machine = machine;
    this.#startedMs = machine.monotonicMs();
    this.#knownOffsetMs = floorMs - this.#startedMs;
    this.#kernelOffsetMs = this.#shownMs - this.#startedMs;
  }

  now(): FleetDate {
    const shownMs = this.#shownMs;
    if (this.#source === "voter" || !this.#isPlausible(shownMs)) return fleetDate(this.#knownMs);
    return fleetDate(this.#source === undefined ? Math.max(shownMs, this.#knownMs) : shownMs);
  }

  kernelNow(): KernelDate {
    return kernelDate(this.#shownMs);
  }

  kernelSteps(): readonly KernelStep[] {
    return this.#steps;
  }

  monotonicMs(): number {
    return this.#machine.monotonicMs();
  }

  after(delayMs: number, action: () => void): () => void {
    return this.#machine.after(delayMs, action);
  }

  pauseIfBusy(): Promise<void> | undefined {
    return this.#machine.pauseIfBusy?.();
  }

  get isSynchronized(): boolean {
    return this.#source === "timeServer";
  }

  /** The time, if it comes from this machine's own source; other boards may rely on it. Else undefined. */
  get trustedNowMs(): number | undefined {
    return this.#source === "voter" ? undefined : this.certainMs;
  }

  /** The time, if it comes from any source. Else undefined. */
  get certainMs(): number | undefined {
    return this.#source === undefined ? undefined : epochMs(this.now());
  }

  /** The time for schedules: a certain one, or a likely one that nobody has corrected for a while. Else undefined. */
  get scheduleMs(): number | undefined {
    const isSettled = this.#isLikely(this.#shownMs) && this.monotonicMs() - this.#startedMs >= settleMs;
    return isSettled ? epochMs(this.now()) : this.certainMs;
  }

  /** Calls `listener` when the date has become certain or has jumped. Returns a function that ends this. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Whether the kernel's clock has been set since the last call. */
  noticeStep(): boolean {
    const beforeMs = this.monotonicMs();
    const offsetMs = this.#shownMs - beforeMs;
    // A pause of the process between two readings would look like a step.
    if (this.monotonicMs() - beforeMs > stepMsMin / 2) return false;
    const stepMs = offsetMs - this.#kernelOffsetMs;
    this.#kernelOffsetMs = offsetMs;
    if (Math.abs(stepMs) < stepMsMin) return false;
    this.#steps = [...this.#steps.slice(1 - stepsMax), { fromMs: beforeMs + offsetMs - stepMs, lengthMs: stepMs }];
    return true;
  }

  /** Follows the kernel's date from now on. A time server or a person may set it back beyond the floor; a battery may not. */
  trustMachineClock(source: MachineSource): void {
    const shownMs = this.#shownMs;
    if (source === "battery" ? this.#isLikely(shownMs) : this.#isPlausible(shownMs)) this.#follow(source, shownMs);
  }

  acceptVoterTime(timeMs: number): void {
    if (this.#source === "timeServer" || this.#source === "battery" || !this.#isPlausible(timeMs)) return;
    const nowMs = epochMs(this.now());
    const agrees = Math.abs(nowMs - timeMs) < transitMsMax;
    // A voter gets its own time, too, and must remain its source.
    if (agrees && this.#source === "hand") return;
    this.#follow("voter", agrees ? Math.max(nowMs, timeMs) : timeMs);
  }

  #follow(source: MachineSource | "voter", nowMs: number): void {
    const isChange = source !== this.#source || Math.abs(nowMs - this.#knownMs) >= stepMsMin;
    this.#source = source;
    this.#knownOffsetMs = nowMs - this.monotonicMs();
    if (isChange) for (const listener of this.#listeners) listener();
  }

  get #shownMs(): number {
    return epochMs(this.#machine.now());
  }

  get #knownMs(): number {
    return this.#knownOffsetMs + this.monotonicMs();
  }

  #isPlausible(dateMs: number): boolean {
    return dateMs >= clockFloorMs && dateMs <= Math.max(this.#knownMs, clockFloorMs) + leapMsMax;
  }

  /** Whether the date is plausible, and not before one that is known to have passed. */
  #isLikely(dateMs: number): boolean {
    return this.#isPlausible(dateMs) && dateMs > this.#knownMs - transitMsMax;
  }
}
