/**
 * `bramble backup restore fleet`: finds the backup, and restores its fleet on this board, in place of one that was
 * founded here. The identity is written last, so an interrupted command can be repeated.
 */

import { join } from "node:path";
import { defaultPorts } from "#api/services/kept-ports.ts";
import type { BoardPorts } from "#cli/cli-actions.ts";
import { UsageError } from "#lib/errors.ts";
import { isWithin } from "#lib/is-within.ts";
import { resetKeepingData } from "#lib/reset-advice.ts";
import type { BoardIdentity } from "#platform/host/board-identity.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import type { BoardFleets, PresentFleet, RestoringBoard } from "#platform/host/state-source.ts";
import type { BackupRestoreOptions, FleetRestoreDialogue, FleetRestoreOutcome } from "../cli/backup-actions.ts";
import {
  type Backup,
  chooseBackup,
  describeUnreadableSnapshots,
  parseBackups,
  toAuthorityId,
} from "../contract/backup-catalogue.ts";
import { BackupError } from "../contract/backup-jobs.ts";
import { chooseFleetBackup, isEstablished } from "../contract/restore/choose-fleet-backup.ts";
import { openRepository } from "./open-repository.ts";
import { fetchState } from "./restic/fleet-state.ts";
import { isOnSystemDisk } from "./restic/repository-disk.ts";
import { listSnapshots } from "./restic/repository-work.ts";
import type { Restic } from "./restic/restic.ts";
import { restoreFolders } from "./restore-folders.ts";
import { restoreState } from "./restore-state.ts";

/** Throws `UsageError` or `BackupError`. The board's present fleet is changed only after the backup has passed a trial. */
export async function restoreFleetFromBackup(
  board: RestoringBoard,
  given: BackupRestoreOptions,
  { progress, confirm }: FleetRestoreDialogue,
  signal: AbortSignal,
): Promise<FleetRestoreOutcome> {
  const { dataDir, repository, usesService } = given;
  using _lock = await board.lock(dataDir);
  const fleets = await board.readFleets(dataDir);
  const { present } = fleets;
  if (present?.isAlone === false) await new FleetDirectory(dataDir).requireEmptyForRestore();
  if (present !== undefined && isWithin(repository, dataDir))
    throw new UsageError(`the repository is inside ${dataDir}, whose content is put aside: move the repository first`);
  await using restic = await openRepository(given, signal);
  const backups = await listBackups(restic, given);
  const backup = findBackup(backups, fleets, given.backup);
  if (backup === undefined) {
    if (usesService) await board.startService(progress);
    return { type: "repeated", fleet: present?.identity.fleet ?? "" };
  }
  // Without a present fleet, an earlier attempt has put it aside, and was interrupted.
  const standIn = present?.identity ?? fleets.replaced.at(-1)?.identity;
  const source = {
    backup,
    backups,
    path: (await fetchState(restic, backup.id)).path,
    credentials: restic.repository.credentials,
    allowSystemDisk: repository.startsWith("/") && (await isOnSystemDisk(repository, dataDir)),
    replacesFleet: standIn !== undefined,
  };
  let options = standIn === undefined ? given : withSettingsOf(standIn, given);
  const trial = await restoreState(
    board.restoreFleet,
    { ...options, dataDir: join(restic.scratch, "trial") },
    source,
    () => {},
  );
  const isRenamed = standIn !== undefined && given.name === undefined && trial.heirOf !== undefined;
  // Selectors, devices and values name the lost board, so its name brings all of them back.
  if (isRenamed) options = { ...options, name: trial.heirOf };
  if (present !== undefined) {
    const { fleet, node } = present.identity;
    await confirm({ fleet, node, backup, newName: options.name ?? node, folders: trial.folders });
    signal.throwIfAborted();
    await board.setFleetAside(dataDir, usesService, progress);
  }
  const mayReplace = standIn !== undefined;
  const folders = await restoreFolders(restic, trial.folders, { dataDir, mayReplace, progress, signal });
  const restored = await restoreState(board.restoreFleet, options, source, progress);
  const isStarted = standIn !== undefined && usesService;
  const aside = standIn && (await board.readFleets(dataDir)).replaced.at(-1)?.path;
  if (isStarted) await board.startService(progress);
  return { type: "restored", ...restored, folders, aside, isStarted };
}

async function listBackups(restic: Restic, { repository, backup }: BackupRestoreOptions): Promise<Backup[]> {
  const list = await listSnapshots(restic).catch((cause: unknown) => {
    if (!(cause instanceof BackupError && cause.reason === "RepositoryMissing" && repository.startsWith("/")))
      throw cause;
    throw new UsageError(
      `there is no repository at ${repository}, and nothing was changed. A new card does not know the backup disk: find it with \`lsblk -f\`, mount it where it was, as with \`mkdir -p /mnt/usb && mount /dev/sda1 /mnt/usb\`, and run this again. Add it to /etc/fstab too`,
      { cause },
    );
  });
  const unreadable = describeUnreadableSnapshots(list);
  if (unreadable !== undefined && backup === undefined)
    throw new UsageError(`the newest backup is not known, because ${unreadable}; or choose a backup with --backup`);
  return parseBackups(list.snapshots);
}

/** Returns undefined if this board has restored that very backup already. */
function findBackup(backups: readonly Backup[], fleets: BoardFleets, id: string | undefined): Backup | undefined {
  const { present, replaced } = fleets;
  const authorityOf = ({ caSha256 = "" }: Pick<PresentFleet, "caSha256">) =>
    backups.find(({ rekey }) => rekey === toAuthorityId(caSha256))?.authority ?? toAuthorityId(caSha256);
  const named = id === undefined ? undefined : chooseBackup(backups, id);
  const standIns = replaced.map(authorityOf);
  if (present === undefined) return named ?? chooseFleetBackup(backups, standIns);
  const own = authorityOf(present);
  if (named !== undefined && named.authority !== own) return named;
  const hasBackups = backups.some(({ authority }) => authority === own);
  const { bootstrap, restoredBackup } = present.identity;
  if (hasBackups && restoredBackup !== undefined && (named === undefined || named.id === restoredBackup))
    return undefined;
  const hasOthers = backups.some(({ authority }) => ![own, ...standIns].includes(authority));
  if (named === undefined && (!hasBackups || (bootstrap && hasOthers && !isEstablished(backups, own))))
    return chooseFleetBackup(backups, [own, ...standIns]);
  throw new UsageError(
    `this board runs the fleet ${present.identity.fleet}, which has made these backups, so nothing was changed. To get data back, use \`bramble backup restore app/NAME\`. To take the whole fleet back, stop bramble and run \`${resetKeepingData}\` first${hasOthers ? ". To restore another fleet in its place, name a backup of that with --backup" : ""}`,
  );
}

/** The board keeps the name, address and ports that it was installed with, unless the command names others. */
function withSettingsOf({ node, address, ports }: BoardIdentity, given: BackupRestoreOptions): BackupRestoreOptions {
  const portFor = (use: keyof BoardPorts) => (given.ports[use] === defaultPorts[use] ? ports : given.ports)[use];
  return {
    ...given,
    name: given.name ?? node,
    address: given.address ?? address,
    ports: {
      api: portFor("api"),
      mqtt: portFor("mqtt"),
      wireguard: portFor("wireguard"),
      telemetry: portFor("telemetry"),
    },
  };
}
