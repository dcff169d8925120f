/**
 * Schedules a keeper's checks of one copy, and holds their findings (`docs/design/verified-copies.md`). Nothing here is
 * stored: the checks of an intact copy write nothing.
 */

import { delay } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { ReportedCopy } from "../../contract/copy-report.ts";
import { forMove, verificationRequests } from "../../contract/copy-verification.ts";
import { copyingStateOf } from "../../contract/volume-state.ts";
import type { CheckScope, PassChecks, PassFindings } from "../transfer/ports.ts";
import { nextRangeToCheck, readEveryMs, statusCheckIntervalMs } from "./check-times.ts";
import type { Offer } from "./greeting.ts";
import type { CopyContext, PlannedVolume } from "./ports.ts";

/** Time limit for reading the content before a promotion, because an application is waiting. */
const promotionReadMsMax = 3_000;
/** The delay before the first content check, so that the board's applications can start first. */
const firstReadMs = 600_000;

export class CopyChecks {
  readonly #context: CopyContext;
  readonly #place: string;
  readonly #onChange: () => void;
  #volume: PlannedVolume | undefined;
  #running: { readonly ending: AbortController; readonly ended: Promise<unknown> } | undefined;
  #damage: string | undefined;
  #sourceDamage: { readonly text: string; readonly epoch: number } | undefined;
  #lacksSums = false;
  /** The verification requests that this board has received. `#verified` has those that it has completed. */
  #requests: readonly string[] = [];
  #verified = new Set<string>();
  #repaired: string | undefined;
  #checkedRound: number | undefined;

  /** `earlier` is the report from before a restart. Its findings apply until a check gives another result. */
  constructor(context: CopyContext, place: string, earlier: ReportedCopy | undefined, onChange: () => void) {
    this.#context = context;
    this.#place = place;
    this.#onChange = onChange;
    this.#damage = earlier?.damage;
    if (earlier?.sourceDamage !== undefined) this.#sourceDamage = { text: earlier.sourceDamage, epoch: earlier.epoch };
  }

  get report(): Pick<ReportedCopy, "damage" | "sourceDamage" | "verified" | "repaired"> {
    return {
      ...(this.#damage !== undefined && { damage: this.#damage }),
      ...(this.#sourceDamage !== undefined && { sourceDamage: this.#sourceDamage.text }),
      ...(this.#verified.size > 0 && { verified: [...this.#verified].sort(), repaired: this.#repaired }),
    };
  }

  /** Whether a move may turn this copy into the volume. */
  get isReadyForMove(): boolean {
    return this.#verified.has(forMove) && this.#damage === undefined;
  }

  /** Whether the copy may become the volume by a promotion. */
  get isReadyForPromotion(): boolean {
    return this.#damage === undefined || this.#volume?.promotesDamaged === this.#context.node;
  }

  /** Runs the checks while the board keeps a complete copy. Before a promotion, resolves once the copy is checked. */
  async follow(volume: PlannedVolume | undefined, isComplete: boolean): Promise<void> {
    const { node } = this.#context;
    const requests = volume === undefined ? [] : verificationRequests(volume.plan, volume.verify, node);
    for (const ended of this.#requests) if (!requests.includes(ended)) this.#verified.delete(ended);
    this.#requests = requests;
    this.#volume = volume;
    if (!isComplete || volume?.plan.keepers.includes(node) !== true) return this.stop();
    if (this.#running === undefined) {
      const ending = new AbortController();
      const loops = [this.#runStatusChecks(ending.signal), this.#runContentChecks(ending.signal)];
      this.#running = { ending, ended: Promise.allSettled(loops) };
    }
    const { round } = volume.plan;
    const isChoosing = copyingStateOf(volume.plan).name === "choosing";
    if (!isChoosing) this.#checkedRound = undefined;
    if (!isChoosing || this.#checkedRound === round) return;
    await this.#checkCopy({ readMsMax: promotionReadMsMax }, this.#running.ending.signal);
    this.#checkedRound = round;
  }

  async stop(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    running?.ending.abort(new Error("the board no longer keeps the copy, or is stopping"));
    await running?.ended;
  }

  /** Runs one pass of copying, together with the checks that are due, and records their findings. */
  async runPassWithChecks<T extends { readonly findings?: PassFindings }>(
    offer: Offer,
    pass: (checks: PassChecks) => Promise<T>,
  ): Promise<T> {
    const isLast = offer.lastPass !== undefined;
    // Includes the verification requests in the source's offer, which this board may not have received yet.
    const requests = new Set([...this.#requests, ...offer.verify, ...(isLast ? [forMove] : [])]);
    this.#verified = this.#verified.intersection(requests);
    const isFull = this.#verified.size < requests.size;
    const needsStatus = this.#damage !== undefined || (this.#lacksSums && !isLast);
    const result = await pass({ before: isFull ? "content" : needsStatus ? "status" : undefined, isLast });
    if (this.#sourceDamage?.epoch !== offer.epoch || isFull) this.#sourceDamage = undefined;
    if (result.findings === undefined) return result;
    const { damage, repaired, sourceDamage } = result.findings;
    this.#lacksSums = false;
    this.#recordDamage(damage);
    if (sourceDamage !== undefined) this.#sourceDamage = { text: sourceDamage, epoch: offer.epoch };
    if (isFull) this.#verified = requests;
    if (isFull) this.#repaired = repaired;
    if (repaired !== undefined) {
      const message = `the copy on ${this.#context.node} was damaged, and is repaired (${repaired}). If this happens again, replace that board's disk`;
      this.#context.warn(offer.volume, "CopyRepaired", message);
    }
    return result;
  }

  async #runStatusChecks(signal: AbortSignal): Promise<never> {
    const { clock } = this.#context;
    for (;;) {
      const startMs = clock.monotonicMs();
      await this.#checkCopy({}, signal);
      await delay(
        clock,
        statusCheckIntervalMs(this.#volume?.plan.intervalMs ?? 0, clock.monotonicMs() - startMs),
        signal,
      );
    }
  }

  async #runContentChecks(signal: AbortSignal): Promise<never> {
    const { clock } = this.#context;
    await delay(clock, firstReadMs, signal);
    // Start two intervals in the past, to include the entries that were due while the board restarted.
    for (let untilMs = epochMs(clock.now()) - 2 * readEveryMs; ; await delay(clock, readEveryMs, signal)) {
      const next = nextRangeToCheck(untilMs, epochMs(clock.now()));
      await this.#checkCopy({ share: next.share }, signal);
      untilMs = next.untilMs;
    }
  }

  /** Checks the copy and records any damage. A check that fails counts as damage. */
  async #checkCopy(scope: CheckScope, signal: AbortSignal): Promise<void> {
    const health = await this.#context.copier.check(this.#place, scope, signal).catch((thrown: unknown) => ({
      damage: `it cannot be checked: ${toOneLine(messageOf(thrown), 300)}`,
      lacksSums: false,
    }));
    signal.throwIfAborted();
    this.#lacksSums = health.lacksSums;
    this.#recordDamage(health.damage);
  }

  #recordDamage(damage: string | undefined): void {
    if (damage === this.#damage) return;
    this.#damage = damage;
    if (damage !== undefined) this.#context.log.warn("the copy of a volume is damaged", { place: this.#place, damage });
    this.#onChange();
  }
}
