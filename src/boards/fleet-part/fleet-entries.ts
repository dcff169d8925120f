/** The entries of the fleet part on a voter, and their digest as each board should have it. */
import type { SliceObject } from "#protocol/board-link.ts";
import { arcCount, arcOf, arcStart, FleetDigest, ringPositionOf } from "#protocol/fleet-digest.ts";
import type { Audience, BoardView } from "./board-view.ts";

export interface Entry {
  readonly object: SliceObject;
  readonly audience: Audience;
  /** The position of its key on the hash ring. */
  readonly place: number;
  /** The size of the object's JSON. */
  readonly bytes: number;
}

/** The entries that have the same audience. */
interface AudienceGroup {
  readonly audience: readonly string[];
  readonly keys: Set<string>;
  readonly digest: FleetDigest;
}

export class FleetEntries {
  /** One map for each arc of the hash ring, keyed by `sliceKey`. */
  readonly #arcs = Array.from({ length: arcCount }, () => new Map<string, Entry>());
  /** The digest of the entries that all boards get. */
  readonly #common = new FleetDigest();
  readonly #groups = new Map<string, AudienceGroup>();

  /** Whether some entry is not for all boards. */
  get hasAudiences(): boolean {
    return this.#groups.size > 0;
  }

  get(key: string): Entry | undefined {
    return this.#arcs[arcOf(ringPositionOf(key))]?.get(key);
  }

  /** Stores `object` under its `sliceKey`; undefined removes the entry. */
  set(key: string, object: SliceObject | undefined, audience: Audience): void {
    const place = ringPositionOf(key);
    const arc = this.#arcs[arcOf(place)];
    const before = arc?.get(key);
    if (before !== undefined) this.#toggle(key, before);
    if (object === undefined) {
      arc?.delete(key);
      return;
    }
    const entry = { object, audience, place, bytes: encodeJson(object).length };
    arc?.set(key, entry);
    this.#toggle(key, entry);
  }

  digestFor(view: BoardView): FleetDigest {
    const groups = Array.from(this.#groups.values()).filter(({ audience }) => view.has(audience));
    return groups.length === 0 ? this.#common : FleetDigest.join([this.#common, ...groups.map(({ digest }) => digest)]);
  }

  /** The keys of the entries that are in just one of two views. */
  keysBetween(one: BoardView, other: BoardView): readonly string[] {
    if (one === other) return [];
    const groups = Array.from(this.#groups.values());
    return groups.flatMap(({ audience, keys }) => (one.has(audience) === other.has(audience) ? [] : [...keys]));
  }

  /** Yields the view's entries in a range of the ring, sorted by position. */
  *inRange(from: number, to: number, view: BoardView): Iterable<Entry> {
    for (let arc = arcOf(from); arc < arcCount && arcStart(arc) < to; arc += 1) {
      yield* Array.from(this.#arcs[arc]?.values() ?? [])
        .filter(({ place, audience }) => place >= from && place < to && view.has(audience))
        .sort((a, b) => a.place - b.place);
    }
  }

  /** Adds the entry to the digest of its audience, or takes it out if it is in. */
  #toggle(key: string, { object, audience }: Entry): void {
    const version = object.metadata.resourceVersion;
    if (audience === undefined) {
      this.#common.toggleEntry(key, version);
      return;
    }
    const id = audience.join(" ");
    const group = this.#groups.get(id) ?? { audience, keys: new Set<string>(), digest: new FleetDigest() };
    group.digest.toggleEntry(key, version);
    if (!group.keys.delete(key)) group.keys.add(key);
    if (group.keys.size > 0) this.#groups.set(id, group);
    else this.#groups.delete(id);
  }
}

export function encodeJson(value: object): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}
