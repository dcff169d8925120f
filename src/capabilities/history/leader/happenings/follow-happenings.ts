/**
 * Finds entries in the changes of objects. Every voter does so, with the same ids, so an election neither loses nor repeats
 * one. The objects that a voter finds at its start give none.
 */
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import { backupScheduleResource } from "#capabilities/backups/contract/backup-schedule.ts";
import { alertReceiverResource } from "#capabilities/monitoring/contract/alert-receiver.ts";
import { standbyResource } from "#capabilities/sites/contract/standby.ts";
import { upgradeResource } from "#capabilities/upgrades/contract/upgrade.ts";
import type { HistoryDraft } from "../../contract/draft.ts";
import type { HistorySource } from "../history-source.ts";
import {
  describeAssignment,
  describeBeginnings,
  describeDrain,
  describeMove,
  describePathRestore,
  describeTakeover,
} from "./data-entries.ts";
import { describeReplacement, describeSentAlerts, describeUpgrade } from "./fleet-entries.ts";

export const followHappenings: HistorySource = (history, { informers }) => {
  const volumes = informers.for(persistentVolumeResource).cache;
  function watch<T extends ApiObject>(
    resource: Resource<T>,
    describe: (old: T, object: T) => HistoryDraft | HistoryDraft[] | undefined,
  ) {
    informers.for(resource).onChange((change) => {
      if (change.type !== "updated" || change.old.metadata.uid !== change.object.metadata.uid) return;
      for (const draft of [describe(change.old, change.object) ?? []].flat()) history.record(draft);
    });
  }
  watch(persistentVolumeResource, describeMove);
  watch(persistentVolumeResource, describeAssignment);
  watch(nodeResource, (old, node) => describeBeginnings(old, node, (name) => volumes.get(name)));
  watch(nodeResource, describeDrain);
  watch(nodeResource, describeReplacement);
  watch(standbyResource, describeTakeover);
  watch(backupScheduleResource, describePathRestore);
  watch(upgradeResource, describeUpgrade);
  watch(alertReceiverResource, describeSentAlerts);
  return {};
};
