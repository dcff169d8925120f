/**
 * Holds the board's copy of the fleet part (`protocol/fleet-part.ts`), and applies the voter's messages to it. While
 * entries are missing, it also holds the next request to the voter.
 */

import { z } from "zod";
import { abilitiesForFleetPart } from "#previous-release/contract/announced-abilities.ts";
import { type FleetHeld, type SliceObject, sliceKey } from "#protocol/board-link.ts";
import { applyPatch, isPatchable, type PatchableSlice } from "#protocol/endpoint-patch.ts";
import { arcStart, FleetDigest, ringPositionOf } from "#protocol/fleet-digest.ts";
import type { FleetChange, FleetMessage, FleetQuestion, RingRange } from "#protocol/fleet-part.ts";
import { policyPeerKind } from "#protocol/policy-peer.ts";
import type { FleetStore } from "../ports/slice-store.ts";

/** Kinds whose changes cause no disk write: they change often, and are useless to a board that starts offline. */
const kindsInMemory = ["EndpointSlice", policyPeerKind];
const noChange: FleetChange = { upserts: [], removes: [] };

export class FleetHolder {
  readonly #store: FleetStore;
  readonly #isMetered: boolean;
  /** The resource version of each object, by `sliceKey`. */
  readonly #versions = new Map<string, string>();
  /** The EndpointSlices of which the voter sends single endpoints, by `sliceKey`. */
  readonly #patchable = new Map<string, PatchableSlice>();
  readonly #digest = new FleetDigest();
  #revisions: Readonly<Record<string, string>> = {};
  /** The position in the voter's stream; undefined until a voter has sent one. */
  #position: { readonly epoch: string; readonly sequence: number } | undefined;
  /** The hash ranges in which the board's objects differ from the voter's. */
  #missing: readonly RingRange[] = [];
  #question: FleetQuestion | undefined;

  constructor(store: FleetStore, isMetered: boolean) {
    this.#store = store;
    this.#isMetered = isMetered;
  }

  /** Resolves with all objects that are on the disk. */
  async load(): Promise<FleetChange> {
    const objects = await this.#store.loadFleet();
    const [revisions] = objects.filter(isRevisions);
    this.#revisions = revisionsSchema.safeParse(revisions).data?.revisions ?? {};
    return this.#apply({ upserts: objects.filter((object) => !isRevisions(object)), removes: [] });
  }

  /** The pending request for missing objects. Its identity stays the same until the voter answers. */
  get question(): FleetQuestion | undefined {
    return this.#question;
  }

  /** Whether the board had all of the voter's entries at the time of the last message. */
  get isInStep(): boolean {
    return this.#position !== undefined && this.#question === undefined;
  }

