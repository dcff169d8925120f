/** The fleet part on a voter: its numbered changes, and the messages that bring a board up to date. */
import { sameJson } from "#lib/same-json.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { type EndpointPatch, isPatchable } from "#protocol/endpoint-patch.ts";
import { type FleetMessage, fleetMessageBytesMax, type RingRange } from "#protocol/fleet-part.ts";
import type { Audience, BoardView } from "./board-view.ts";
import { buildPatch, compareEndpoints } from "./compare-endpoints.ts";
import { encodeJson, FleetEntries } from "./fleet-entries.ts";

/** The minimum number of changes that are kept. A board that missed more compares range digests, which is cheaper. */
const changesRemembered = 2_000;

interface Change {
  readonly key: string;
  /** Undefined if the entry is new. */
  readonly before: { readonly audience: Audience } | undefined;
  /** The addresses whose endpoints have changed; undefined if no patch can tell the change. */
  readonly addresses: readonly string[] | ReadonlySet<string> | undefined;
}

/** All changes of one entry within some time, and the number of the last. */
interface JoinedChange extends Change {
  readonly number: number;
}

/** What a board was sent. */
export interface SentState {
  /** The number in the board's last message, which the next one follows. */
  readonly sequence: number;
  /** No change up to this number concerns the board, except those that it was sent. */
  readonly checkedSequence: number;
  readonly view: BoardView;
}

export class FleetStream {
  readonly epoch: string;
  readonly #entries = new FleetEntries();
  readonly #revisions: Record<string, string> = {};
  #sequence = 0;
  #urgentSequence = 0;
  /** The last changes; the newest has the number `#sequence`. */
  #changes: Change[] = [];

  /** `epoch` is a random number for each start of the voter. */
  constructor(epoch: string) {
    this.epoch = epoch;
  }

  /** The number of changes so far. */
  get sequence(): number {
    return this.#sequence;
  }

  /** The number of the last change that boards should get at once. */
  get urgentSequence(): number {
    return this.#urgentSequence;
  }

  /** Whether some entry is not for all boards. */
  get hasAudiences(): boolean {
    return this.#entries.hasAudiences;
  }

  digestFor(view: BoardView): string {
    return this.#entries.digestFor(view).whole;
  }

  /** Records the resource version up to which the stored objects of `kind` are current. */
  setRevision(kind: string, resourceVersion: string): void {
    this.#revisions[kind] = resourceVersion;
  }

