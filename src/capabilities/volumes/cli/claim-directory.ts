/** `bramble volume trash restore` and `bramble volume adopt`: turn a directory on a board into a claim. */

import { randomUUID } from "node:crypto";
import { namespaceResource } from "../../../api/kinds/namespace.ts";
import { nodeResource } from "../../../api/kinds/node.ts";
import { persistentVolumeResource } from "../../../api/kinds/persistent-volume.ts";
import {
  type PersistentVolumeClaim,
  persistentVolumeClaimResource,
} from "../../../api/kinds/persistent-volume-claim.ts";
import { collectionPath } from "../../../api/resource-path.ts";
import { nodeAffinityForBoard } from "../../../api/rules/volumes/volume-board.ts";
import { annotate, find, read, requireReady } from "../../../api/typed-requests.ts";
import { boardLabel, localProvisioner, localVolumeFinalizer } from "../../../api/volume-names.ts";
import type { ObjectSession } from "../../../cli/objects/object-session.ts";
import { defaultDataDir } from "../../../cli/shared-options.ts";
import { ApiClient } from "../../../client/api-client.ts";
import { UsageError } from "../../../lib/errors.ts";
import { sameJson } from "../../../lib/same-json.ts";
import type { TransferArchive } from "../contract/archive-transfer.ts";
import type { VolumeFlags } from "../contract/claim-operations.ts";
import { readVolumeAndBoard } from "../contract/claim-operations.ts";
import { describeSplitClaimGroup } from "../contract/claim-siblings.ts";
import { requireReadablePlan } from "../contract/copy-plan.ts";
import { provisionedName } from "../contract/directory-names.ts";
import { explainRefusedHold, releaseHold } from "../contract/operations/claim-holds.ts";
import { readHold } from "../contract/operations/released-holds.ts";
import { listDataOfVolume, warnOfFullTrash } from "../contract/trash-space.ts";
import { isTooOldForTrash } from "../contract/trash-time.ts";
import { beginWithAnnotation, createdAnnotation, provisionedByAnnotation } from "../contract/volume-names.ts";
import type { VolumeOrigin } from "../contract/volume-origin.ts";
import { annotateVolume } from "../contract/volume-requests.ts";
import { giveClaimsDirectories, waitForVolumeData } from "./begin-volume.ts";
import { requireUnusedStray } from "./directory-users.ts";
import { type OnBoard, readStrays, readTrash } from "./loose-directories.ts";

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
  transfer: TransferArchive,
): Promise<void> {
  const { id, board, origin } = directory;
  const name = flags.as ?? origin?.claim;
  if (name === undefined) throw new UsageError(`the claim of ${id} is unknown: give it a name with --as`);
  const namespace = flags.namespace ?? origin?.namespace ?? session.namespace ?? "default";
  await requireReady(session, board);
  // Checks the release, because a downgraded board's Node still has the trash report of the later release.
  if (isTooOldForTrash(await read(session, nodeResource, board)))
    throw new UsageError(
      `${board} was downgraded to a release that cannot give this directory a claim: run \`bramble upgrade\` first`,
    );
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
  if (isReplacement) await replaceVolumeData(session, present, directory, flags, transfer);
  // Ctrl-C must not come between the claim and its volume.
  const apart = await session.io.interruptible(async (signal) => {
    const claim = present ?? (await createClaim(session, namespace, name, directory));
    if (!isReplacement) await createVolumeFromDirectory(session, claim, directory, signal);
    return describeSplitClaimGroup(session, claim, board);
  });
  const data = directory.isCopy ? "the data of the copy, which may lack the last changes" : "its data";
  session.io.out(`The claim ${name} in the namespace ${namespace} has ${data}, on ${board}.\n`);
  if (apart !== undefined) session.io.err(apart);
}

/**
 * The claim's users can imitate an interrupted run. The volume's name becomes its directory's, and a directory of that
 * name would go to the trash as theirs.
 */
async function requireNewVolumeName(session: ObjectSession, { metadata, spec }: PersistentVolumeClaim): Promise<void> {
  const { volumeName } = spec;
  if (volumeName === undefined) return;
  // A volume that exists is not created, and must have this directory's order already.
  if ((await find(session, persistentVolumeResource, volumeName)) !== undefined) return;
  const directories = [...(await readStrays(session)), ...(await readTrash(session))];
  if (provisionedName.test(volumeName) && !directories.some(({ name }) => name === volumeName)) return;
  throw new UsageError(
    `the claim ${metadata.name} asks for the volume ${volumeName}, whose directory may have other data: delete the claim, or choose another name with --as`,
  );
}

