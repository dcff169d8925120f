/** The volumes of a board that `bramble boards remove` cuts off: its own claims are deleted, and the others move first. */

import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { objectPath } from "#api/resource-path.ts";
import { ownBoardLabel } from "#api/rules/volumes/per-board-claims.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { find, ignoreNotFound, list } from "#api/typed-requests.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { CliContext, FleetConnection } from "#cli/cli-actions.ts";
import { setSchedulable } from "#cli/objects/cordon-command.ts";
import { ObjectSession } from "#cli/objects/object-session.ts";
import { UsageError } from "#lib/errors.ts";
import { getCopyPlan } from "../contract/copy-plan.ts";
import { runDrain } from "./drain-board.ts";
import { ProgressPrinter } from "./progress-printer.ts";

/** Throws `UsageError` if a volume would be lost with a connected board. */
export async function moveClaimsBeforeRemoval(fleet: FleetConnection, board: string, io: CliContext): Promise<void> {
  const session = await ObjectSession.open(fleet, { ...io, out: io.err }, {});
  const query = { labelSelector: `${boardLabel}=${board}` };
  const volumes = await list(session, persistentVolumeResource, query).catch(ignoreStatus(httpStatus.forbidden));
  // Who may not list volumes may not remove a board either, and is told so next.
  if (volumes === undefined || volumes.length === 0) return;
  const node = await find(session, nodeResource, board);
  if (node === undefined || !isNodeReady(node)) {
    const own = (await listOwnClaims(session, board)).map(({ spec }) => spec.volumeName);
    return warnOfLostClaims(
      volumes.filter(({ metadata }) => !own.includes(metadata.name)),
      board,
      io,
    );
  }
  // The cordon is printed, because it stays if the command is interrupted, or if the voters refuse the removal.
  await setSchedulable(session, board, false);
  const printer = new ProgressPrinter(session.io);
  const choices = { scope: "Volumes", force: false, deleteEmptydirData: false } as const;
  const ended = await runDrain(session, board, choices, (now) => printer.showDrain({ ...now, left: [] }));
  const staying = ended.left.filter(({ type }) => type === "Volume").map(({ message }) => message);
  const obstacles = ended.phase === "Failed" ? [ended.message, ...staying] : staying;
  if (obstacles.length === 0) return;
  if (node.spec.unschedulable !== true) await setSchedulable(session, board, true);
  const remedy = "Move them with `bramble volume move`, or give them up with --leave-claims";
  throw new UsageError(`${board} is not removed, because claims are left on it (${obstacles.join("; ")}). ${remedy}`);
}

/** Call it once the board is cut off: it then never hears of the deletion, and its card keeps the data. */
export async function deleteOwnClaims(fleet: FleetConnection, board: string, io: CliContext): Promise<void> {
  const session = await ObjectSession.open(fleet, io, {});
  const claims = await listOwnClaims(session, board);
  if (claims.length === 0) return;
  for (const { metadata } of claims) {
    const path = objectPath(persistentVolumeClaimResource, metadata);
    await session
      .request({ method: "DELETE", path, body: { preconditions: { uid: metadata.uid } } })
      .catch(ignoreNotFound);
  }
  const names = claims.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`).join(", ");
  io.err(
    `The claims that belonged to ${board} are deleted: ${names}. Nothing is erased from its card, and their backups stay, if they have any.\n`,
  );
}

function listOwnClaims(session: ObjectSession, board: string): Promise<readonly PersistentVolumeClaim[]> {
  return list(session, persistentVolumeClaimResource, { labelSelector: `${ownBoardLabel}=${board}` });
}

function warnOfLostClaims(volumes: readonly PersistentVolume[], board: string, io: CliContext): void {
  for (const volume of volumes.filter(({ status }) => status.phase === "Bound")) {
    const { namespace, name } = volume.spec.claimRef ?? {};
    const remedy = getCopyPlan(volume)?.wasCopied
      ? `to continue with its copy: bramble volume promote ${name} -n ${namespace}`
      : "it has no copy: restore it from a backup";
    io.err(`Warning: the claim ${namespace}/${name} is on ${board}, which is not connected; ${remedy}\n`);
  }
}