  /** Stores `object` under its `sliceKey`; undefined removes the entry. Returns false if nothing changes. */
  set(key: string, object: SliceObject | undefined, audience?: Audience): boolean {
    const before = this.#entries.get(key);
    const keepsAudience = object === undefined || sameJson(before?.audience, audience);
    if (keepsAudience && before?.object.metadata.resourceVersion === object?.metadata.resourceVersion) return false;
    this.#entries.set(key, object, audience);
    const endpoints = keepsAudience ? compareEndpoints(before?.object, object) : undefined;
    this.#sequence += 1;
    if (endpoints?.isUrgent !== false) this.#urgentSequence = this.#sequence;
    this.#changes.push({ key, before: before && { audience: before.audience }, addresses: endpoints?.addresses });
    if (this.#changes.length > 2 * changesRemembered) this.#changes = this.#changes.slice(-changesRemembered);
    return true;
  }

  /** Whether all changes after `position` are still kept. */
  hasChangesAfter({ epoch, sequence }: { readonly epoch: string; readonly sequence: number }): boolean {
    return epoch === this.epoch && sequence <= this.#sequence && sequence >= this.#sequence - this.#changes.length;
  }

  /** The keys that changed after the number `sequence`, whose later changes must still be kept. */
  keysAfter(sequence: number): Iterable<string> {
    return this.#joinChangesAfter(sequence).keys();
  }

  /**
   * Returns the messages that bring a board from `sent` to the present entries of `view`; none if nothing concerns it.
   * The changes after `sent.checkedSequence` must still be kept.
   */
  changesAfter(sent: SentState, view: BoardView): readonly FleetMessage[] {
    const messages: FleetMessage[] = [];
    let after = sent.sequence;
    let reached = sent.sequence;
    let bytes = 0;
    let upserts: SliceObject[] = [];
    let patches: EndpointPatch[] = [];
    let removes: string[] = [];
    const close = (rest: { readonly sequence: number; readonly digest?: string }) => {
      const content = { upserts, removes, ...(patches.length > 0 && { patches }) };
      messages.push({ type: "change", ...this.#commonFields(), after, ...rest, ...content });
      [after, bytes, upserts, patches, removes] = [rest.sequence, 0, [], [], []];
    };
    for (const { key, before, addresses, number } of this.#listChanges(sent, view)) {
      const had = before !== undefined && sent.view.has(before.audience);
      const stored = this.#entries.get(key);
      const entry = stored !== undefined && view.has(stored.audience) ? stored : undefined;
      if (entry === undefined && !had) continue;
      const canPatch = had && addresses !== undefined && entry && isPatchable(entry.object);
      const patch = canPatch ? buildPatch(key, entry.object, new Set(addresses)) : undefined;
      const size = patch === undefined ? (entry?.bytes ?? key.length) : encodeJson(patch).length;
      if (bytes > 0 && bytes + size > fleetMessageBytesMax) close({ sequence: reached });
      if (entry === undefined) removes.push(key);
      else if (patch === undefined) upserts.push(entry.object);
      else patches.push(patch);
      bytes += size;
      reached = number;
    }
    if (bytes > 0) close({ sequence: this.#sequence, digest: this.digestFor(view) });
    return messages;
  }

  currentMessage(view: BoardView): FleetMessage {
    return { type: "current", ...this.#commonFields(), digest: this.digestFor(view) };
  }

  arcsMessage(view: BoardView): FleetMessage {
    return { type: "arcs", ...this.#commonFields(), arcs: [...this.#entries.digestFor(view).arcs] };
  }

  /** The view's entries in `wanted`, or in as many of its first ranges as fit into one message. */
  rangesMessage(wanted: readonly RingRange[], view: BoardView): FleetMessage {
    const ranges: RingRange[] = [];
    const objects: SliceObject[] = [];
    let bytes = 0;
    for (const { from, to } of wanted) {
      let last: number | undefined;
      for (const { object, place, bytes: size } of this.#entries.inRange(from, to, view)) {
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

  /** First the unchanged entries that enter or leave the board's view, then the changed ones. */
  *#listChanges(sent: SentState, view: BoardView): Iterable<JoinedChange> {
    const changed = this.#joinChangesAfter(sent.checkedSequence);
    for (const key of this.#entries.keysBetween(sent.view, view)) {
      if (!changed.has(key)) yield { key, before: this.#entries.get(key), addresses: undefined, number: sent.sequence };
    }
    yield* changed.values();
  }

  /** The changes after the number `sequence` by their keys, in the order of each key's last change. */
  #joinChangesAfter(sequence: number): ReadonlyMap<string, JoinedChange> {
    const joined = new Map<string, JoinedChange & { readonly addresses: Set<string> | undefined }>();
    const first = this.#sequence - this.#changes.length;
    for (const [at, change] of this.#changes.slice(sequence - first).entries()) {
      const { key } = change;
      const earlier = joined.get(key) ?? { before: change.before, addresses: new Set<string>() };
      const addresses = change.addresses && earlier.addresses;
      for (const address of change.addresses ?? []) addresses?.add(address);
      // Deleted first, so that the key moves to the end.
      joined.delete(key);
      joined.set(key, { key, before: earlier.before, addresses, number: sequence + at + 1 });
    }
    return joined;
  }

  #commonFields() {
    return { epoch: this.epoch, sequence: this.#sequence, revisions: { ...this.#revisions } };
  }
}
