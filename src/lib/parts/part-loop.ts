/**
 * The loop that runs every part of a board. It reconciles the part when it is woken, repeats a failure with back-off, probes
 * the result, and writes the part's faults and repairs to the health table, so that no part can forget to report.
 */
import { doublingMs } from "../backoff.ts";
import { type Clock, msUntilNextInterval, startDeadline } from "../clock.ts";
import { messageOf } from "../errors.ts";
import type { Logger } from "../logger.ts";
import { type Fault, FaultError } from "./fault.ts";
import type { HealthWriter } from "./health-table.ts";

export interface Part {
  /** The part's name in the health table, such as `services`. */
  readonly name: string;
  /** The fault to report while `reconcile` throws. The error's text is appended to its message. */
  readonly failure: Fault;
  /**
   * Brings the actual state up to date; never called concurrently. `damage` is the probe's finding: if it is set,
   * assume that all earlier work is lost. `signal` aborts when the part stops.
   */
  reconcile(damage: string | undefined, signal: AbortSignal): Promise<Outcome | undefined>;
  readonly probe?: Probe;
  /** The longest time between two attempts after a failure. */
  readonly retryMsMax?: number;
  /** A call of `reconcile` that takes longer than this is a fault. */
  readonly reconcileMsMax?: number;
  /** Whether another part reports this error. For example, only the engine part reports that the engine is down. */
  isReportedElsewhere?(error: unknown): boolean;
}

export interface Probe {
  /** A multiple of `pulseMs`, so that all probes share one wake-up of the process. */
  readonly everyMs: number;
  /** Called after each `reconcile`. Return false while the part is unused, so that the probe needs no timer. */
  isNeeded?(): boolean;
  /** Set this if `reconcile` repairs damage without noticing it. The probe then runs first, so the repair is reported. */
  readonly runsBeforeReconcile?: boolean;
  /** Checks the actual state, locally and cheaply. Returns the damage since `reconcile`, or undefined if none. */
  run(): string | undefined | Promise<string | undefined>;
}

export interface Outcome {
  /** The faults that remain after the part has done all it can. */
  readonly faults?: readonly Fault[];
  /** When to reconcile again if nothing wakes the part. */
  readonly againMs?: number | undefined;
}

export interface PartContext {
  readonly clock: Clock;
  readonly log: Logger;
  readonly health: HealthWriter;
}

const retryMsMin = 1_000;
const defaultRetryMsMax = 15_000;
const defaultReconcileMsMax = 120_000;
const probeMsMax = 20_000;

export class PartLoop {
  readonly #part: Part;
  readonly #context: PartContext;
  readonly #stopping = new AbortController();
  #isDue = false;
  #isRunning = false;
  #running: Promise<void> | undefined;
  /** Counts calls of `reconcile`: a probe that ran meanwhile may have seen half of a change. */
  #round = 0;
  #failures = 0;
  #faults: readonly Fault[] = [];
  #damage: string | undefined;
  #loggedCause = "";
  #cancelTimer = () => {};
  #cancelProbe = () => {};

  /** Creates the loop, which does nothing until the first `wake`. */
  constructor(part: Part, context: PartContext) {
    this.#part = part;
    this.#context = context;
  }

  /** Reconciles now, or once more after the call that is in progress. */
  wake(): void {
    this.#isDue = true;
    if (this.#isRunning || this.#stopping.signal.aborted) return;
    this.#isRunning = true;
    this.#running = this.#run();
  }

  /** Resolves when no call of `reconcile` is in progress any more. */
  async whenIdle(): Promise<void> {
    await this.#running;
  }

  /** Makes no further calls, and resolves when none is in progress any more. */
  async stop(): Promise<void> {
    this.#stopping.abort(new Error("the board is stopping"));
    this.#cancelTimer();
    this.#cancelProbe();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    while (this.#isDue && !signal.aborted) {
      this.#isDue = false;
      this.#round += 1;
      this.#cancelProbe();
      const { name, reconcileMsMax = defaultReconcileMsMax } = this.#part;
      this.#cancelTimer();
      const onLate = () => this.#reportFaults(partStuckFault(name, "a step", reconcileMsMax));
      if (Number.isFinite(reconcileMsMax))
        this.#cancelTimer = startDeadline(this.#context.clock, reconcileMsMax, onLate);
      try {
        const outcome = await this.#reconcile();
        if (!signal.aborted) this.#handleSuccess(outcome);
      } catch (error) {
        if (!signal.aborted) this.#handleFailure(error);
      }
    }
    this.#isRunning = false;
  }

