/** Looks for data that a restore from a backup would pass over. */
import { ApiError } from "#api/api-error.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import { find, list, type RequestSession } from "#api/typed-requests.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { ClaimName } from "#capabilities/volumes/contract/claim-groups.ts";
import { hadDirectory } from "#capabilities/volumes/contract/volume-creation.ts";
import { type Backup, findSavedClaim } from "../backup-catalogue.ts";
import { describeNewerData } from "../newer-data.ts";

/** Names newer data of the claim, with the command that uses it. `backup` is undefined if none has the claim. */
export async function findNewerData(
  session: RequestSession,
  claim: ClaimName,
  backup: Backup | undefined,
): Promise<string | undefined> {
  const { namespace, name } = claim;
  const present = await find(session, persistentVolumeClaimResource, name, namespace);
  // Only its board has data of an own claim, and a restore may ask this for hundreds of boards.
  const own = present && ownBoardOf(present);
  const nodes = await list(
    session,
    nodeResource,
    own === undefined ? {} : { fieldSelector: `metadata.name=${own}` },
  ).catch(ignoreForbidden);
  const onBoard = own === undefined ? {} : { labelSelector: `${boardLabel}=${own}` };
  const volumes = (await list(session, persistentVolumeResource, onBoard).catch(ignoreForbidden)).filter(hadDirectory);
  const saved = backup && findSavedClaim(backup, `${namespace}/${name}`);
  return describeNewerData({ claim, volumeName: present?.spec.volumeName, volumes, nodes }, saved);
}

/** A user who may not see the boards' data cannot choose it either. */
function ignoreForbidden(thrown: unknown): [] {
  if (thrown instanceof ApiError && thrown.reason === "Forbidden") return [];
  throw thrown;
}
