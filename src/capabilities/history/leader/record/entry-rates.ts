/** Holds each source of entries to its rate, and counts what it leaves out in an entry of its own. */
import { forgetOldest } from "#lib/forget-oldest.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { Rates } from "#lib/rates.ts";
import type { HistoryDraft } from "../../contract/draft.ts";
import { type EntrySource, findSource } from "./entry-source.ts";
import { entryKey } from "./stored-entry.ts";

interface Tally {
  readonly id: string;
  readonly beganMs: number;
  count: number;
}

const { burstMax, refillMs } = lifetimes.historySource;
/** For this long, one entry counts all that a source loses. */
const tallyMs = 3_600_000;
const rememberedMax = 4_000;

export class EntryRates {
  readonly #rates = new Rates({ burst: burstMax, refillMs });
  /** The keys of recent drafts. A source may repeat itself, which costs no turn and is not counted again. */
  readonly #admitted = new Set<string>();
  readonly #leftOut = new Set<string>();
  readonly #tallies = new Map<string, Tally>();

  /** Returns the draft itself, or else the entry that counts it; undefined if it is counted already. */
  admit(draft: HistoryDraft, monotonicMs: number): HistoryDraft | undefined {
    const key = entryKey({ id: draft.id, namespace: draft.namespace });
    if (this.#admitted.has(key)) return draft;
    const source = findSource(draft);
    const sourceKey = JSON.stringify(source);
    if (this.#rates.waitMs(sourceKey, monotonicMs) === 0) {
      this.#rates.spend(sourceKey, monotonicMs);
      forgetOldest(this.#admitted.add(key), rememberedMax);
      return draft;
    }
    if (this.#leftOut.has(key)) return undefined;
    forgetOldest(this.#leftOut.add(key), rememberedMax);
    const known = this.#tallies.get(sourceKey);
    // Voters that see the same drafts choose the same id.
    const fresh = { id: `left-out:${draft.id}`, beganMs: monotonicMs, count: 0 };
    const tally = known !== undefined && monotonicMs - known.beganMs < tallyMs ? known : fresh;
    tally.count += 1;
    forgetOldest(this.#tallies.set(sourceKey, tally), rememberedMax);
    return describeTally(tally, source, draft.type);
  }
}

function describeTally({ id, count }: Tally, source: EntrySource, type: HistoryDraft["type"]): HistoryDraft {
  const { namespace, board, author } = source;
  const what =
    author === undefined
      ? `${count === 1 ? "entry" : "entries"} of the type ${type} about ${namespace ?? board ?? "the fleet"}`
      : `${count === 1 ? "change" : "changes"} by ${author}`;
  return {
    id,
    type,
    severity: "warning",
    title: `${count} further ${what} came too fast, and ${count === 1 ? "was" : "were"} left out`,
    namespace,
    boards: board === undefined ? undefined : [board],
    count,
  };
}
