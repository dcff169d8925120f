/** Adds the times of the newest backups to claims and host paths, and reports schedules that fail. */

import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { joinDataUsers, type RunReader } from "#capabilities/volumes/contract/data-users.ts";
import { findManualVolumePaths, writableHostPaths } from "#capabilities/volumes/contract/host-paths.ts";
import type { PathOverview } from "#protocol/telemetry/overview.ts";
import type { ExtensionContext, TelemetryAdditions } from "#telemetry/extension.ts";
import { ageOf, offlineAge } from "#telemetry/overview.ts";
import type { FleetView } from "#telemetry/topics/fleet-view.ts";
import { claimTopic, podTopic } from "#telemetry/topics/topic-of.ts";
import { type BackupSchedule, backupScheduleResource } from "../contract/backup-schedule.ts";
import { lastClaimBackupTime, lastPathBackupTime } from "../contract/claim-backup.ts";
import { pathKey } from "../contract/path-key.ts";
import { findUnfinishedRestore } from "../contract/restoring.ts";
import {
  awaitsPerson,
  findBackupProblem,
  findBoardRepositoryProblem,
  findOlderBackupsProblem,
  findSearchProblem,
  findUnsavedBoardsProblem,
  listAwaitedBoards,
} from "./backup-troubles.ts";

export function backupsTelemetry<T extends ApiObject>(
  { informers, follow }: ExtensionContext,
  runs: RunReader<T>,
): TelemetryAdditions {
  const pods = informers.for(podResource).cache;
  const claims = informers.for(persistentVolumeClaimResource).cache;
  const users = joinDataUsers(runs, { pods, claims, owners: follow(runs.resource) });
  const schedules = follow(backupScheduleResource, function* ({ status }) {
    for (const claim of status.claims ?? []) yield claimTopic(claim);
    if ((status.hostPaths ?? []).length === 0) return;
    // Also updates all claims, because a manually created volume may be one of the saved paths.
    for (const { metadata } of claims.values()) yield claimTopic(metadata);
    for (const pod of pods.values()) if (writableHostPaths(pod).length > 0) yield podTopic(pod.metadata);
  });
  return {
    podFields(pod) {
      const hostPaths = writableHostPaths(pod).map((written) => ({
        path: written.path,
        backupTime: lastPathBackupTime(written, schedules.list()),
      }));
      return hostPaths.length === 0 ? {} : { hostPaths };
    },
    judgeData(claim) {
      if (awaitsPerson(claim)) return "undecided";
      const restore = findUnfinishedRestore(claim);
      return restore?.isPreparing === false && restore.failure === undefined ? "restoring" : undefined;
    },
    claimFields: (claim, volume) => ({
      ...(awaitsPerson(claim) && { isMissing: true }),
      backupTime: lastClaimBackupTime(claim, volume, pods.values(), schedules.list()),
    }),
    claimOverviewFields(claim, volume, view) {
      const [handMade, ...more] = findManualVolumePaths(volume, pods.values());
      return {
        ...(handMade !== undefined && more.length === 0 && { node: handMade.board }),
        ...backupAgeField(lastClaimBackupTime(claim, volume, pods.values(), schedules.list()), view),
      };
    },
    overviewFields: (view) => ({ paths: summarizeHostPaths(users.values(), schedules.list(), view) }),
    findInFleet(found, { nowMs, volumes, allClaims = [] }) {
      for (const claim of allClaims)
        found.add(`search.${claim.metadata.namespace}.${claim.metadata.name}`, findSearchProblem(claim));
      for (const schedule of schedules.values()) {
        const { trouble, recheckMs } = findBackupProblem(schedule, nowMs);
        const id = `backup.${schedule.metadata.name}`;
        const causedBy = listAwaitedBoards(schedule, volumes);
        // The run that makes up for the absence of a site may take long. The old failure is no news meanwhile.
        const isCatchingUp = causedBy.length > 0 && schedule.status.running !== undefined && !found.wasFoundBefore(id);
        if (trouble !== undefined && !isCatchingUp) found.add(id, { ...trouble, causedBy });
        found.scheduleRecheck(recheckMs);
        found.add(`older.${schedule.metadata.name}`, findOlderBackupsProblem(schedule));
        const unsaved = findUnsavedBoardsProblem(schedule, nowMs);
        found.add(`unsaved.${schedule.metadata.name}`, unsaved.trouble);
        found.scheduleRecheck(unsaved.recheckMs);
        found.add(`repositories.${schedule.metadata.name}`, findBoardRepositoryProblem(schedule));
      }
    },
  };
}

function summarizeHostPaths(
  pods: Iterable<Pod>,
  schedules: readonly BackupSchedule[],
  view: FleetView,
): PathOverview[] {
  const paths = new Map<string, PathOverview>();
  for (const pod of pods) {
    for (const written of writableHostPaths(pod)) {
      const { board: node, path } = written;
      const namespaces = new Set([...(paths.get(pathKey(written))?.namespaces ?? []), pod.metadata.namespace ?? ""]);
      const ages = { ...backupAgeField(lastPathBackupTime(written, schedules), view), ...offlineAge(node, view) };
      paths.set(pathKey(written), { namespaces: Array.from(namespaces).sort(), path, node, ...ages });
    }
  }
  return Array.from(paths.values()).sort(
    (one, other) => one.path.localeCompare(other.path) || one.node.localeCompare(other.node),
  );
}

function backupAgeField(time: string | undefined, view: FleetView): Pick<PathOverview, "backupAgeMs"> {
  return time === undefined ? {} : { backupAgeMs: ageOf(time, view) };
}
