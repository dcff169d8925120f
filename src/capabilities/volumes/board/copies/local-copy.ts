/** This board's copy of one volume, and its age. Ages stay in memory, so an unchanged pass writes nothing. */

import { basename, dirname, join } from "node:path";
import type { Position } from "#api/kinds/data-position.ts";
import type { CopyAge } from "#protocol/telemetry/carriers.ts";
import type { ReportedCopy } from "../../contract/copy-report.ts";
import type { Agree, CopyLink, CopyState } from "../transfer/ports.ts";
import { CopyChecks } from "./copy-checks.ts";
import type { Offer } from "./greeting.ts";
import type { Moments } from "./moments.ts";
import type { CopyContext } from "./ports.ts";

export interface LocalCopyOptions {
  readonly name: string;
  readonly directory: string;
  /** The copy's last report from before the restart. */
  readonly earlier: ReportedCopy | undefined;
  readonly moments: Moments;
  readonly onChange: () => void;
}

/** This board's copy of one volume. Calls of its asynchronous methods must not overlap. */
export class LocalCopy {
  /** The copy's directory. It is beside the volume's directory, so that a promotion is a rename. */
  readonly place: string;
  readonly checks: CopyChecks;
  readonly #context: CopyContext;
  readonly #name: string;
  readonly #moments: Moments;
  #state: CopyState | undefined;
  #position: Position | undefined;
  /** The position in the report, which must not change with each pass. */
  #reportedPosition: Position | undefined;
  /** The time of the last pass, even one without changes, by the source's clock and by the monotonic clock. */
  #confirmed: { readonly time: number; readonly atMs: number; readonly lastPass: number | undefined } | undefined;
  /** The start time from which the copy's staleness is measured until the first pass arrives. */
  readonly #startedMs: number;

  constructor(context: CopyContext, { name, directory, earlier, moments, onChange }: LocalCopyOptions) {
    this.#name = name;
    this.#moments = moments;
    this.#context = context;
    this.place = join(dirname(directory), `.copy-${basename(directory)}`);
    this.checks = new CopyChecks(context, this.place, earlier, onChange);
    this.#startedMs = earlier?.isStale ? Number.NEGATIVE_INFINITY : context.clock.monotonicMs();
  }

  get isComplete(): boolean {
    return this.#state !== undefined;
  }

  get position(): Position | undefined {
    return this.#position;
  }

  /** Reports the exact position, for a copy that takes no passes at present. */
  revealPosition(): void {
    this.#reportedPosition = this.#position;
  }

  /** Reads the copy's state from the disk. */
  async open(): Promise<void> {
    try {
      this.#state = await this.#context.copier.open(this.place, this.#moments.timeOf(this.#name));
      this.#notePosition(await this.#context.positions.read(this.place));
    } catch (thrown) {
      this.forget();
      throw thrown;
    }
    this.#moments.checkCopyTime(this.#name, this.#state?.time);
    if (this.#state === undefined) this.forget();
  }

  forget(): void {
    this.#state = undefined;
    this.#notePosition(undefined);
    this.#confirmed = undefined;
    this.#moments.checkCopyTime(this.#name, undefined);
  }

  /** Receives one pass. `offeredMs` is when the offer arrived, by the monotonic clock. */
  async receive(offer: Offer, offeredMs: number, link: CopyLink, signal: AbortSignal): Promise<void> {
    const { copier, clock, positions } = this.#context;
    const { group } = offer;
    const agree: Agree | undefined =
      group && ((time, lost) => this.#moments.commitGroupTime(group, this.#name, time, lost));
    const result = await this.checks.runPassWithChecks(offer, (checks) =>
      copier.receive(this.place, link, signal, checks, agree),
    );
    if (result.hasChanged) this.#moments.checkCopyTime(this.#name, result.time);
    this.#state = result;
    // Computes the delay from offer to pass. Both times are from the source's clock, so clock skew has no effect.
    const afterOfferMs = Math.max(0, result.time - offer.nowMs);
    // After changes or a check, use the time of the pass, not of the offer: a check between them may take hours.
    const isLater = result.hasChanged || result.findings !== undefined;
    const atMs = Math.min(offeredMs + (isLater ? afterOfferMs : 0), clock.monotonicMs());
    this.#confirmed = { time: isLater ? result.time : offer.nowMs, atMs, lastPass: offer.lastPass };
    // Stored after the data, so that the copy is never taken for newer than it is.
    await positions.assign(this.place, offer.position ?? undefined);
    this.#notePosition(offer.position ?? undefined);
  }

  /** The time until the copy is stale; zero or less if it is stale already. */
  msUntilStale(staleAfterMs: number): number {
    return (this.#confirmed?.atMs ?? this.#startedMs) + staleAfterMs - this.#context.clock.monotonicMs();
  }

  /** The copy's time and age; undefined if there is no complete copy. */
  get age(): Omit<CopyAge, "volume"> | undefined {
    if (this.#state === undefined) return undefined;
    if (this.#confirmed === undefined) return { time: this.#state.time };
    const { time, atMs } = this.#confirmed;
    return { time, ageMs: Math.round(this.#context.clock.monotonicMs() - atMs) };
  }

  /** Returns the copy's report, with only the facts that do not change with each pass. */
  report(epoch: number, staleAfterMs: number): ReportedCopy | undefined {
    if (this.#state === undefined) return undefined;
    const isStale = this.msUntilStale(staleAfterMs) <= 0;
    return {
      epoch,
      position: isStale ? this.#position : this.#reportedPosition,
      round: this.checks.isReadyForMove ? this.#confirmed?.lastPass : undefined,
      ...this.checks.report,
      ...(this.#state.files === 0 && { isEmpty: true }),
      ...(isStale && { isStale, time: this.age?.time }),
    };
  }

  #notePosition(position: Position | undefined): void {
    this.#position = position;
    if (position?.mark !== this.#reportedPosition?.mark) this.revealPosition();
  }
}
