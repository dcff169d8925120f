/** The index of all versions of all keys, without their values. The state machine keeps it in memory. */
import { assert } from "#lib/assert.ts";
import { addToInventory, changeInventory, computeInventory, type Inventory } from "./inventory.ts";
import { binarySearch, SortedKeys } from "./sorted-keys.ts";
import { type Revision, RevisionUnavailableError, revision, type StoreKey } from "./types.ts";
import { compareVersions, type Version } from "./version.ts";

/**
 * Invariants: a history ascends and is never empty; the log holds every version after `compacted`, in order; of the
 * versions up to `compacted`, a history holds at most one: the put that was current at `compacted`.
 */
export class VersionIndex {
  #revision = revision(0);
  #compacted = revision(0);
  readonly #keys = new SortedKeys();
  /** The keys whose history ends with a delete. */
  readonly #deleted = new SortedKeys();
  readonly #histories = new Map<StoreKey, Version[]>();
  #log: Version[] = [];
  #inventory: Inventory = computeInventory([]);

  /**
   * Rebuilds the index from `versions`, given in order. Also returns stored versions that the compaction has made
   * obsolete: a checkpoint may have recorded a compaction before deleting its versions.
   */
  static load(versions: Iterable<Version>, current: Revision, compacted: Revision) {
    const index = new VersionIndex();
    for (const version of versions) index.add(version);
    assert(index.#revision <= current, "no version is newer than the recorded revision");
    index.#revision = current;
    return { index, dropped: index.compact(compacted) };
  }

  get revision(): Revision {
    return this.#revision;
  }

  /** The oldest revision that can still be read or watched. */
  get compacted(): Revision {
    return this.#compacted;
  }

  /** The count and checksum of all versions; equal on all replicas. */
  get inventory(): Inventory {
    return this.#inventory;
  }

  /** Throws `RevisionUnavailableError` unless the index holds the state at `asked` and all later changes. */
  requireReadable(asked: Revision): void {
    if (asked > this.#revision) throw new RevisionUnavailableError("future", asked, this.#revision);
    if (asked < this.#compacted) throw new RevisionUnavailableError("compacted", asked, this.#compacted);
  }

  /** Appends a version. Add all versions of one revision in the same turn of the event loop. */
  add(version: Version): void {
    assert(version.modRevision >= this.#revision, "versions are added in order");
    this.#revision = version.modRevision;
    this.#log.push(version);
    this.#inventory = addToInventory(this.#inventory, version);
    const history = this.#histories.get(version.key);
    if (version.type === "delete") this.#deleted.add(version.key);
    else if (history?.at(-1)?.type === "delete") this.#deleted.remove(version.key);
    if (history !== undefined) {
      history.push(version);
    } else {
      this.#histories.set(version.key, [version]);
      this.#keys.add(version.key);
    }
  }

  /** Removes the versions that are not visible at `target` or later, and returns them. */
  compact(target: Revision): Version[] {
    const reached = revision(Math.min(target, this.#revision));
    if (reached <= this.#compacted) return [];
    this.#compacted = reached;
    const end = this.#logPosition(reached);
    // Only keys in this part of the log can lose a version, as no others have changed since the last compaction.
    const changed = new Set(this.#log.slice(0, end).map((version) => version.key));
    this.#log = this.#log.slice(end);
    const dropped: Version[] = [];
    for (const key of changed) for (const version of this.#compactKey(key, reached)) dropped.push(version);
    this.#inventory = changeInventory(this.#inventory, computeInventory([]), computeInventory(dropped));
    return dropped;
  }

  /** Returns the version of `key` that was current at revision `at`; undefined if the key did not exist then. */
  versionAt(key: StoreKey, at: Revision = this.#revision): Version | undefined {
    return versionAtRevision(this.#histories.get(key), at);
  }

  /** The put that `version` replaced or deleted. */
  previousPut(version: Version): Version | undefined {
    return this.versionAt(version.key, revision(version.modRevision - 1));
  }

  /** The current puts under `prefix` at revision `at`, in key order. Do not change the index during the iteration. */
  *range(prefix: string, after: StoreKey | undefined, at: Revision): Generator<Version> {
    for (const key of this.#keys.withPrefix(prefix, after)) {
      const version = this.versionAt(key, at);
      if (version !== undefined) yield version;
    }
  }

  /** Counts the puts that `range` would return. The cost depends on the changes since `at`, not on the result. */
  count(prefix: string, after: StoreKey | undefined, at: Revision): number {
    let count = this.#keys.count(prefix, after) - this.#deleted.count(prefix, after);
    for (const { key, type, createRevision, modRevision } of this.changesAfter(at)) {
      if (!key.startsWith(prefix) || (after !== undefined && key <= after)) continue;
      if (type === "delete") count += 1;
      else if (createRevision === modRevision) count -= 1;
    }
    return count;
  }

  /** The versions after `after`, in order. Do not change the index during the iteration. */
  *changesAfter(after: Revision): Generator<Version> {
    for (let at = this.#logPosition(after); at < this.#log.length; at += 1) {
      const version = this.#log[at];
      if (version !== undefined) yield version;
    }
  }

  /** All versions, in order. */
  allVersions(): Version[] {
    return Array.from(this.#histories.values()).flat().sort(compareVersions);
  }

  #compactKey(key: StoreKey, reached: Revision): Version[] {
    const history = this.#histories.get(key);
    if (history === undefined) return [];
    const base = history.findLastIndex((version) => version.modRevision <= reached);
    // The version that was current at `reached` stays visible, unless it is a delete.
    const dropped = history.splice(0, history[base]?.type === "put" ? base : base + 1);
    if (history.length === 0) {
      this.#histories.delete(key);
      this.#keys.remove(key);
      this.#deleted.remove(key);
    }
    return dropped;
  }

  /** The position of the first version after `after`. */
  #logPosition(after: Revision): number {
    return binarySearch(this.#log.length, (at) => (this.#log[at]?.modRevision ?? after) > after);
  }
}

function versionAtRevision(history: readonly Version[] | undefined, at: Revision): Version | undefined {
  const last = history?.findLast((version) => version.modRevision <= at);
  return last?.type === "put" ? last : undefined;
}
