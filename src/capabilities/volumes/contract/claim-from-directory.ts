/** The steps that give a claim a trashed or stray directory, for commands and for the dashboard. */

import { namespaceResource } from "#api/kinds/namespace.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { collectionPath } from "#api/resource-path.ts";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import { annotate, askEveryMs, find, list, type RequestSession } from "#api/typed-requests.ts";
import { boardLabel, localProvisioner, localVolumeFinalizer } from "#api/volume-names.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import type { Random } from "#lib/random.ts";
import { sameJson } from "#lib/same-json.ts";
import type { ClaimName } from "./claim-groups.ts";
import { type HoldReason, holdEntries, isReturning, readHold, releaseHold } from "./claim-holds.ts";
import { readVolumeAndBoard } from "./claim-operations.ts";
import { requireReadablePlan } from "./copy-plan.ts";
import { ownDiskPath, provisionedName } from "./directory-names.ts";
import { type DirectoryChoice, waitForVolumeData } from "./give-directories.ts";
import { beginWithAnnotation, createdAnnotation, provisionedByAnnotation } from "./volume-names.ts";
import type { VolumeOrigin } from "./volume-origin.ts";
import { type LooseDirectory, volumeReportOf } from "./volume-report.ts";

export type PlacedDirectory = LooseDirectory & { readonly board: string };

/** Checks that the claim's volume can take the directory in place of its data. Changes nothing. */
export async function prepareReplacement(
  session: RequestSession,
  claim: PersistentVolumeClaim,
  { id, board, disk }: PlacedDirectory,
): Promise<DirectoryChoice & { readonly volume: PersistentVolume }> {
  const { volume, board: from } = await readVolumeAndBoard(session, claim);
  requireReadablePlan(volume);
  const { name } = volume.metadata;
  const paths = [localVolumePath(name, disk), localVolumePath(name, disk ?? ownDiskPath)];
  if (paths.includes(volume.spec.local?.path ?? "")) return { claim, volume, from, board, id };
  throw new UsageError(
    `the volume of ${claim.metadata.name} must be on a different disk from the one that has this directory: delete the claim first, or use --as`,
  );
}

/**
 * The claim's users can imitate an interrupted run. The volume's name becomes its directory's, and a directory of that
 * name would go to the trash as theirs.
 */
export async function requireNewVolumeName(
  session: RequestSession,
  { metadata, spec }: PersistentVolumeClaim,
): Promise<void> {
  const { volumeName } = spec;
  if (volumeName === undefined) return;
  // A volume that exists is not created, and must have this directory's order already.
  if ((await find(session, persistentVolumeResource, volumeName)) !== undefined) return;
  const directories = (await list(session, nodeResource)).flatMap((node) => {
    const { strays = [], trash = [] } = volumeReportOf(node) ?? {};
    return [...strays, ...trash];
  });
  if (provisionedName.test(volumeName) && !directories.some(({ name }) => name === volumeName)) return;
  throw new UsageError(
    `the claim ${metadata.name} asks for the volume ${volumeName}, whose directory may have other data: delete the claim, or choose another name with --as`,
  );
}

/** Gives the directory to a claim that is missing, or `present` without a volume. Ctrl-C does not come between the two. */
export function createFromDirectory(
  session: RequestSession,
  { namespace, name }: ClaimName,
  present: PersistentVolumeClaim | undefined,
  directory: PlacedDirectory,
): Promise<PersistentVolumeClaim> {
  return session.io.interruptible(async (signal) => {
    const claim = present ?? (await createClaim(session, namespace, name, directory));
    await createVolumeFromDirectory(session, claim, directory, signal);
    return claim;
  });
}

/** Creates a claim with `volumeName` already set, so that a waiting pod does not get a new, empty volume. */
export async function createClaim(
  session: RequestSession,
  namespace: string,
  name: string,
  { id, origin }: PlacedDirectory,
  hold?: HoldReason,
): Promise<PersistentVolumeClaim> {
  if ((await find(session, namespaceResource, namespace)) === undefined) {
    const body = { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } };
    await session.request({ method: "POST", path: collectionPath(namespaceResource, undefined), body });
    session.io.err(`namespace/${namespace} created\n`);
  }
  // Restores labels and annotations only under the old name, as Helm or a manifest does not own a renamed claim.
  const { labels, annotations, dataSource, dataSourceRef } =
    origin?.namespace === namespace && origin.claim === name ? origin : unknownOrigin;
  const requests = { [beginWithAnnotation]: id, ...(hold && holdEntries(hold)) };
  const body = {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name, namespace, labels, annotations: { ...annotations, ...requests } },
    spec: {
      accessModes: origin?.accessModes ?? ["ReadWriteOnce"],
      storageClassName: origin?.storageClass,
      resources: { requests: { storage: origin?.storage ?? "1Gi" } },
      volumeName: await newVolumeName(session.io.random, id),
      // Keeping the data source is safe: a claim with `volumeName` is not cloned again.
      dataSource,
      dataSourceRef,
    },
  };
  const path = collectionPath(persistentVolumeClaimResource, namespace);
  return persistentVolumeClaimResource.schema.parse(await session.request({ method: "POST", path, body }));
}

