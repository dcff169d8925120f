import type { SliceObject } from "../../protocol/board-link.ts";
import type { FleetChange } from "../../protocol/fleet-part.ts";

/** The fleet part on the board's disk (`protocol/fleet-part.ts`). */
export interface FleetStore {
  loadFleet(): Promise<readonly SliceObject[]>;
  /** Stores the change with the next write of anything, or when the store is closed. */
  keepFleet(change: FleetChange): void;
  /** Writes the stored changes; they are durable once it resolves. */
  writeFleet(): Promise<void>;
}

/** Stores the board's own data beside its slice: the last good pods of DaemonSets. It may contain Secrets. */
export interface KeptStore {
  loadKept(): Promise<readonly SliceObject[]>;
  /** Like `SliceStore.change`. */
  changeKept(upserts: readonly SliceObject[], removes: readonly string[]): Promise<void>;
}

/** The slice on the board's disk, from which the board runs while no voter is reachable. */
export interface SliceStore extends FleetStore, KeptStore {
  /** Undefined if the board has never received a slice: then nothing may be removed. */
  load(): Promise<readonly SliceObject[] | undefined>;
  /** Applies the change completely or not at all; durable once it resolves. `removes` are `sliceKey`s. */
  change(upserts: readonly SliceObject[], removes: readonly string[]): Promise<void>;
  /** Like `change`, but replaces all objects. */
  replace(objects: readonly SliceObject[]): Promise<void>;
}
