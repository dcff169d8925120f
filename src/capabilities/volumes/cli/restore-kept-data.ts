/** Returns all claims that were kept before one update together, so that their pods never start with a mixture. */

import { nodeResource } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { find, list, requireReady } from "#api/typed-requests.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { UsageError } from "#lib/errors.ts";
import { explainRefusedHold } from "../contract/claim-holds.ts";
import { readVolumeAndBoard } from "../contract/claim-operations.ts";
import { findTiedClaims } from "../contract/claim-siblings.ts";
import { requireReadablePlan } from "../contract/copy-plan.ts";
import { giveClaimsDirectories } from "../contract/give-directories.ts";
import { listDataOfVolume, warnOfFullTrash } from "../contract/trash-space.ts";
import type { Trashed } from "../contract/volume-report.ts";
import { volumeReportOf } from "../contract/volume-report.ts";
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
): Promise<boolean> {
  const namespace = chosen.origin?.namespace;
  const isInPlace = flags.replace && flags.as === undefined && (flags.namespace ?? namespace) === namespace;
  const restores = isInPlace && !flags.only && chosen.update !== undefined ? await listRestores(session, chosen) : [];
  const isKeptHere = restores.some(({ entry }) => entry.id === chosen.id);
  if (!isKeptHere && (!isInPlace || flags.only || chosen.keptClaims === undefined)) return false;
  for (const { claim } of restores) {
    const refusal = explainRefusedHold(claim, {
      action: "UseDirectory",
      claims: restores.map((one) => one.claim.metadata),
    });
    if (refusal !== undefined) throw new UsageError(refusal);
  }
  await requireWholeSet(session, chosen, restores);
  if (!isKeptHere || restores.length < 2) return false;
  for (const { entry, volume } of restores) {
    requireReadablePlan(volume);
    await requireReady(session, entry.board);
  }
  await warnOfFullTrash(
    session,
    restores.flatMap(({ volume }) => listDataOfVolume(volume)),
  );
  const choices = restores.map(({ claim, from, entry: { board, id } }) => ({ claim, from, board, id }));
  await giveClaimsDirectories(session, choices, flags);
  for (const { entry, claim } of restores) {
    session.io.out(`The claim ${claim.metadata.name} in the namespace ${namespace} has its data, on ${entry.board}.\n`);
  }
  return true;
}

/** The boards name the volumes that they have kept for an update, and an update keeps all claims of a pod. */
async function requireWholeSet(session: ObjectSession, chosen: OnBoard<Trashed>, restores: readonly Restore[]) {
  const namespace = chosen.origin?.namespace;
  const keptVolumes = (await list(session, nodeResource))
    .flatMap((node) => volumeReportOf(node)?.kept ?? [])
    .filter(({ update }) => update === chosen.update)
    .map(({ volume }) => volume);
  const expected = (await list(session, persistentVolumeClaimResource, {}, namespace)).filter(({ spec }) =>
    keptVolumes.includes(spec.volumeName ?? ""),
  );
  for (const { claim } of restores)
    expected.push(...(await findTiedClaims(session, claim)).siblings.map((one) => one.claim));
  const names = new Set([...(chosen.keptClaims ?? []), ...expected.map(({ metadata }) => metadata.name)]);
  for (const { claim } of restores) names.delete(claim.metadata.name);
  if (names.size === 0) return;
  const missing = [...names].sort().join(", ");
  throw new UsageError(
    `this data was kept with other claims, but ${missing} cannot return: no board's trash has that data, or the claim has another volume. The rest would not fit it. Restore a backup, accept the mixture with --only, or get this part as a new claim: \`bramble volume trash restore ${chosen.id} --as NAME\``,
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
