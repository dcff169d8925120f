/** The fleet part on a voter: its entries, their numbered changes, and the messages that bring a board up to date. */
import type { SliceObject } from "../../protocol/board-link.ts";
import { arcCount, arcOf, arcStart, FleetDigest, ringPositionOf } from "../../protocol/fleet-digest.ts";
import { type FleetMessage, fleetMessageBytesMax, type RingRange } from "../../protocol/fleet-part.ts";

/** The minimum number of changes that are kept. A board that missed more compares range digests, which is cheaper. */
const changesRemembered = 2_000;

interface Entry {
  readonly object: SliceObject;
  readonly place: number;
  readonly bytes: number;
}

export class FleetStream {
  readonly epoch: string;
  /** The entries: one map per arc of the hash ring, keyed by `sliceKey`. */
  readonly #arcs = Array.from({ length: arcCount }, () => new Map<string, Entry>());
  readonly #digest = new FleetDigest();
  readonly #revisions: Record<string, string> = {};
  #sequence = 0;
  /** The keys of the last changes; the newest has the number `#sequence`. */
  #changed: string[] = [];

  /** `epoch` is a random number for each start of the voter. */
  constructor(epoch: string) {
    this.epoch = epoch;
  }

  /** The number of changes so far. */
  get sequence(): number {
    return this.#sequence;
  }

  get digest(): string {
    return this.#digest.whole;
  }

  /** Records the resource version up to which the stored objects of `kind` are current. */
  setRevision(kind: string, resourceVersion: string): void {
    this.#revisions[kind] = resourceVersion;
  }

  /** Stores `object` under its `sliceKey`; undefined removes the entry. Returns false if nothing changes. */
  set(key: string, object: SliceObject | undefined): boolean {
    const place = ringPositionOf(key);
    const arc = this.#arcs[arcOf(place)];
    const before = arc?.get(key)?.object.metadata.resourceVersion;
    if (before === object?.metadata.resourceVersion) return false;
    if (before !== undefined) this.#digest.toggleEntry(key, before);
    if (object === undefined) arc?.delete(key);
    else {
      this.#digest.toggleEntry(key, object.metadata.resourceVersion);
      arc?.set(key, { object, place, bytes: encodeJson(object).length });
    }
    this.#sequence += 1;
    this.#changed.push(key);
    if (this.#changed.length > 2 * changesRemembered) this.#changed = this.#changed.slice(-changesRemembered);
    return true;
  }

  /** Whether `changesAfter` can return all changes after `position`. */
  hasChangesAfter({ epoch, sequence }: { readonly epoch: string; readonly sequence: number }): boolean {
    return epoch === this.epoch && sequence <= this.#sequence && sequence >= this.#sequence - this.#changed.length;
  }

  /**
   * Keys that changed after the change number `sequence`, in the order of their last change. That change must still be
   * kept.
   */
  keysAfter(sequence: number): ReadonlyMap<string, number> {
    const last = new Map<string, number>();
    const first = this.#sequence - this.#changed.length;
    for (let at = sequence - first; at < this.#changed.length; at += 1) {
      const key = this.#changed[at];
      if (key === undefined) continue;
      // Deleted first, so that the key moves to the end.
      last.delete(key);
      last.set(key, first + at + 1);
    }
    return last;
  }

  /** Returns the messages with all changes after number `sequence`, which must still be in the history. */
  changesAfter(sequence: number): readonly FleetMessage[] {
    const messages: FleetMessage[] = [];
    let after = sequence;
    let upserts: SliceObject[] = [];
    let removes: string[] = [];
    let bytes = 0;
    let reached = sequence;
    const close = (rest: { readonly sequence: number; readonly digest?: string }) => {
      messages.push({ type: "change", ...this.#commonFields(), after, ...rest, upserts, removes });
      [after, upserts, removes, bytes] = [rest.sequence, [], [], 0];
    };
    for (const [key, number] of this.keysAfter(sequence)) {
      const entry = this.#entry(key);
      const size = entry?.bytes ?? key.length;
      if (bytes > 0 && bytes + size > fleetMessageBytesMax) close({ sequence: reached });
      if (entry === undefined) removes.push(key);
      else upserts.push(entry.object);
      bytes += size;
      reached = number;
    }
    close({ sequence: this.#sequence, digest: this.digest });
    return messages;
  }

  currentMessage(): FleetMessage {
    return { type: "current", ...this.#commonFields(), digest: this.digest };
  }

  arcsMessage(): FleetMessage {
    return { type: "arcs", ...this.#commonFields(), arcs: [...this.#digest.arcs] };
  }

  /** The entries in `wanted`, or in as many of its first ranges as fit into one message. */
  rangesMessage(wanted: readonly RingRange[]): FleetMessage {
    const ranges: RingRange[] = [];
    const objects: SliceObject[] = [];
    let bytes = 0;
    for (const { from, to } of wanted) {
      let last: number | undefined;
      for (const { object, place, bytes: size } of this.#entriesInRange(from, to)) {
        // Entries with the same position stay together, because a range cannot end between them.
        if (bytes > 0 && bytes + size > fleetMessageBytesMax && place !== last) {
          if (place > from) ranges.push({ from, to: place });
          return { type: "ranges", ...this.#commonFields(), ranges, objects };
        }
        objects.push(object);
        bytes += size;
        last = place;
      }
      ranges.push({ from, to });
    }
    return { type: "ranges", ...this.#commonFields(), ranges, objects };
  }

  /** Yields the entries in a range of the ring, sorted by position. */
  *#entriesInRange(from: number, to: number): Iterable<Entry> {
    for (let arc = arcOf(from); arc < arcCount && arcStart(arc) < to; arc += 1) {
      const entries = Array.from(this.#arcs[arc]?.values() ?? []);
      yield* entries.filter(({ place }) => place >= from && place < to).sort((a, b) => a.place - b.place);
    }
  }

  #entry(key: string): Entry | undefined {
    return this.#arcs[arcOf(ringPositionOf(key))]?.get(key);
  }

  #commonFields() {
    return { epoch: this.epoch, sequence: this.#sequence, revisions: { ...this.#revisions } };
  }
}

export function encodeJson(value: object): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}
