/** The changes that `bramble snapshot restore` makes to the restored state, before any voter runs. */
import { planRestoreChanges } from "../../capabilities/backups/linux/restored-objects.ts";
import type { Mutation, StoreReader } from "../../store/types.ts";

export const snapshotAmendments: readonly ((reader: StoreReader) => Promise<readonly Mutation[]>)[] = [
  planRestoreChanges,
];
