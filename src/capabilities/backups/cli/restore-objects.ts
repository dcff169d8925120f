/** `bramble backup restore claim`, `path` and `namespace`. The command marks the claims and the schedule, and the leader brings their data back. */

import { type PersistentVolume, persistentVolumeResource } from "../../../api/kinds/persistent-volume.ts";
import {
  type PersistentVolumeClaim,
  persistentVolumeClaimResource,
} from "../../../api/kinds/persistent-volume-claim.ts";
import { podResource } from "../../../api/kinds/pod.ts";
import { formatTime } from "../../../api/meta/time.ts";
import { volumeOfClaim } from "../../../api/rules/volumes/volume-of-claim.ts";
import { copyingAnnotation } from "../../../api/volume-names.ts";
import { formatObjectName, type ObjectSession } from "../../../cli/objects/object-session.ts";
import { type PlainObject, parsePlainList } from "../../../cli/objects/plain-object.ts";
import { list } from "../../../cli/objects/typed-requests.ts";
import { ApiClient } from "../../../client/api-client.ts";
import { objectKey, parseObjectKey } from "../../../client/object-cache.ts";
import { isAlreadyExists } from "../../../client/refusal.ts";
import { collectionPath } from "../../../client/resource-path.ts";
import { messageOf, UsageError } from "../../../lib/errors.ts";
import { valuesWarnings } from "../../rollouts/contract/annotations.ts";
import { listClaimGroup, splitIntoClaimGroups } from "../../volumes/contract/claim-groups.ts";
import {
  type Backup,
  backupObjectsPath,
  chooseBackup,
  findLastGroupBackup,
  listBackupsUpTo,
} from "../contract/backup-catalogue.ts";
import { oldestAllowedMs } from "../contract/backups-since.ts";
import { findManualVolumePaths, normalizeAbsolutePath, parsePathKey, pathKey } from "../contract/host-paths.ts";
import { type RestoreRequest, restoreAnnotations } from "../contract/restoring.ts";
import { describeClaimOrPath, statusEntriesByKey } from "../contract/source-entries.ts";
import { allowEarlierBackups, allowForeignBackup } from "./open-earlier-backups.ts";
import {
  type ClaimRequest,
  isConnected,
  type ReplaceFlags,
  type RestoreSession,
  restoreClaimsTogether,
  waitForClaimData,
} from "./replace-data.ts";
import { preparePathRestore } from "./replace-paths.ts";
import { planGroupRestore } from "./restored-together.ts";
import { findSchedule, listBackups } from "./schedule-requests.ts";

export interface ClaimFlags extends ReplaceFlags {
  readonly schedule?: string;
  readonly backup?: string;
  /** Restores only this claim or path, without the others that the same pods use. */
  readonly only?: boolean;
}

export async function restoreClaim(session: RestoreSession, name: string, flags: ClaimFlags): Promise<void> {
  const key = `${session.namespace}/${name}`;
  const present = await findClaim(session, name);
  const pods = (await new ApiClient(session.api).list(podResource, { namespace: session.namespace ?? "" })).items;
  const volume = present?.spec.volumeName === undefined ? undefined : await findVolume(session, present);
  const [place] = volume === undefined ? [] : findManualVolumePaths(volume, pods);
  if (place !== undefined)
    throw new UsageError(
      `the volume of ${name} was created by hand: run \`bramble backup restore path ${place.path} --board ${place.board}\`, or delete the claim and run this again`,
    );
  const usedWith = listClaimGroup({ namespace: session.namespace ?? "", name }, pods).map(
    (each) => `${session.namespace}/${each}`,
  );
  await restoreGroup(session, key, usedWith, flags);
}

export async function restorePath(
  session: RestoreSession,
  text: string,
  flags: ClaimFlags & { readonly board: string },
): Promise<void> {
  const path = normalizeAbsolutePath(text);
  if (path === undefined)
    throw new UsageError(`${text} is not an absolute path: write it as \`bramble volume status\` shows it`);
  await restoreGroup(session, pathKey({ board: flags.board, path }), [], flags);
}

