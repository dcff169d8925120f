/** The changes that `bramble snapshot restore` and `bramble voters recover` make to the state, before any voter runs. */
import { planRestoreChanges } from "#capabilities/backups/linux/restored-objects.ts";
import { recordFleetRestore } from "#capabilities/history/leader/happenings/fleet-restore.ts";
import type { Mutation, StoreReader } from "#store/types.ts";

export const snapshotAmendments: readonly ((reader: StoreReader) => Promise<readonly Mutation[]>)[] = [
  planRestoreChanges,
];

/** Adds the history's entry about either command to the state. */
export const recordRestore = recordFleetRestore;