  /** Returns the state to send in `hello`. The voter answers with the position of its stream. */
  stateForHello(): FleetHeld {
    // Restart an unfinished comparison: the missing entries may have arrived, or be in other ranges at another voter.
    if (this.#question !== undefined) this.#position = undefined;
    this.#question = undefined;
    return this.#heldState();
  }

  /** Applies a message from the voter, and returns the resulting changes. */
  applyMessage(message: FleetMessage): FleetChange {
    switch (message.type) {
      case "current":
        this.#position = { epoch: message.epoch, sequence: message.sequence };
        this.#revisions = message.revisions;
        this.#question = undefined;
        if (message.digest !== this.#digest.whole) this.#requestComparison();
        return noChange;
      case "arcs":
        this.#position = { epoch: message.epoch, sequence: message.sequence };
        this.#revisions = message.revisions;
        this.#requestRanges(findDifferingRanges(this.#digest.arcs, message.arcs));
        return noChange;
      case "ranges":
        return this.#applyRanges(message);
      case "change":
        return this.#applyChangeMessage(message);
    }
  }

  /** Call this for a message that cannot be read, because it may have been a change. */
  noteUnreadable(): void {
    this.#requestComparison();
  }

  /**
   * Writes a change to disk. Changes of endpoints and policy peers wait for the next write that is needed anyway, so
   * that pods on other boards do not wear out this board's SD card.
   */
  async save({ upserts, removes }: FleetChange): Promise<void> {
    this.#store.keepFleet({ upserts: [...upserts, revisionsObject(this.#revisions)], removes });
    const isDue = [...upserts.map(sliceKey), ...removes].some(
      (key) => !kindsInMemory.includes(key.split(" ", 1)[0] ?? ""),
    );
    if (isDue) await this.#store.writeFleet();
  }

  #applyRanges({ epoch, ranges, objects }: Extract<FleetMessage, { type: "ranges" }>): FleetChange {
    const isAnswer = this.#question?.type === "ranges" && this.#position?.epoch === epoch;
    if (!isAnswer || ranges[0]?.from !== this.#missing[0]?.from) return noChange;
    const there = new Set(objects.map(sliceKey));
    const removes = Array.from(this.#versions.keys()).filter((key) => {
      const place = ringPositionOf(key);
      return !there.has(key) && ranges.some(({ from, to }) => place >= from && place < to);
    });
    this.#requestRanges(
      this.#missing.flatMap((asked, at) => {
        const to = ranges[at]?.to ?? asked.from;
        return to < asked.to ? [{ from: to, to: asked.to }] : [];
      }),
    );
    return this.#apply({ upserts: objects, removes });
  }

  #applyChangeMessage(message: Extract<FleetMessage, { type: "change" }>): FleetChange {
    const { epoch, sequence, after, digest, revisions } = message;
    if (this.#position?.epoch !== epoch || after > this.#position.sequence) {
      this.#requestComparison();
      return noChange;
    }
    if (sequence < this.#position.sequence) return noChange;
    this.#position = { epoch, sequence };
    this.#revisions = revisions;
    // The digest shows if a slice is missing, unless it is among the ranges that the board has asked for.
    const patched = (message.patches ?? []).flatMap((patch) => {
      const slice = this.#patchable.get(patch.key);
      return slice === undefined ? [] : [applyPatch(slice, patch)];
    });
    const change = this.#apply({ upserts: [...message.upserts, ...patched], removes: message.removes });
    const isInStep = this.#question !== undefined || digest === undefined || digest === this.#digest.whole;
    // The sequence numbers agree but the digests do not. Comparing the entries shows where they differ.
    if (!isInStep) this.#position = undefined;
    if (!isInStep) this.#requestComparison();
    return change;
  }

  #requestRanges(missing: readonly RingRange[]): void {
    this.#missing = missing;
    const epoch = this.#position?.epoch;
    const isWhole = missing.length === 0 || epoch === undefined;
    this.#question = isWhole ? undefined : { type: "ranges", epoch, ranges: [...missing] };
  }

  #requestComparison(): void {
    if (this.#question?.type === "compare") return;
    if (this.#question !== undefined) this.#position = undefined;
    this.#question = { type: "compare", held: this.#heldState() };
  }

  #heldState(): FleetHeld {
    return {
      digest: this.#digest.whole,
      position: this.#position,
      revisions: this.#revisions,
      ...abilitiesForFleetPart,
      ...(this.#isMetered && { metered: true }),
    };
  }

  /** Applies the change, and returns only the entries that really changed. */
  #apply({ upserts, removes }: FleetChange): FleetChange {
    return {
      removes: removes.filter((key) => this.#setEntry(key, undefined)),
      upserts: upserts.filter((object) => this.#setEntry(sliceKey(object), object)),
    };
  }

  #setEntry(key: string, object: SliceObject | undefined): boolean {
    const before = this.#versions.get(key);
    const version = object?.metadata.resourceVersion;
    if (object !== undefined && isPatchable(object)) this.#patchable.set(key, object);
    else this.#patchable.delete(key);
    if (before === version) return false;
    if (before !== undefined) this.#digest.toggleEntry(key, before);
    if (version === undefined) this.#versions.delete(key);
    else {
      this.#digest.toggleEntry(key, version);
      this.#versions.set(key, version);
    }
    return true;
  }
}

/** Returns the ranges of the hash ring whose digests differ. Adjacent arcs are merged into one range. */
function findDifferingRanges(own: readonly string[], theirs: readonly string[]): readonly RingRange[] {
  const ranges: RingRange[] = [];
  for (const [arc, digest] of theirs.entries()) {
    if (own[arc] === digest) continue;
    const to = arcStart(arc + 1);
    const last = ranges.at(-1);
    if (last?.to === arcStart(arc)) ranges[ranges.length - 1] = { from: last.from, to };
    else ranges.push({ from: arcStart(arc), to });
  }
  return ranges;
}

const revisionsSchema = z.object({ revisions: z.record(z.string(), z.string()) });

/** Wraps the revisions in an object, so that they can be stored with the entries. See `FleetHeld.revisions`. */
function revisionsObject(revisions: Readonly<Record<string, string>>): SliceObject {
  const metadata = { name: "fleet", resourceVersion: Object.values(revisions).join("-") };
  return { apiVersion: "bramble.io/v1", kind: "Revisions", metadata, revisions };
}

function isRevisions({ apiVersion, kind }: SliceObject): boolean {
  return apiVersion === "bramble.io/v1" && kind === "Revisions";
}