async function restoreGroup(
  session: RestoreSession,
  key: string,
  usedWith: readonly string[],
  flags: ClaimFlags,
): Promise<void> {
  const { io } = session;
  const { backups, authority, request, schedule } = await chooseScheduleBackup(session, flags, (each) => each === key);
  const isFixed = flags.backup !== undefined || flags.only === true;
  const found = planGroupRestore(listBackupsUpTo(backups, request.backup), key, usedWith, isFixed);
  if (found === undefined)
    throw new UsageError(
      `no backup up to ${request.backup} has ${describeClaimOrPath(key)}: see \`bramble backup list\``,
    );
  const { backup, lacking } = found;
  const others = flags.only === true ? [] : found.others;
  const left = flags.only === true ? [...found.others, ...lacking] : lacking;
  if (others.length > 0)
    io.err(
      `Pods use ${key} together with ${others.join(", ")}, so all are restored from the backup ${backup.id} of ${formatTime(backup.timeMs)}. With --only, the others would stay as they are.\n`,
    );
  if (left.length > 0)
    io.err(
      `Warning: pods use ${key} together with ${left.join(", ")}, which is not restored, and may not fit that data\n`,
    );
  const [former] = statusEntriesByKey(schedule.status).get(key)?.formerBackups ?? [];
  if (former !== undefined && flags.backup === undefined && former !== backup.id)
    io.err(
      `Warning: ${key} started again without its earlier data. To get that data, run this again with --backup ${former}\n`,
    );
  for (const member of [key, ...others].filter((each) => parsePathKey(each) === undefined)) {
    const { namespace = "" } = parseObjectKey(member);
    await allowEarlierBackups(session, namespace, backup.timeMs);
    if (backup.authority !== authority) await allowForeignBackup(session, namespace, backup);
  }
  await restoreClaimsAndPaths(session, [key, ...others], { ...request, backup: backup.id }, flags);
}

async function restoreClaimsAndPaths(
  session: RestoreSession,
  keys: readonly string[],
  request: RestoreRequest,
  flags: ClaimFlags,
): Promise<void> {
  const [place, ...places] = keys.flatMap((key) => parsePathKey(key) ?? []);
  const present: ClaimRequest[] = [];
  const deleted: PlainObject[] = [];
  for (const key of keys.filter((each) => parsePathKey(each) === undefined)) {
    const { namespace = "", name } = parseObjectKey(key);
    const claim = await findClaim(session, name, namespace);
    if (claim === undefined) deleted.push(await fetchClaimManifest(session, request, namespace, name));
    else present.push({ claim, request });
  }
  // Ignore `--to` if the group has claims on a connected board. Those claims do not move, so the paths stay too.
  const { to: _to, ...staying } = flags;
  const stays = place !== undefined && present.length > 0 && (await isConnected(session, place.board));
  const replacePaths =
    place && (await preparePathRestore(session, [place, ...places], request, stays ? staying : flags));
  const others = async (signal: AbortSignal) => {
    await replacePaths?.(signal);
    for (const manifest of deleted) await createIfMissing(session, manifest);
  };
  await restoreClaimsTogether(
    session,
    present,
    flags,
    place === undefined && deleted.length === 0 ? undefined : others,
  );
  for (const manifest of deleted)
    await waitForClaimData(session, persistentVolumeClaimResource.schema.parse(manifest), flags);
}

async function fetchClaimManifest(
  session: ObjectSession,
  request: RestoreRequest,
  namespace: string,
  name: string,
): Promise<PlainObject> {
  const manifest = (await fetchBackupObjects(session, request, namespace))
    .filter(isClaim)
    .find(({ metadata }) => metadata.name === name);
  if (manifest !== undefined) return manifest;
  throw new UsageError(`the claim ${namespace}/${name} does not exist: create it, then run this again`);
}

function findVolume({ api }: ObjectSession, claim: PersistentVolumeClaim): Promise<PersistentVolume | undefined> {
  const found = new ApiClient(api).find(persistentVolumeResource, { name: claim.spec.volumeName ?? "" });
  return found.then((volume) => volumeOfClaim(claim, () => volume));
}

/** Creates a namespace's missing objects, and restores the data of its claims. Other objects stay unchanged. */
export async function restoreNamespace(session: RestoreSession, flags: ClaimFlags): Promise<void> {
  const { namespace, io } = session;
  const { backups, authority, request } = await chooseScheduleBackup(session, flags, (claim) =>
    claim.startsWith(`${namespace}/`),
  );
  const [itself, ...objects] = await fetchBackupObjects(session, request);
  const backup = chooseBackup(backups, request.backup);
  if (itself === undefined) throw missingNamespaceError(backup, namespace ?? "");
  warnOfRepeatedState(io, backup);
  await createIfMissing(session, itself);
  await allowEarlierBackups(session, namespace ?? "", oldestAllowedMs({ annotations: itself.metadata.annotations }));
  if (backup.authority !== authority) await allowForeignBackup(session, namespace ?? "", backup);
  // Claims are created first and must succeed, or a StatefulSet would create empty claims instead.
  const created: PersistentVolumeClaim[] = [];
  const existing: ClaimRequest[] = [];
  for (const manifest of objects.filter(isClaim)) {
    const claim = persistentVolumeClaimResource.schema.parse(manifest);
    const present = await findClaim(session, claim.metadata.name);
    const moment = findLastGroupBackup(backups, request.backup, objectKey(claim));
    const own = { ...request, backup: moment?.id ?? request.backup };
    if (present === undefined) await createIfMissing(session, withRestoreRequest(manifest, own));
    if (moment === undefined) io.err(`Warning: no backup has data of the claim ${claim.metadata.name}\n`);
    else if (present === undefined) created.push(claim);
    else existing.push({ claim: present, request: own });
  }
  const pods = await list(session, podResource, { fieldSelector: `metadata.namespace=${namespace}` });
  for (const group of splitIntoClaimGroups(
    existing,
    ({ claim }) => ({ namespace: namespace ?? "", name: claim.metadata.name }),
    pods,
  ))
    await restoreClaimsTogether(session, group, flags);
  let isComplete = true;
  for (const object of objects.filter((each) => !isClaim(each))) {
    await createIfMissing(session, object).catch((thrown: unknown) => {
      isComplete = false;
      io.err(`${object.kind} ${object.metadata.name} is not restored: ${messageOf(thrown)}\n`);
    });
  }
  for (const claim of created) await waitForClaimData(session, claim, flags);
  if (!isComplete)
    throw new UsageError(`some objects of ${namespace} are not restored: fix the errors above, then run this again`);
  io.out(`The namespace ${namespace} is restored from the backup ${request.backup}.\n`);
}

