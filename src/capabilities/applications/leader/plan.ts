/** Decides how long the objects of a deleted application are kept. Pure. */
import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { volumeReportOf } from "#capabilities/volumes/contract/volume-report.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { memoize } from "#lib/memoize.ts";
import {
  type DeletedApplication,
  type FormerVolume,
  isLastDataOf,
  type StoredRecord,
  sortNewestFirst,
} from "../contract/deleted/deleted-application.ts";

export interface RecordFacts {
  readonly nodes: readonly Node[];
  readonly findVolume: (name: string) => PersistentVolume | undefined;
  /** Whether the application has a workload now. */
  readonly isRunning: boolean;
  readonly nowMs: number;
}

/** Whether a person may still want to restore the application. Data that a trash may have counts as being there. */
export function isRecordNeeded(deleted: DeletedApplication, facts: RecordFacts): boolean {
  const { namespace, volumes, deletedMs, restoreBeganMs } = deleted;
  if (restoreBeganMs !== undefined && facts.nowMs - restoreBeganMs < lifetimes.deletedApplications.ageMs) return true;
  if (volumes.some((volume) => mayBeInTrash(namespace, volume, facts))) return true;
  if (facts.isRunning || facts.nowMs - deletedMs >= lifetimes.deletedApplications.ageMs) return false;
  const withData = volumes.filter(({ hadDirectory }) => hadDirectory);
  return withData.length === 0 || withData.some(({ name }) => facts.findVolume(name) !== undefined);
}

function mayBeInTrash(namespace: string, volume: FormerVolume, { nodes, findVolume }: RecordFacts): boolean {
  // The board has not taken the data yet, which may be offline.
  if (findVolume(volume.name)?.metadata.deletionTimestamp !== undefined) return true;
  return nodes.some((node) => {
    const report = volumeReportOf(node);
    const isUnknown = node.metadata.name === volume.board && (report === undefined || report.unlisted > 0);
    return isUnknown || report?.trash.some((entry) => isLastDataOf(entry, namespace, volume)) === true;
  });
}

const measure = memoize((record: StoredRecord) => JSON.stringify(record.secret).length);

/** Lists the records for which newer ones leave the namespace no space. Its users must not fill the voters' disks. */
export function listExcessRecords(namespace: string, all: readonly StoredRecord[]): StoredRecord[] {
  let length = 0;
  return sortNewestFirst(all.filter(({ deleted }) => deleted.namespace === namespace)).filter((record) => {
    length += measure(record);
    return length > lifetimes.deletedApplications.namespaceBytes;
  });
}
