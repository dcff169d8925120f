/** Turns a group of drafts into one transaction, which also removes what is too old or too much. */
import { nodeResource } from "#api/kinds/node.ts";
import { collectionPrefix } from "#apiserver/storage/object-key.ts";
import { type PluginStore, type PluginTxn, whileUnchanged } from "#apiserver/storage/plugin-store.ts";
import type { HistoryDraft, HistoryEnd } from "../../contract/draft.ts";
import type { EntryShares } from "./entry-shares.ts";
import { formatReading } from "./history-clock.ts";
import { applyDraft, applyEnd, countEntriesAllowed, hasExpired, type Moment } from "./plan.ts";
import { clockKey, entryKey, parseStoredEntry, type StoredEntry } from "./stored-entry.ts";
import { listEntryKeys } from "./stored-history.ts";

export interface Change {
  readonly draft: HistoryDraft | HistoryEnd;
  /** When the draft was given, by the monotonic clock. */
  readonly givenMs: number;
  /** That of the namespace which had the draft's name then. */
  readonly namespaceUid: Promise<string | undefined>;
  /** Set if only the leader of this term may write it. */
  readonly term: number | undefined;
}

/** Bounds the size of a transaction. The next ones remove the rest. */
const removalsMax = 500;

/** Returns undefined if the changes bring no news. `monotonicMs` is the same moment as `now`. */
export async function prepareWrite(
  store: PluginStore,
  shares: EntryShares,
  changes: readonly Change[],
  now: Moment,
  monotonicMs: number,
): Promise<PluginTxn | undefined> {
  const compares: PluginTxn["compares"][number][] = [];
  const values = new Map<string, string>();
  const replaced: string[] = [];
  for (const [endedKey, same] of Map.groupBy(changes, ({ draft }) => keyOf(draft, undefined))) {
    const keys = [endedKey, ...same.slice(0, 1).map(({ draft }) => keyOf(draft, true))];
    const found = await Promise.all(keys.map((key) => store.reader.get(key)));
    const stored = found.find((each) => each !== undefined);
    const entry = await applyChanges(stored && parseStoredEntry(stored.value), same, now, monotonicMs);
    if (entry === undefined) continue;
    const key = entryKey(entry);
    compares.push(...keys.map((each, index) => whileUnchanged(each, found[index])));
    values.set(key, JSON.stringify({ ...entry, writtenMs: now.ms }));
    if (stored !== undefined && stored.key !== key) replaced.push(stored.key);
  }
  if (values.size === 0) return undefined;
  const removed = await listRemovals(store, shares, new Set(compares.map(({ key }) => key)), values, now);
  values.set(clockKey, formatReading(now));
  const puts = Array.from(values, ([key, value]) => ({ type: "put", key, value }) as const);
  const deletions = [...replaced, ...removed].map((key) => ({ type: "delete", key }) as const);
  const fence = changes.find(({ term }) => term !== undefined)?.term;
  return {
    compares,
    mutations: [...puts, ...deletions],
    ...(fence !== undefined && { fence }),
  };
}

function keyOf({ id, namespace }: HistoryEnd, isOpen: true | undefined): string {
  return entryKey({ id, namespace, isOpen });
}

async function applyChanges(
  known: StoredEntry | undefined,
  changes: readonly Change[],
  now: Moment,
  monotonicMs: number,
): Promise<StoredEntry | undefined> {
  let entry = known;
  for (const { draft, givenMs, namespaceUid } of changes) {
    const waitedMs = Math.round(monotonicMs - givenMs);
    const at = { ms: now.ms - waitedMs, dateMs: now.dateMs - waitedMs };
    const next = "title" in draft ? applyDraft(entry, draft, at) : applyEnd(entry, draft, at);
    if (next !== undefined) entry = entry === undefined ? { ...next, namespaceUid: await namespaceUid } : next;
  }
  return entry === known ? undefined : entry;
}

async function listRemovals(
  store: PluginStore,
  shares: EntryShares,
  touched: ReadonlySet<string>,
  written: ReadonlyMap<string, string>,
  now: Moment,
): Promise<string[]> {
  const others = (await listEntryKeys(store)).filter((key) => !touched.has(key));
  const expired = await listExpired(store, others, now);
  const kept = others.filter((key) => !expired.has(key));
  const boards = await store.reader.range({ prefix: collectionPrefix(nodeResource, undefined), keysOnly: true });
  const surplus = await shares.chooseSurplusKeys(kept, written, countEntriesAllowed(boards.items.length));
  return [...expired, ...surplus.filter((key) => !touched.has(key))].slice(0, removalsMax);
}

/** `keys` are oldest first. A damaged entry has no age, so it goes when a later one expires. */
async function listExpired({ reader }: PluginStore, keys: readonly string[], now: Moment): Promise<Set<string>> {
  const expired: string[] = [];
  const damaged: string[] = [];
  for (const key of keys) {
    const entry = parseStoredEntry((await reader.get(key))?.value ?? "");
    if (entry === undefined) damaged.push(key);
    else if (!hasExpired(entry, now) || expired.length >= removalsMax) break;
    else if (entry.isOpen !== true) expired.push(...damaged.splice(0), key);
  }
  return new Set(expired);
}