function missingNamespaceError({ id, stateTimeMs, claims }: Backup, namespace: string): UsageError {
  if (stateTimeMs !== undefined && claims.some(({ claim }) => claim.startsWith(`${namespace}/`)))
    return new UsageError(
      `the backup ${id} has only the data of ${namespace}, because its objects are those of ${formatTime(stateTimeMs)}, from before a theft: create the namespace and its claims, then run \`bramble backup restore claim\` for each claim`,
    );
  return new UsageError(
    `the backup ${id} has no namespace ${namespace}: choose another with --backup, from \`bramble backup list\``,
  );
}

function warnOfRepeatedState(io: RestoreSession["io"], { id, stateTimeMs }: Backup): void {
  if (stateTimeMs === undefined) return;
  io.err(
    `Warning: the backup ${id} has the objects of ${formatTime(stateTimeMs)}, from before a theft. Afterwards, create each newer claim, then run \`bramble backup restore claim\` for it\n`,
  );
}

/** Reads the claim, if it exists. Throws `UsageError` if it is being deleted. */
async function findClaim(
  session: ObjectSession,
  name: string,
  namespace = session.namespace,
): Promise<PersistentVolumeClaim | undefined> {
  const claim = await new ApiClient(session.api).find(persistentVolumeClaimResource, { name, namespace });
  if (claim?.metadata.deletionTimestamp === undefined) return claim;
  throw new UsageError(`the claim ${name} is being deleted: delete the pods that use it, then run this again`);
}

/** Chooses the backup in `--backup`, else the schedule's newest with a wanted claim, else its newest. */
async function chooseScheduleBackup(session: ObjectSession, flags: ClaimFlags, isWanted: (claim: string) => boolean) {
  const schedule = await findSchedule(session, flags.schedule);
  const { name } = schedule.metadata;
  const { backups, authority } = await listBackups(session, schedule);
  const own = backups.filter((backup) => backup.schedule === name && backup.authority === authority);
  const newest = own.find(({ claims }) => claims.some(({ claim }) => isWanted(claim))) ?? own[0];
  return {
    backups,
    authority,
    schedule,
    request: { schedule: name, backup: chooseBackup(backups, flags.backup ?? newest?.id).id },
  };
}

async function fetchBackupObjects(
  session: ObjectSession,
  request: RestoreRequest,
  namespace = session.namespace,
): Promise<readonly PlainObject[]> {
  const body = { ...request, namespace };
  return parsePlainList(await session.request({ method: "POST", path: backupObjectsPath, body })).items;
}

/** Sets the backup to restore in a claim's manifest, but only if the claim already waits for a restore. */
function withRestoreRequest(manifest: PlainObject, request: RestoreRequest): PlainObject {
  const { metadata } = manifest;
  if (metadata.annotations?.[copyingAnnotation] === undefined) return manifest;
  const annotations = { ...metadata.annotations, ...restoreAnnotations(request) };
  return { ...manifest, metadata: { ...metadata, annotations } };
}

function isClaim({ kind }: PlainObject): boolean {
  return kind === persistentVolumeClaimResource.kind;
}

async function createIfMissing(session: ObjectSession, object: PlainObject): Promise<void> {
  const kind = session.kinds.kindOfObject(object.apiVersion, object.kind);
  try {
    await session.request({ method: "POST", path: collectionPath(kind, object.metadata.namespace), body: object });
    const name = formatObjectName(kind, object.metadata.name ?? "");
    session.io.out(`${name} created\n`);
    // A backup does not restore revisions, so the earlier values that the pods ran after an undo are gone.
    for (const warning of valuesWarnings({ metadata: { annotations: object.metadata.annotations } }))
      session.io.err(
        `Warning: ${name} starts with values that its pods did not run at the time of the backup, and may fail. Correct its ConfigMaps and Secrets. Its warning at that time was: ${warning}\n`,
      );
  } catch (thrown) {
    if (!isAlreadyExists(thrown)) throw thrown;
  }
}
