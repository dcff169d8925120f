/** `bramble volume trash restore` and `bramble volume adopt`: turn a directory on a board into a claim. */

import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { requireReady } from "#api/typed-requests.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { ApiClient } from "#client/api-client.ts";
import { UsageError } from "#lib/errors.ts";
import { createFromDirectory, prepareReplacement, requireNewVolumeName } from "../contract/claim-from-directory.ts";
import { explainRefusedHold } from "../contract/claim-holds.ts";
import type { VolumeFlags } from "../contract/claim-operations.ts";
import { describeSplitClaimGroup } from "../contract/claim-siblings.ts";
import { giveClaimsDirectories } from "../contract/give-directories.ts";
import { listDataOfVolume, warnOfFullTrash } from "../contract/trash-space.ts";
import { beginWithAnnotation } from "../contract/volume-names.ts";
import { requireUnusedStray } from "./directory-users.ts";
import type { OnBoard } from "./loose-directories.ts";

export interface ClaimFlags extends VolumeFlags {
  /** The namespace of the new claim; by default its former one. */
  readonly namespace?: string;
  /** The name of the new claim; by default its former one. */
  readonly as?: string;
  /** If true, the data goes into an existing claim of that name, whose present data moves to the trash. */
  readonly replace: boolean;
  /** Restores this directory alone, although it was kept together with others. */
  readonly only?: boolean;
}

export async function createClaimFromDirectory(
  session: ObjectSession,
  directory: OnBoard,
  flags: ClaimFlags,
): Promise<void> {
  const { id, board, origin } = directory;
  const name = flags.as ?? origin?.claim;
  if (name === undefined) throw new UsageError(`the claim of ${id} is unknown: give it a name with --as`);
  const namespace = flags.namespace ?? origin?.namespace ?? session.namespace ?? "default";
  await requireReady(session, board);
  const present = await new ApiClient(session.api).find(persistentVolumeClaimResource, { namespace, name });
  if (present?.metadata.deletionTimestamp !== undefined)
    throw new UsageError(`the claim ${name} is still being deleted: delete its pods, or choose another name with --as`);
  // True if an interrupted run of this command has already created the claim.
  const isOwn = present?.metadata.annotations?.[beginWithAnnotation] === id;
  if (present !== undefined && !isOwn && !flags.replace)
    throw new UsageError(
      `the namespace ${namespace} has a claim ${name}: choose another name with --as, or move its present data to the trash with --replace`,
    );
  const refusal = present && explainRefusedHold(present, { action: "UseDirectory", claims: [{ name }] });
  if (refusal !== undefined) throw new UsageError(refusal);
  if (isOwn) await requireNewVolumeName(session, present);
  // A replacement stops the pods of its own claim, which may be those that use the directory.
  const isSecondDirectory = present?.spec.volumeName === directory.name;
  if (!isSecondDirectory && !("keepMs" in directory)) await requireUnusedStray(session, directory);
  const isReplacement = present?.spec.volumeName !== undefined && !isOwn;
  if (isReplacement) {
    const { volume, ...choice } = await prepareReplacement(session, present, directory);
    await warnOfFullTrash(session, listDataOfVolume(volume));
    await giveClaimsDirectories(session, [choice], flags);
  }
  const claim = isReplacement ? present : await createFromDirectory(session, { namespace, name }, present, directory);
  const apart = await describeSplitClaimGroup(session, claim, board);
  const data = directory.isCopy ? "the data of the copy, which may lack the last changes" : "its data";
  session.io.out(`The claim ${name} in the namespace ${namespace} has ${data}, on ${board}.\n`);
  if (apart !== undefined) session.io.err(apart);
}
