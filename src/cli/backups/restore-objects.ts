/** `bramble backup restore claim` and `namespace`. The command marks the claims, and the leader brings their data back. */
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "../../api/kinds/persistent-volume-claim.ts";
import type { RestoreRequest } from "../../api/rules/backup/restoring.ts";
import { ApiClient } from "../../client/api-client.ts";
import { objectKey } from "../../client/object-cache.ts";
import { isAlreadyExists } from "../../client/refusal.ts";
import { collectionPath } from "../../client/resource-path.ts";
import { messageOf, UsageError } from "../../lib/errors.ts";
import { backupObjectsPath, chooseBackup, claimAsOf } from "../../protocol/backup-catalogue.ts";
import { type ObjectSession, shownName } from "../objects/object-session.ts";
import { type PlainObject, plainList } from "../objects/plain-object.ts";
import { awaitData, type ReplaceFlags, replaceData } from "./replace-data.ts";
import { listBackups, scheduleCalled } from "./schedule-requests.ts";

export interface ClaimFlags extends ReplaceFlags {
  readonly schedule?: string;
  readonly backup?: string;
}

export async function restoreClaim(session: ObjectSession, name: string, flags: ClaimFlags): Promise<void> {
  const key = `${session.namespace}/${name}`;
  const { backups, request } = await choose(session, flags, (claim) => claim === key);
  const found = claimAsOf(backups, request.backup, key);
  if (found === undefined)
    throw new UsageError(`no backup up to ${request.backup} has the claim ${key}: see \`bramble backup list\``);
  const own = { ...request, backup: found.backup.id };
  const present = await findClaim(session, name);
  if (present !== undefined) return replaceData(session, present, own, flags);
  const manifest = (await objectsOf(session, own)).filter(isClaim).find(({ metadata }) => metadata.name === name);
  if (manifest === undefined) throw new UsageError(`the claim ${key} does not exist: create it, then run this again`);
  await create(session, manifest);
  await awaitData(session, persistentVolumeClaimResource.schema.parse(manifest), flags);
}

/** Objects that exist stay as they are, but claims get their data back. */
export async function restoreNamespace(session: ObjectSession, flags: ClaimFlags): Promise<void> {
  const { namespace, io } = session;
  const { backups, request } = await choose(session, flags, (claim) => claim.startsWith(`${namespace}/`));
  const [itself, ...objects] = await objectsOf(session, request);
  if (itself === undefined)
    throw new UsageError(
      `the backup ${request.backup} has no namespace ${namespace}: choose another with --backup, from \`bramble backup list\``,
    );
  await create(session, itself);
  // Claims first, and none may fail: a StatefulSet would create an empty one in its place.
  const created: PersistentVolumeClaim[] = [];
  for (const manifest of objects.filter(isClaim)) {
    const claim = persistentVolumeClaimResource.schema.parse(manifest);
    const present = await findClaim(session, claim.metadata.name);
    if (present === undefined) await create(session, manifest);
    if (claimAsOf(backups, request.backup, objectKey(claim)) === undefined)
      io.err(`Warning: no backup has data of the claim ${claim.metadata.name}\n`);
    else if (present === undefined) created.push(claim);
    else await replaceData(session, present, request, flags);
  }
  let isComplete = true;
  for (const object of objects.filter((each) => !isClaim(each))) {
    await create(session, object).catch((thrown: unknown) => {
      isComplete = false;
      io.err(`${object.kind} ${object.metadata.name} is not restored: ${messageOf(thrown)}\n`);
    });
  }
  for (const claim of created) await awaitData(session, claim, flags);
  if (!isComplete)
    throw new UsageError(
      `some objects of ${namespace} are not restored: mend what is named above, then run this again`,
    );
  io.out(`The namespace ${namespace} is restored from the backup ${request.backup}.\n`);
}

/** Throws `UsageError` for one that is being deleted. */
async function findClaim({ api, namespace }: ObjectSession, name: string): Promise<PersistentVolumeClaim | undefined> {
  const claim = await new ApiClient(api).find(persistentVolumeClaimResource, { name, namespace });
  if (claim?.metadata.deletionTimestamp === undefined) return claim;
  throw new UsageError(`the claim ${name} is being deleted: delete the pods that use it, then run this again`);
}

/** By default the schedule's newest backup that has a wanted claim, or else its newest. */
async function choose(session: ObjectSession, flags: ClaimFlags, isWanted: (claim: string) => boolean) {
  const schedule = await scheduleCalled(session, flags.schedule);
  const { name } = schedule.metadata;
  const backups = await listBackups(session, schedule);
  const own = backups.filter(
    (backup) => backup.schedule === name && session.fleet.caSha256.startsWith(backup.authority),
  );
  const newest = own.find(({ claims }) => claims.some(({ claim }) => isWanted(claim))) ?? own[0];
  return { backups, request: { schedule: name, backup: chooseBackup(backups, flags.backup ?? newest?.id).id } };
}

async function objectsOf(session: ObjectSession, request: RestoreRequest): Promise<readonly PlainObject[]> {
  const body = { ...request, namespace: session.namespace };
  return plainList(await session.ask({ method: "POST", path: backupObjectsPath, body })).items;
}

function isClaim({ kind }: PlainObject): boolean {
  return kind === persistentVolumeClaimResource.kind;
}

async function create(session: ObjectSession, object: PlainObject): Promise<void> {
  const kind = session.kinds.ofObject(object.apiVersion, object.kind);
  try {
    await session.ask({ method: "POST", path: collectionPath(kind, object.metadata.namespace), body: object });
    session.io.out(`${shownName(kind, object.metadata.name ?? "")} created\n`);
  } catch (thrown) {
    if (!isAlreadyExists(thrown)) throw thrown;
  }
}
