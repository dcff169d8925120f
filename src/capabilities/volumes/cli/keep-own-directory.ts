/** `bramble volume adopt` for a volume's own directory: goes on with data that is behind. */

import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { find, list, requireReady } from "#api/typed-requests.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { UsageError } from "#lib/errors.ts";
import { giveClaimsDirectories } from "../contract/give-directories.ts";
import { volumeReportOf } from "../contract/volume-report.ts";

/** Stops no pod, because no file changes. Returns false if `id` does not name the directory of a volume. */
export async function keepOwnDirectory(session: ObjectSession, id: string): Promise<boolean> {
  const { io } = session;
  const volumes = await list(session, persistentVolumeResource);
  for (const node of await list(session, nodeResource)) {
    const board = node.metadata.name;
    const name = volumeReportOf(node)?.positions.find((entry) => entry.id === id)?.volume;
    const volume = volumes.find(({ metadata }) => metadata.name === name && metadata.labels?.[boardLabel] === board);
    if (volume === undefined) continue;
    await requireReady(session, board);
    const { name: claimName = "", namespace } = volume.spec.claimRef ?? {};
    const claim = await find(session, persistentVolumeClaimResource, claimName, namespace);
    if (claim === undefined || volumeOfClaim(claim, () => volume) === undefined)
      throw new UsageError(`the volume ${name} has no claim: bind one to it, then run this again`);
    await giveClaimsDirectories(session, [{ claim, from: board, board, id }], { force: false, keepsPods: true });
    io.out(
      `The claim ${claimName} goes on with the data on ${board}, and its pods start. A copy with other changes goes to its board's trash.\n`,
    );
    return true;
  }
  return false;
}