const unknownOrigin: Partial<VolumeOrigin> = {};

/** Like `createFromDirectory`, without waiting: the board obeys before a pod starts. Returns the volume's name. */
export async function orderFromDirectory(
  session: RequestSession,
  { namespace, name }: ClaimName,
  present: PersistentVolumeClaim | undefined,
  directory: PlacedDirectory,
): Promise<string> {
  if (present !== undefined) await requireNewVolumeName(session, present);
  const claim = present ?? (await createClaim(session, namespace, name, directory));
  const volumeName = await createOrderedVolume(session, claim, directory);
  await annotate(session, claim, { [beginWithAnnotation]: null });
  return volumeName;
}

const answersMsMax = 30_000;

/** Waits while boards that are online owe these volumes their data. Returns the boards that still owe some. */
export async function waitForOrderedVolumes(session: RequestSession, names: readonly string[]): Promise<string[]> {
  if (names.length === 0) return [];
  return poll(session.io, { everyMs: askEveryMs, timeoutMs: answersMsMax }, async (isLate) => {
    const owed = (await list(session, persistentVolumeResource)).filter(
      ({ metadata }) => names.includes(metadata.name) && metadata.annotations?.[beginWithAnnotation] !== undefined,
    );
    const boards = new Set(owed.flatMap(({ metadata }) => metadata.labels?.[boardLabel] ?? []));
    const isAwaited = (await list(session, nodeResource)).some(
      (node) => boards.has(node.metadata.name) && isNodeReady(node),
    );
    return isAwaited && !isLate() ? undefined : [...boards].sort();
  });
}

/** Creates the claim's volume, and returns its name. It is marked as created, so it never begins empty if the board fails to fill it. */
async function createOrderedVolume(
  session: RequestSession,
  claim: PersistentVolumeClaim,
  { id, board, disk, origin }: PlacedDirectory,
): Promise<string> {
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
  const known = await find(session, persistentVolumeResource, volumeName);
  if (known === undefined)
    await session.request({ method: "POST", path: collectionPath(persistentVolumeResource, undefined), body });
  else if (known.metadata.annotations?.[beginWithAnnotation] !== id)
    throw new UsageError(`${name} got a volume in the meantime: run this again with --replace`);
  return volumeName;
}

async function createVolumeFromDirectory(
  session: RequestSession,
  claim: PersistentVolumeClaim,
  directory: PlacedDirectory,
  signal: AbortSignal,
): Promise<void> {
  const { name, namespace } = claim.metadata;
  const { id, board } = directory;
  const volumeName = await createOrderedVolume(session, claim, directory);
  // A claim without a volume may wait for a backup, which would replace the chosen data.
  const seen = readHold(claim);
  if (seen !== undefined && !isReturning(claim))
    await releaseHold(session, claim, (now) => sameJson(readHold(now), seen));
  await waitForVolumeData(session, volumeName, { board, id }, signal).finally(() => {
    const watch = `bramble describe pvc ${name} -n ${namespace}`;
    if (signal.aborted)
      session.io.err(
        `${board} goes on, and gives ${name} its data: watch it with \`${watch}\`, or delete that claim\n`,
      );
  });
  await annotate(session, claim, { [beginWithAnnotation]: null });
}

/** Has the form of the names that the leader makes from a claim's uid. No user of a namespace can foresee it. */
async function newVolumeName(random: Random, directoryId: string): Promise<string> {
  const seed = [directoryId, ...Array.from({ length: 4 }, () => random.below(2 ** 30))].join();
  const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(seed)));
  return digest.toHex().replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, "pvc-$1-$2-$3-$4-$5");
}

function localVolumePath(volume: string, disk: string | undefined): string {
  return disk === undefined ? volume : `${disk}/${volume}`;
}
