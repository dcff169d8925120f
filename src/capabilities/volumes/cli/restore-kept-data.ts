/** Returns all claims that were kept before one update together, so that their pods never start with a mixture. */
import type { PersistentVolume } from "../../../api/kinds/persistent-volume.ts";
import {
  type PersistentVolumeClaim,
  persistentVolumeClaimResource,
} from "../../../api/kinds/persistent-volume-claim.ts";
import { find, requireReady } from "../../../api/typed-requests.ts";
import type { ObjectSession } from "../../../cli/objects/object-session.ts";
import { UsageError } from "../../../lib/errors.ts";
import { removeOldDirectory, type TransferArchive } from "../contract/archive-transfer.ts";
import { readVolumeAndBoard } from "../contract/claim-operations.ts";
import { requireReadablePlan } from "../contract/copy-plan.ts";
import { listDataOfVolume, warnOfFullTrash } from "../contract/trash-space.ts";
import type { Trashed } from "../contract/volume-report.ts";
import { withPodsOfClaimsStopped } from "../contract/without-pods.ts";
import { assignVolumeWithData } from "./begin-volume.ts";
import type { ClaimFlags } from "./claim-directory.ts";
import { type OnBoard, readTrash } from "./loose-directories.ts";

interface Restore {
  readonly entry: OnBoard<Trashed>;
  readonly claim: PersistentVolumeClaim;
  readonly volume: PersistentVolume;
  /** The board that has the volume now. */
  readonly from: string;
}

/** Returns false, and changes nothing, unless the command replaces the data of several such claims. */
export async function restoreKeptTogether(
  session: ObjectSession,
  chosen: OnBoard<Trashed>,
  flags: ClaimFlags,
  transfer: TransferArchive,
): Promise<boolean> {
  const namespace = chosen.origin?.namespace;
  const isInPlace = flags.replace && flags.as === undefined && (flags.namespace ?? namespace) === namespace;
  const restores = isInPlace && chosen.update !== undefined ? await listRestores(session, chosen) : [];
  if (isInPlace) requireAllKept(chosen, restores);
  if (restores.length < 2 || !restores.some(({ entry }) => entry.id === chosen.id)) return false;
  for (const { entry, volume } of restores) {
    requireReadablePlan(volume);
    await requireReady(session, entry.board);
  }
  await warnOfFullTrash(
    session,
    restores.flatMap(({ volume }) => listDataOfVolume(volume)),
  );
  const claims = restores.map(({ claim }) => claim);
  // The pods of several services may be on several boards.
  const isOneBoard = restores.every(({ entry }) => entry.board === chosen.board);
  const reason = { why: "returning to the data from before an update", ...(isOneBoard && { board: chosen.board }) };
  await withPodsOfClaimsStopped(session, claims, reason, flags, async (signal) => {
    const orders = restores.map(({ entry, volume }) => assignVolumeWithData(session, volume, entry, signal));
    // No pod may start while a board still works on another claim.
    await Promise.allSettled(orders);
    await Promise.all(orders);
  });
  for (const { entry, claim, volume, from } of restores) {
    if (from !== entry.board) await removeOldDirectory(session, volume.metadata.name, from, transfer);
    session.io.out(`The claim ${claim.metadata.name} in the namespace ${namespace} has its data, on ${entry.board}.\n`);
  }
  return true;
}

/** Throws `UsageError` if the trash lacks a part of the application's data. */
function requireAllKept({ id, keptClaims = [] }: Trashed, restores: readonly Restore[]): void {
  const lacking = keptClaims.filter((name) => !restores.some(({ claim }) => claim.metadata.name === name));
  if (lacking.length === 0) return;
  throw new UsageError(
    `${keptClaims.join(", ")} were kept together, but ${lacking.join(", ")} cannot return: no board's trash has that data, or the claim has another volume. The rest would not fit it. Restore a backup, or get this part as a new claim: \`bramble volume trash restore ${id} --as NAME\``,
  );
}

/** Lists the entries of the same update whose claims still have the volumes from which they were kept. */
async function listRestores(session: ObjectSession, chosen: OnBoard<Trashed>): Promise<readonly Restore[]> {
  const restores: Restore[] = [];
  for (const entry of await readTrash(session)) {
    const { update, origin, name } = entry;
    if (update !== chosen.update || origin === undefined || origin.namespace !== chosen.origin?.namespace) continue;
    const claim = await find(session, persistentVolumeClaimResource, origin.claim, origin.namespace);
    if (claim?.spec.volumeName !== name) continue;
    const { volume, board: from } = await readVolumeAndBoard(session, claim);
    restores.push({ entry, claim, volume, from });
  }
  return restores;
}
