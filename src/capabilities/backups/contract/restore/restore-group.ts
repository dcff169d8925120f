/**
 * Restores a claim or path together with its group, for `bramble backup restore` and for the dashboard. The steps
 * write annotations and objects, and the leader brings the data back.
 */

import { z } from "zod";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import type { ClaimTies } from "#api/rules/applications/claim-ties.ts";
import { readClaimTies } from "#api/rules/applications/read-claim-ties.ts";
import { type PlainObject, plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { createUnlessExists, find, list, type RequestSession, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import type { ClaimName } from "#capabilities/volumes/contract/claim-groups.ts";
import { findManualVolumePaths } from "#capabilities/volumes/contract/host-paths.ts";
import { UnknownOutcomeError } from "#capabilities/volumes/contract/run-operation.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { backupObjectsPath } from "../backup-catalogue.ts";
import { parsePathKey } from "../path-key.ts";
import type { RestoreRequest } from "../restoring.ts";
import { parseClaimKey } from "../source-entries.ts";
import type { RestoreChoice } from "./choose-restore.ts";
import { findNewerData } from "./find-newer-data.ts";
import { allowBackup } from "./open-earlier-backups.ts";
import {
  isConnected,
  planReplacement,
  type ReplaceFlags,
  type Replacement,
  restoreClaimsTogether,
  waitForClaimData,
} from "./replace-data.ts";
import { preparePathRestore } from "./replace-paths.ts";

export interface PreparedRestore {
  /** The claims that exist. */
  readonly replacements: readonly Replacement[];
  /** The claims that were deleted, and are created again. */
  readonly deleted: readonly PlainObject[];
  /** The pods that are stopped or started again, each once. */
  readonly pods: readonly Pod[];
  /** For each claim with newer data in the trash, a stray directory or a copy: where, and the command that uses it. */
  readonly newerData: readonly string[];
  /** Carries the restore out, and waits for it. Throws as `restoreClaimsTogether` does. */
  run(): Promise<void>;
}

const objectsSchema = z.object({ items: z.array(plainObjectSchema) });

/** Lists the keys of the claims of this one's application. Throws `UsageError` if its volume was created by hand. */
export async function listClaimsUsedWith(session: RequestSession, wanted: ClaimName): Promise<string[]> {
  const { namespace, name } = wanted;
  const claim = await findClaim(session, wanted);
  const pods = await list(session, podResource, {}, namespace);
  const volumeName = claim?.spec.volumeName;
  const named = volumeName === undefined ? undefined : await find(session, persistentVolumeResource, volumeName);
  const volume = claim && volumeOfClaim(claim, () => named);
  const [place] = volume === undefined ? [] : findManualVolumePaths(volume, pods);
  if (place !== undefined)
    throw new UsageError(
      `the volume of ${name} was created by hand: run \`bramble backup restore path ${place.path} --board ${place.board}\`, or delete the claim and run this again`,
    );
  return (await readTiesOfNamespace(session, namespace)).ofOneMoment(wanted).map((each) => `${namespace}/${each}`);
}

export async function readTiesOfNamespace(session: RequestSession, namespace: string): Promise<ClaimTies> {
  const pods = await list(session, podResource, {}, namespace);
  const claims = await list(session, persistentVolumeClaimResource, {}, namespace);
  const volumes = await list(session, persistentVolumeResource).catch(ignoreStatus(httpStatus.forbidden));
  return readClaimTies(session.request, namespace, [...pods, ...claims, ...(volumes ?? [])]);
}

/** Checks that the restore is possible, and finds what it affects. Changes nothing. Throws `UsageError`. */
export async function prepareRestore(
  session: RequestSession,
  choice: RestoreChoice,
  flags: ReplaceFlags,
): Promise<PreparedRestore> {
  const keys = [choice.key, ...choice.others];
  const request = { schedule: choice.schedule, backup: choice.backup.id };
  const names = keys.flatMap((key) => parseClaimKey(key) ?? []);
  const replacements: Replacement[] = [];
  const deleted: PlainObject[] = [];
  const newerData: string[] = [];
  for (const name of names) {
    const newer = await findNewerData(session, name, choice.backup);
    if (newer !== undefined) newerData.push(newer);
    const claim = await findClaim(session, name);
    if (claim === undefined) deleted.push(await fetchClaimManifest(session, request, name));
    else replacements.push(await planReplacement(session, { claim, request }, flags));
  }
  const [place, ...places] = keys.flatMap((key) => parsePathKey(key) ?? []);
  // Ignore `--to` if the group has claims on a connected board. Those claims do not move, so the paths stay too.
  const { to: _to, ...staying } = flags;
  const stays = place !== undefined && replacements.length > 0 && (await isConnected(session, place.board));
  const paths = place && (await preparePathRestore(session, [place, ...places], request, stays ? staying : flags));

  async function restoreOthers(signal: AbortSignal): Promise<void> {
    await paths?.run(signal);
    for (const [index, manifest] of deleted.entries()) {
      const { name } = manifest.metadata;
      const create = () => createUnlessExists(session, persistentVolumeClaimResource, manifest);
      const isCreated = await retryUntilVoterAnswers(session, create).catch((cause: unknown) => {
        if (paths === undefined && index === 0) throw cause;
        const text = `the claim ${name} cannot be created, but other data is restored already: ${messageOf(cause)}`;
        throw new UnknownOutcomeError(text, { cause });
      });
      if (isCreated) session.io.out(`persistentvolumeclaim/${name} created\n`);
    }
  }

  async function run(): Promise<void> {
    for (const { namespace } of names) await allowBackup(session, namespace, choice);
    const hasOthers = paths !== undefined || deleted.length > 0;
    await restoreClaimsTogether(session, replacements, flags, hasOthers ? restoreOthers : undefined);
    for (const manifest of deleted)
      await waitForClaimData(session, persistentVolumeClaimResource.schema.parse(manifest), flags);
  }

  const pods = [...replacements.flatMap((each) => each.pods), ...(paths?.pods ?? [])];
  return {
    replacements,
    deleted,
    newerData,
    pods: [...new Map(pods.map((pod) => [pod.metadata.uid, pod])).values()],
    run,
  };
}

/** Reads the claim, if it exists. Throws `UsageError` if it is being deleted. */
export async function findClaim(
  session: RequestSession,
  { namespace, name }: ClaimName,
): Promise<PersistentVolumeClaim | undefined> {
  const claim = await find(session, persistentVolumeClaimResource, name, namespace);
  if (claim?.metadata.deletionTimestamp === undefined) return claim;
  throw new UsageError(`the claim ${name} is being deleted: delete the pods that use it, then run this again`);
}

/** Reads a namespace's manifests from a backup, the Namespace first. */
export async function fetchBackupObjects(
  session: RequestSession,
  request: RestoreRequest,
  namespace: string,
): Promise<readonly PlainObject[]> {
  const body = { ...request, namespace };
  return objectsSchema.parse(await session.request({ method: "POST", path: backupObjectsPath, body })).items;
}

export function isClaimManifest({ kind }: PlainObject): boolean {
  return kind === persistentVolumeClaimResource.kind;
}

export async function fetchClaimManifest(
  session: RequestSession,
  request: RestoreRequest,
  { namespace, name }: ClaimName,
): Promise<PlainObject> {
  const manifest = (await fetchBackupObjects(session, request, namespace))
    .filter(isClaimManifest)
    .find(({ metadata }) => metadata.name === name);
  if (manifest !== undefined) return manifest;
  throw new UsageError(`the claim ${namespace}/${name} does not exist: create it, then run this again`);
}