  async #reconcile(): Promise<Outcome | undefined> {
    const { probe } = this.#part;
    // Skip the probe after a failure: it would report the part's own unfinished work as damage.
    if (probe?.runsBeforeReconcile && this.#failures === 0) this.#damage ??= await findDamage(probe);
    const damage = this.#damage;
    let outcome = await this.#part.reconcile(damage, this.#stopping.signal);
    if (damage === undefined) return outcome;
    // Probes again: otherwise a failed repair would be repeated at every probe, and reported as a success.
    let left = await probe?.run();
    // Other damage may have come during the repair. That does not make the first attempt a failure.
    if (left !== undefined && left !== damage && this.#failures === 0 && !this.#stopping.signal.aborted) {
      outcome = await this.#part.reconcile(left, this.#stopping.signal);
      left = await probe?.run();
    }
    if (left !== undefined) throw new Error(`${left}, and a repair did not help`);
    this.#damage = undefined;
    // Report the repair only if the first attempt succeeded. Later, something else may have fixed the damage.
    if (this.#failures === 0) this.#context.health.recordRepair(this.#part.name, damage);
    return outcome;
  }

  #handleSuccess({ faults = [], againMs }: Outcome = {}): void {
    this.#failures = 0;
    this.#loggedCause = "";
    this.#faults = faults;
    this.#reportFaults();
    this.#wakeAfter(againMs);
    this.#scheduleProbe();
  }

  #handleFailure(error: unknown): void {
    const { name, failure, retryMsMax = defaultRetryMsMax } = this.#part;
    this.#wakeAfter(doublingMs({ delayMsMin: retryMsMin, delayMsMax: retryMsMax }, this.#failures));
    this.#failures += 1;
    if (this.#part.isReportedElsewhere?.(error) === true) {
      this.#reportFaults();
      return;
    }
    const cause = messageOf(error);
    // Logs less and less often: the text may differ with each attempt, and each log line is a disk write.
    const isDue = this.#loggedCause !== cause && (this.#failures & (this.#failures - 1)) === 0;
    if (isDue) this.#context.log.warn("a part of the board has failed, will retry", { part: name, cause });
    if (isDue) this.#loggedCause = cause;
    const message = cause.startsWith(failure.message) ? cause : `${failure.message}: ${cause}`;
    this.#reportFaults(error instanceof FaultError ? error.fault : { ...failure, message });
  }

  /** Reports `further` together with the faults of the last successful `reconcile`, which stay until the next success. */
  #reportFaults(...further: readonly Fault[]): void {
    this.#context.health.set(this.#part.name, [...this.#faults, ...further]);
  }

  #wakeAfter(delayMs: number | undefined): void {
    this.#cancelTimer();
    if (delayMs !== undefined) this.#cancelTimer = this.#context.clock.after(delayMs, () => this.wake());
  }

  #scheduleProbe(): void {
    const { probe } = this.#part;
    const { clock } = this.#context;
    if (probe === undefined || probe.isNeeded?.() === false) return;
    this.#cancelProbe = clock.after(msUntilNextInterval(clock, probe.everyMs), () => void this.#probe(probe));
  }

  async #probe(probe: Probe): Promise<void> {
    const round = this.#round;
    let isLate = false;
    const cancel = startDeadline(this.#context.clock, probeMsMax, () => {
      isLate = true;
      this.#reportFaults(partStuckFault(this.#part.name, "a probe", probeMsMax));
    });
    this.#cancelProbe = cancel;
    const damage = await findDamage(probe);
    cancel();
    if (round !== this.#round || this.#stopping.signal.aborted) return;
    if (isLate) this.#reportFaults();
    this.#damage = damage;
    if (damage === undefined) this.#scheduleProbe();
    else this.wake();
  }
}

/** Runs a part that nothing else needs to wake. Resolves after the signal, when the part has stopped. */
export function runPart(part: Part, context: PartContext, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  const loop = new PartLoop(part, context);
  loop.wake();
  return new Promise((resolve) => signal.addEventListener("abort", () => resolve(loop.stop()), { once: true }));
}

/** Runs a probe and returns the damage that it found. An exception counts as damage, too. */
async function findDamage(probe: Probe): Promise<string | undefined> {
  try {
    return await probe.run();
  } catch (error) {
    return messageOf(error);
  }
}

function partStuckFault(part: string, what: string, limitMs: number): Fault {
  return {
    reason: "PartStuck",
    message: `${what} of the part ${part} has not ended within ${limitMs / 1_000} s`,
    remedy:
      "check the board's disk and load (dmesg, top), and run systemctl restart bramble, which leaves pods running",
    condition: "Degraded",
  };
}
