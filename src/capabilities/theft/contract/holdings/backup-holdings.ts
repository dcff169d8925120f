/** The credentials of repositories that a stolen board was given for its backups. */

import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { ownBoardOf, perBoardVolumeOf } from "#api/rules/volumes/per-board-claims.ts";
import {
  type BackupSchedule,
  backupScheduleResource,
  formatRepositoryLocation,
} from "#capabilities/backups/contract/backup-schedule.ts";
import { isTemporaryClaim } from "#capabilities/backups/contract/claim-backup.ts";
import { destinationNamespace } from "#capabilities/monitoring/contract/destination-settings.ts";
import { dataHolding, type Holding, type HoldingFinder, type StolenBoard } from "../holding.ts";

export const backupHoldings: HoldingFinder = {
  subject: "backup passwords",
  async find(board) {
    const schedules = await board.list(backupScheduleResource);
    if (schedules.length === 0) return [];
    const claims = await board.list(persistentVolumeClaimResource);
    const idsOf = (some: readonly PersistentVolumeClaim[]) =>
      some.map(({ metadata }) => dataHolding("claim", metadata.namespace ?? "", metadata.name).id);
    const own = claims.filter((claim) => ownBoardOf(claim) === board.name);
    // A board saves its own claims with its own password, and no backup has temporary ones. The claims of an image's
    // VOLUMEs may be older than the board's repository, and so may have been saved with the main password.
    const named = own.filter((claim) => perBoardVolumeOf(claim) !== undefined);
    const harmless = new Set(idsOf([...named, ...claims.filter(isTemporaryClaim)]));
    const rest = { ...board, holdings: board.holdings.filter(({ id }) => !harmless.has(id)) };
    return schedules.flatMap((each) => {
      if (mayHaveRunJobs(each, rest)) return listExposedAccess(each, board.name);
      return own.length > 0 && !each.spec.repository.startsWith("/") ? [loginHolding(each, board.name)] : [];
    });
  },
};

/** Whether the board may have run a job on the main repository. True if unsure: earlier jobs are not recorded. */
function mayHaveRunJobs({ spec, status }: BackupSchedule, { name, node, holdings }: StolenBoard): boolean {
  if (node === undefined || spec.board === name || status.board === name) return true;
  if (status.hostPaths?.some(({ board }) => board === name)) return true;
  const ownSecret = `secret/${destinationNamespace}/${spec.secretName}`;
  return holdings.some(({ id }) => id === ownSecret || /^(claim|copy)\//.test(id));
}

function loginHolding({ metadata: { name }, spec }: BackupSchedule, board: string): Holding {
  const keys = ["ssh-privatekey", "secret-access-key"];
  return {
    id: `backup-login/${name}`,
    what: "the key to a server of backups",
    advice: `Replace it at the server, then in the Secret ${spec.secretName}.`,
    secret: {
      namespace: destinationNamespace,
      name: spec.secretName,
      keys: [...keys, ...keys.map((key) => `${key}.${board}`)],
    },
  };
}

function listExposedAccess(schedule: BackupSchedule, board: string): readonly Holding[] {
  const {
    metadata: { name },
    spec,
  } = schedule;
  const secret = { namespace: destinationNamespace, name: spec.secretName };
  const password: Holding = {
    id: `backup-password/${name}`,
    what: "the password of a repository of backups",
    advice:
      "Give the schedule a new spec.repository, and a new password in its Secret. Until then, its backups do not get the fleet's present state.",
    secret: { ...secret, keys: ["password"] },
    repository: { schedule: name, place: formatRepositoryLocation(spec) },
  };
  const contents: Holding = {
    id: `backups/${name}`,
    what: "access to backups, which have all Secrets and the CA's key",
    advice: "If the thief can have read the repository, run `bramble rekey`, then replace all Secrets.",
  };
  if (!spec.repository.startsWith("/")) return [password, loginHolding(schedule, board), contents];
  return spec.board === board ? [password, contents] : [password];
}
