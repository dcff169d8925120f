/**
 * Keeps this board's part of the claims of several services, in the stages that the leader orders. The pauses of all boards
 * overlap, so the data is from one moment (`docs/design/updates.md`).
 */
import { messageOf } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import type { KeepTogether } from "../../contract/keep-order.ts";
import type { KeptReport } from "../../contract/volume-report.ts";
import { readInode } from "../volume-directories.ts";
import type { KeptRecords } from "./kept-records.ts";
import type { KeptRecord } from "./plan.ts";
import type { KeptDataOptions } from "./ports.ts";
import type { OrderedVolume, UpdateCopies } from "./update-copies.ts";

/** How long the writers stay paused for the other boards. */
const waitMsMax = 30_000;
/** The writers run for this long after a failed attempt. */
const retryMs = 15_000;

interface Attempt {
  readonly round: number;
  readonly withdrawal: AbortController;
  readonly resumed: PromiseWithResolvers<void>;
  isPaused?: boolean;
  problem?: string;
  /** True once the time after a failure has passed. */
  isOver?: boolean;
}

export class KeptTogether {
  readonly #options: KeptDataOptions;
  readonly #records: KeptRecords;
  readonly #copies: UpdateCopies;
  /** By update. */
  readonly #attempts = new Map<string, Attempt>();

  constructor(options: KeptDataOptions, records: KeptRecords, copies: UpdateCopies) {
    this.#options = options;
    this.#records = records;
    this.#copies = copies;
  }

  /** `open` are the orders that the board has not carried out yet. */
  follow(open: readonly OrderedVolume[]): void {
    const byUpdate = Map.groupBy(open, ({ update }) => update);
    for (const [update, { round, withdrawal }] of this.#attempts) {
      if (!byUpdate.get(update)?.some(({ together }) => together?.round === round))
        withdrawal.abort(new Error("another board has failed"));
      if (!byUpdate.has(update)) this.#attempts.delete(update);
    }
    for (const [update, orders] of byUpdate) {
      const step = orders[0]?.together;
      // The leader writes the orders one by one.
      const isAgreed = orders.every(
        ({ together }) => together?.round === step?.round && together?.stage === step?.stage,
      );
      if (step === undefined || step.stage === "prepare" || !isAgreed) continue;
      const attempt = this.#attempts.get(update);
      if (attempt?.round !== step.round) void this.#attempt(update, step, orders);
      else if (step.stage === "resume") attempt.resumed.resolve();
    }
  }

  /** Returns undefined while the early copy gives the answer. */
  answer({ update, together }: OrderedVolume): Pick<KeptReport, "state" | "problem"> | undefined {
    const { round, isPaused, problem, isOver } = this.#attempts.get(update) ?? {};
    const isCurrent = round === together?.round;
    if (problem !== undefined && (isCurrent || isOver !== true)) return { state: "failed", problem };
    return isCurrent && isPaused === true ? { state: "paused" } : undefined;
  }

  /** Never rejects. */
  async #attempt(update: string, step: KeepTogether, orders: readonly OrderedVolume[]): Promise<void> {
    const { clock, directories } = this.#options;
    const attempt: Attempt = { round: step.round, withdrawal: new AbortController(), resumed: Promise.withResolvers() };
    this.#attempts.set(update, attempt);
    try {
      if (step.stage === "resume") throw new Error("it has restarted during the pause");
      await this.#copies.turns.run(update, () => this.#keep(update, step, orders, attempt));
    } catch (thrown) {
      this.#copies.renewSoon(orders);
      // The board that has failed reports the cause.
      if (!attempt.withdrawal.signal.aborted) {
        attempt.problem = toOneLine(messageOf(thrown), 300);
        clock.after(retryMs, () => {
          attempt.isOver = true;
          directories.changes.send({ type: "changed" });
        });
      }
    }
    directories.changes.send({ type: "changed" });
  }

  async #keep(update: string, step: KeepTogether, orders: readonly OrderedVolume[], attempt: Attempt): Promise<void> {
    const { signal } = attempt.withdrawal;
    signal.throwIfAborted();
    const beforeResume = step.stage === "pause" ? () => this.#awaitOtherBoards(attempt) : undefined;
    const entries = await this.#copies.finish(orders, [], signal, beforeResume);
    const volumes: KeptRecord["volumes"] = [];
    for (const { volume, directory } of orders) {
      const { name } = volume.metadata;
      volumes.push({ name, entry: entries.get(name) ?? "", inode: await readInode(directory) });
    }
    await this.#records.put({ update, round: step.round, from: {}, beside: [], state: "kept", volumes });
    this.#copies.renewSoon(orders);
  }

  async #awaitOtherBoards(attempt: Attempt): Promise<void> {
    const { clock, directories } = this.#options;
    const late = new AbortController();
    const cancel = clock.after(waitMsMax, () =>
      late.abort(new Error(`the application's other boards have not paused within ${waitMsMax / 1_000} s`)),
    );
    attempt.isPaused = true;
    directories.changes.send({ type: "changed" });
    await untilAborted(attempt.resumed.promise, AbortSignal.any([late.signal, attempt.withdrawal.signal])).finally(
      cancel,
    );
  }
}
