import type { SliceObject } from "#protocol/board-link.ts";
import type { FleetChange } from "#protocol/fleet-part.ts";

/** Stores the fleet's Services and endpoints on the board's disk (`protocol/fleet-part.ts`). */
export interface FleetStore {
  loadFleet(): Promise<readonly SliceObject[]>;
  /** Buffers a change. It is written with the store's next write, or when the store is closed. */
  keepFleet(change: FleetChange): void;
  /** Writes the buffered changes, and resolves once they are on disk. */
  writeFleet(): Promise<void>;
}

/** Stores the board's own data beside its slice: the last good pods of DaemonSets. It may contain Secrets. */
export interface SavedStore {
  /** A damaged object has only its kind and its name, so that it is not taken for one that never existed. */
  loadSaved(): Promise<readonly SliceObject[]>;
  /** Stores and removes objects atomically, and resolves once the change is on disk. */
  changeSaved(upserts: readonly SliceObject[], removes: readonly string[]): Promise<void>;
}

/** The slice on the board's disk, from which the board runs while no voter is reachable. */
export interface SliceStore extends FleetStore, SavedStore {
  /** Loads the board's desired state. Undefined if it has never received one: then no pod may be removed. */
  load(): Promise<readonly SliceObject[] | undefined>;
  /** Applies the change completely or not at all; durable once it resolves. `removes` are `sliceKey`s. */
  change(upserts: readonly SliceObject[], removes: readonly string[]): Promise<void>;
  /** Replaces all objects atomically, and resolves once they are on disk. */
  replace(objects: readonly SliceObject[]): Promise<void>;
}
