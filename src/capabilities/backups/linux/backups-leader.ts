/** Gives the controllers of backups the boards' streams, the fleet's time and its state. */

import type { ApiObject } from "#api/meta/object-meta.ts";
import { writeSnapshot } from "#apiserver/operations/write-snapshot.ts";
import type { RunReader } from "#capabilities/volumes/contract/data-users.ts";
import type { ControllerExtension } from "#controllers/controller-extension.ts";
import type { Leader } from "#platform/board/leader.ts";
import { sendInChunks } from "#platform/host/large-files.ts";
import { bramble } from "#platform/host/release.ts";
import { certificateSha256 } from "#platform/pki/fingerprint.ts";
import type { SchedulerExtension } from "#scheduler/scheduler-plugin.ts";
import { toAuthorityId } from "../contract/backup-catalogue.ts";
import { backupScheduling } from "../contract/data-search.ts";
import { pathRestoreController } from "../leader/path-restore-controller.ts";
import type { BackupPorts, FindExposure } from "../leader/ports.ts";
import { claimRestoreController } from "../leader/restore-controller.ts";
import { backupScheduleController } from "../leader/schedule-controller.ts";
import { dataSearchController } from "../leader/search/reconcile.ts";

export function backupsLeader<T extends ApiObject>(
  leader: Leader,
  findExposure: FindExposure,
  runs: RunReader<T>,
): ControllerExtension & SchedulerExtension {
  const ports = backupPorts(leader);
  return {
    controllers: [
      backupScheduleController(leader, ports, findExposure, runs),
      claimRestoreController(leader, ports),
      pathRestoreController(leader, ports),
      dataSearchController(leader),
    ],
    scheduling: backupScheduling,
  };
}

export function backupPorts(leader: Leader): BackupPorts {
  const { board, replicated, keyring, boardStreams: boards, caPem, timeMs } = leader;
  const { node, fleet, ports, podCidr, serviceCidr } = board.identity;
  const options = {
    store: replicated,
    fleet,
    caPem,
    podCidr,
    ...(serviceCidr !== undefined && { serviceCidr }),
    apiPort: ports.api,
    version: bramble.version,
    clock: board.environment.clock,
  };
  return {
    boards,
    node,
    fleet,
    authority: toAuthorityId(certificateSha256(leader.foundingCaPem ?? caPem)),
    rekey: leader.foundingCaPem === undefined ? undefined : toAuthorityId(certificateSha256(caPem)),
    timeMs,
    takeState: async () => ({ parts: sendInChunks(await writeSnapshot(options)), keys: keyring.text }),
  };
}