async function replaceVolumeData(
  session: ObjectSession,
  claim: PersistentVolumeClaim,
  { id, board, disk }: OnBoard,
  flags: VolumeFlags,
  transfer: TransferArchive,
): Promise<void> {
  const { volume, board: from } = await readVolumeAndBoard(session, claim);
  requireReadablePlan(volume);
  const { name } = volume.metadata;
  // Earlier releases wrote the whole path for a volume on the board's own disk.
  const paths = [localVolumePath(name, disk), localVolumePath(name, disk ?? `${defaultDataDir}/volumes`)];
  if (!paths.includes(volume.spec.local?.path ?? ""))
    throw new UsageError(
      `the volume of ${claim.metadata.name} must be on a different disk from the one that has this directory: delete the claim first, or use --as`,
    );
  await warnOfFullTrash(session, listDataOfVolume(volume));
  await giveClaimsDirectories(session, [{ claim, from, board, id }], flags, transfer);
}

/** Creates a claim with `volumeName` already set, so that a waiting pod does not get a new, empty volume. */
async function createClaim(
  session: ObjectSession,
  namespace: string,
  name: string,
  { id, origin }: OnBoard,
): Promise<PersistentVolumeClaim> {
  if ((await new ApiClient(session.api).find(namespaceResource, { name: namespace })) === undefined) {
    const body = { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } };
    await session.request({ method: "POST", path: collectionPath(namespaceResource, undefined), body });
    session.io.err(`namespace/${namespace} created\n`);
  }
  // Restores labels and annotations only under the old name, as Helm or a manifest does not own a renamed claim.
  const { labels, annotations, dataSource, dataSourceRef } =
    origin?.namespace === namespace && origin.claim === name ? origin : unknownOrigin;
  const body = {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name, namespace, labels, annotations: { ...annotations, [beginWithAnnotation]: id } },
    spec: {
      accessModes: origin?.accessModes ?? ["ReadWriteOnce"],
      storageClassName: origin?.storageClass,
      resources: { requests: { storage: origin?.storage ?? "1Gi" } },
      volumeName: newVolumeName(),
      // Keeping the data source is safe: a claim with `volumeName` is not cloned again.
      dataSource,
      dataSourceRef,
    },
  };
  const path = collectionPath(persistentVolumeClaimResource, namespace);
  return persistentVolumeClaimResource.schema.parse(await session.request({ method: "POST", path, body }));
}

const unknownOrigin: Partial<VolumeOrigin> = {};

/** Creates the claim's volume. It is marked as created, so it never begins empty if the board fails to fill it. */
async function createVolumeFromDirectory(
  session: ObjectSession,
  claim: PersistentVolumeClaim,
  { id, board, disk, origin }: OnBoard,
  signal: AbortSignal,
): Promise<void> {
  const { name, namespace, uid } = claim.metadata;
  const { volumeName = `pvc-${uid}`, accessModes, storageClassName, resources } = claim.spec;
  const body = {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: {
      name: volumeName,
      labels: { [boardLabel]: board },
      annotations: {
        [provisionedByAnnotation]: localProvisioner,
        [createdAnnotation]: "true",
        [beginWithAnnotation]: id,
      },
      finalizers: [localVolumeFinalizer],
    },
    spec: {
      accessModes,
      storageClassName,
      capacity: { storage: resources.requests?.["storage"] },
      claimRef: { apiVersion: "v1", kind: "PersistentVolumeClaim", name, namespace, uid },
      persistentVolumeReclaimPolicy: origin?.reclaimPolicy === "Retain" ? "Retain" : "Delete",
      mountOptions: origin?.mountOptions,
      local: { path: localVolumePath(volumeName, disk) },
      nodeAffinity: nodeAffinityForBoard(board),
    },
  };
  const known = await new ApiClient(session.api).find(persistentVolumeResource, { name: volumeName });
  if (known === undefined)
    await session.request({ method: "POST", path: collectionPath(persistentVolumeResource, undefined), body });
  else if (known.metadata.annotations?.[beginWithAnnotation] !== id)
    throw new UsageError(`${name} got a volume in the meantime: run this again with --replace`);
  // A claim without a volume may wait for a backup, which would replace the chosen data.
  const seen = readHold(claim);
  if (seen !== undefined) await releaseHold(session, claim, (now) => sameJson(readHold(now), seen));
  await waitForVolumeData(session, volumeName, { board, id }, signal).finally(() => {
    const watch = `bramble describe pvc ${name} -n ${namespace}`;
    if (signal.aborted)
      session.io.err(
        `${board} goes on, and gives ${name} its data: watch it with \`${watch}\`, or delete that claim\n`,
      );
  });
  // Remove the request here, as a 0.6.0 leader leaves it. It would block pods after the next move or restore.
  await annotateVolume(session, { metadata: { name: volumeName } }, { [beginWithAnnotation]: null });
  await annotate(session, claim, { [beginWithAnnotation]: null });
}

function newVolumeName(): string {
  return `pvc-${randomUUID()}`;
}

function localVolumePath(volume: string, disk: string | undefined): string {
  return disk === undefined ? volume : `${disk}/${volume}`;
}
