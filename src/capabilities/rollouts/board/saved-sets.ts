/** The last good pods of DaemonSets and the board's decisions about them, in memory and on the board's disk. */

import type { SavedStore } from "#agent/ports/slice-store.ts";
import { sameJson } from "#lib/same-json.ts";
import { type SliceObject, sliceKey } from "#protocol/board-link.ts";
import { type GoodPod, goodPodDigest, goodPodSchema } from "./good-pod.ts";
import { firstStanding, type Standing, standingSchema } from "./standing.ts";

export interface SavedSet {
  readonly good: GoodPod;
  readonly standing: Standing;
}

/** The saved state of each DaemonSet, by `namespace/name`. */
export type Sets = ReadonlyMap<string, SavedSet>;

export class SavedSets {
  readonly #store: SavedStore;
  #stored: Sets;

  /** Loads the saved records. An unreadable one is skipped, and replaced when the DaemonSet has a good pod again. */
  constructor(store: SavedStore, records: readonly SliceObject[]) {
    const sets = new Map<string, SavedSet>();
    for (const { kind, metadata, spec } of records) {
      const good = kind === "GoodPod" ? goodPodSchema.safeParse(spec).data : undefined;
      const decided = records.find((other) => other.kind === "Standing" && other.metadata.name === metadata.name);
      const standing = standingSchema.safeParse(decided?.["spec"]).data ?? firstStanding;
      if (good !== undefined) sets.set(metadata.name, { good, standing });
    }
    this.#store = store;
    this.#stored = sets;
  }

  get stored(): Sets {
    return this.#stored;
  }

  /** Saves the changes in one write. The rollback state has its own record, because the saved pod can be large. */
  async save(sets: Sets): Promise<void> {
    const upserts = Array.from(sets).flatMap(([name, { good, standing }]) => {
      const before = this.#stored.get(name);
      return [
        ...(before !== undefined && goodPodDigest(before.good) === goodPodDigest(good)
          ? []
          : [toStoredRecord("GoodPod", name, good)]),
        ...(sameJson(before?.standing, standing) ? [] : [toStoredRecord("Standing", name, standing)]),
      ];
    });
    const removes = Array.from(this.#stored.keys())
      .filter((name) => !sets.has(name))
      .flatMap((name) => [toStoredRecord("GoodPod", name), toStoredRecord("Standing", name)].map(sliceKey));
    if (upserts.length + removes.length > 0) await this.#store.changeSaved(upserts, removes);
    this.#stored = sets;
  }
}

function toStoredRecord(kind: "GoodPod" | "Standing", name: string, spec?: object): SliceObject {
  return { apiVersion: "bramble.io/v1", kind, metadata: { name, resourceVersion: "0" }, spec };
}
