/** Chooses the entries that make room in a full history. It reads each entry once, and none while there is room. */
import type { PluginStore } from "#apiserver/storage/plugin-store.ts";
import { chooseSurplus } from "#lib/choose-surplus.ts";
import { listShares } from "./entry-source.ts";
import { isOpenKey, namespaceOfKey, parseStoredEntry } from "./stored-entry.ts";

export class EntryShares {
  readonly #store: PluginStore;
  #known: ReadonlyMap<string, readonly string[]> = new Map();

  constructor(store: PluginStore) {
    this.#store = store;
  }

  /**
   * Chooses the keys beyond `countMax`. `stored` are oldest first, and `written` has the values that are about to follow
   * them. A source's open entries go last.
   */
  async chooseSurplusKeys(
    stored: readonly string[],
    written: ReadonlyMap<string, string>,
    countMax: number,
  ): Promise<string[]> {
    const keys = [...stored, ...written.keys()];
    if (keys.length <= countMax) return [];
    const shares = new Map<string, readonly string[]>();
    for (const key of keys) shares.set(key, this.#known.get(key) ?? (await this.#readShares(key, written.get(key))));
    this.#known = shares;
    const ordered = keys.toSorted((one, other) => Number(isOpenKey(one)) - Number(isOpenKey(other)));
    return chooseSurplus(ordered, keys.length - countMax, (key) => shares.get(key) ?? []);
  }

  async #readShares(key: string, value: string | undefined): Promise<readonly string[]> {
    const entry = parseStoredEntry(value ?? (await this.#store.reader.get(key))?.value ?? "");
    return entry === undefined ? [namespaceOfKey(key)] : listShares(entry);
  }
}
