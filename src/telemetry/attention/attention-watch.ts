/** Keeps the list of problems that need a person's attention up to date, while it has listeners. */
import type { Clock } from "#lib/clock.ts";
import type { Attention } from "#protocol/telemetry/news.ts";
import { planAttention, type TroubleSource, type TroubleView } from "./plan.ts";

/** Changes are batched for this long, because a full check is slow in a large fleet. */
const gatherMs = 1_000;
/** Checks for patient listeners take about this share of the time, within the limits that follow. */
const patientShare = 0.01;
const patientMs = { min: 2_000, max: 10_000 };
/** The longest delay until the next check. A wrong clock could give a delay of years, too long for a timer. */
const recheckMsMax = 10 * 60_000;

/** The problems, by the id of their topic. */
export type Attentions = ReadonlyMap<string, Attention>;

/** Receives all current problems, the view of the fleet in which they were found, and the absences that are held back. */
export type AttentionListener = (attentions: Attentions, view: TroubleView, held: Attentions) => void;

export interface AttentionWatchOptions {
  readonly clock: Clock;
  readonly view: () => TroubleView;
  readonly sources: readonly TroubleSource[];
  /** Called after each check, with the checked view, the problems of the previous check, and the held absences. */
  readonly onCheck: (view: TroubleView, before: Attentions, held: Attentions) => void;
}

export class AttentionWatch {
  readonly #options: AttentionWatchOptions;
  #attentions: Attentions = new Map();
  /** False while the watch is stopped: problems may then end and begin again unnoticed. */
  #isCurrent = false;
  #lastCheckMs = 0;
  #cancel: (() => void) | undefined;
  #cancelRecheck = () => {};

  constructor(options: AttentionWatchOptions) {
    this.#options = options;
  }

  get attentions(): Attentions {
    return this.#isCurrent ? this.#attentions : new Map();
  }

  /** Schedules a check after a change; a later one if nobody waits for it. */
  scheduleCheck(isPatient = false): void {
    const restMs = Math.min(Math.max(this.#lastCheckMs / patientShare, patientMs.min), patientMs.max);
    this.#cancel ??= this.#options.clock.after(isPatient ? restMs : gatherMs, () => this.check());
  }

  check(): void {
    const { clock, sources, onCheck } = this.#options;
    this.#cancelTimers();
    const startMs = clock.monotonicMs();
    const view = this.#options.view();
    const before = this.#attentions;
    const { attentions, held, recheckMs } = planAttention(view, sources, this.attentions);
    this.#isCurrent = true;
    this.#attentions = attentions;
    if (recheckMs !== undefined)
      this.#cancelRecheck = clock.after(Math.min(recheckMs, recheckMsMax), () => this.check());
    onCheck(view, before, held);
    this.#lastCheckMs = clock.monotonicMs() - startMs;
  }

  /** Stops checking for problems until `scheduleCheck` or `check` is called again. */
  stop(): void {
    this.#cancelTimers();
    this.#isCurrent = false;
  }

  #cancelTimers(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    this.#cancelRecheck();
  }
}
