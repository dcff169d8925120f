/** Keeps the problems that need a person's attention up to date, while somebody wants to know them. */
import type { Clock } from "../../lib/clock.ts";
import type { Attention } from "../../protocol/telemetry/news.ts";
import { planAttention, type TroubleSource, type TroubleView } from "./plan.ts";

/** Checking everything takes a while in a large fleet, and a short delay does no harm. */
const gatherMs = 1_000;
/** A clock may be wrong by years, which is more than a timer can wait. */
const recheckMsMax = 10 * 60_000;

/** By the id of their topic. */
export type Attentions = ReadonlyMap<string, Attention>;

/** Gets all current problems, and the fleet in which they were found. */
export type AttentionListener = (attentions: Attentions, view: TroubleView) => void;

export interface AttentionWatchOptions {
  readonly clock: Clock;
  readonly view: () => TroubleView;
  readonly sources: readonly TroubleSource[];
  /** Called after each look, with what was looked at and the problems of the look before. */
  readonly onCheck: (view: TroubleView, before: Attentions) => void;
}

export class AttentionWatch {
  readonly #options: AttentionWatchOptions;
  #attentions: Attentions = new Map();
  /** While stopped, problems may end and begin again unseen. */
  #isCurrent = false;
  #cancel: (() => void) | undefined;
  #cancelRecheck = () => {};

  constructor(options: AttentionWatchOptions) {
    this.#options = options;
  }

  get attentions(): Attentions {
    return this.#isCurrent ? this.#attentions : new Map();
  }

  /** Something has changed. */
  touch(): void {
    this.#cancel ??= this.#options.clock.after(gatherMs, () => this.look());
  }

  look(): void {
    const { clock, sources, onCheck } = this.#options;
    this.#cancelTimers();
    const view = this.#options.view();
    const before = this.#attentions;
    const { attentions, recheckMs } = planAttention(view, sources, this.attentions);
    this.#isCurrent = true;
    this.#attentions = attentions;
    if (recheckMs !== undefined)
      this.#cancelRecheck = clock.after(Math.min(recheckMs, recheckMsMax), () => this.look());
    onCheck(view, before);
  }

  /** Looks no more until it is touched. */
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
