/** `bramble backup restore claim`, `path` and `namespace`. The command marks the claims and the schedule, and the leader brings their data back. */

import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { formatTime } from "#api/meta/time.ts";
import { findApplication } from "#api/rules/applications/read-applications.ts";
import { makesPods } from "#api/rules/manifests/plan-prune.ts";
import { normalizeAbsolutePath } from "#api/rules/volumes/data-path.ts";
import { explainOtherBoard, ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import { createUnlessExists } from "#api/typed-requests.ts";
import { holdAnnotation } from "#api/volume-names.ts";
import { splitIntoClaimGroups } from "#capabilities/volumes/contract/claim-groups.ts";
import { formatObjectName, type ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { objectKey } from "#client/object-cache.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import {
  areSavedAtOneMoment,
  type Backup,
  findLastGroupBackup,
  listBackupsUpTo,
} from "../contract/backup-catalogue.ts";
import { oldestAllowedMs } from "../contract/backups-since.ts";
import { pathKey } from "../contract/path-key.ts";
import { limitsPods } from "../contract/restorable-objects.ts";
import {
  type ChoiceFlags,
  chooseRestore,
  chooseScheduleBackup,
  type RestoreChoice,
  refuseNewBeginning,
  type ScheduleBackups,
} from "../contract/restore/choose-restore.ts";
import { findNewerData } from "../contract/restore/find-newer-data.ts";
import { describeNewerBackup, newerBackupRemedy } from "../contract/restore/newer-backup.ts";
import {
  allowEarlierBackups,
  allowForeignBackup,
  opensEarlierBackups,
} from "../contract/restore/open-earlier-backups.ts";
import {
  type ClaimRequest,
  planReplacement,
  type ReplaceFlags,
  type Replacement,
  restoreClaimsTogether,
  waitForClaimData,
} from "../contract/restore/replace-data.ts";
import { prepareRestoreBeside } from "../contract/restore/restore-beside.ts";
import {
  fetchBackupObjects,
  findClaim,
  isClaimManifest,
  listClaimsUsedWith,
  prepareRestore,
  readTiesOfNamespace,
} from "../contract/restore/restore-group.ts";
import { type RestoreRequest, restoreAnnotations } from "../contract/restoring.ts";
import { parseClaimKey, statusEntriesByKey } from "../contract/source-entries.ts";
import { requireAllBoards, restoreBoards, sortOutBoards } from "./restore-boards.ts";
import { restorePodSecurity } from "./restore-pod-security.ts";
import { findSchedule, listBackups } from "./schedule-requests.ts";

export interface ClaimFlags extends ReplaceFlags, ChoiceFlags {
  readonly schedule?: string;
  /** Restores a claim into a new one, and leaves its present data in use. */
  readonly beside?: boolean;
}

export async function restoreClaim(session: ObjectSession, name: string, flags: ClaimFlags): Promise<void> {
  const claim = { namespace: session.namespace ?? "", name };
  const key = objectKey({ metadata: claim });
  const present = flags.beside === true || flags.to === undefined ? undefined : await findClaim(session, claim);
  const refusal = present && explainOtherBoard(present, flags.to);
  if (refusal !== undefined) throw new UsageError(`${refusal}: to get its data there, in a new claim, add --beside`);
  if (flags.beside !== true)
    return restoreGroup(session, key, await listClaimsUsedWith(session, claim), flags).catch(async (error: unknown) => {
      throw await pointToApplication(session, claim, error);
    });
  const choice = chooseRestore(await readScheduleBackups(session, flags), key, [], { ...flags, only: true });
  await (await prepareRestoreBeside(session, claim, choice, flags.to)).run();
}

/** Returns `error`, with the right command if the name is no claim's but an application's. */
async function pointToApplication(session: ObjectSession, claim: { namespace: string; name: string }, error: unknown) {
  if (!(error instanceof UsageError) || (await findClaim(session, claim).catch(() => claim)) !== undefined)
    return error;
  const { namespace, name } = claim;
  const found = await findApplication(session.request, namespace, name, { orOwnNamespace: true }).catch(
    () => undefined,
  );
  if (found === undefined) return error;
  const command = `bramble backup restore app/${name} -n ${found.namespace}`;
  return new UsageError(`${error.message}. For the data of the application ${name}, run \`${command}\``, {
    cause: error,
  });
}

export async function restorePath(
  session: ObjectSession,
  text: string,
  flags: ClaimFlags & { readonly board: string },
): Promise<void> {
  const path = normalizeAbsolutePath(text);
  if (path === undefined)
    throw new UsageError(`${text} is not an absolute path: write it as \`bramble volume status\` shows it`);
  await restoreGroup(session, pathKey({ board: flags.board, path }), [], flags);
}

async function restoreGroup(
  session: ObjectSession,
  key: string,
  usedWith: readonly string[],
  flags: ClaimFlags,
): Promise<void> {
  const { io } = session;
  const source = await readScheduleBackups(session, flags);
  const choice = chooseRestore(source, key, usedWith, flags);
  await refuseEarlierGroup(session, choice, chooseRestore(source, key, [], { ...flags, only: true }).backup);
  const { backup, others, left, formerBackup } = choice;
  if (others.length > 0)
    io.err(
      `Pods use ${key} together with ${others.join(", ")}, so all are restored from the backup ${backup.id} of ${formatTime(backup.timeMs)}. With --only, the others would stay as they are.\n`,
    );
  warnOfNewerBackup(io, choice.newerBackup);
  if (!areSavedAtOneMoment(backup, [key, ...others]))
    io.err(
      `Warning: the backup ${backup.id} has not saved them at one moment, so check that their data fits together\n`,
    );
  if (left.length > 0)
    io.err(
      `Warning: pods use ${key} together with ${left.join(", ")}, which is not restored, and may not fit that data\n`,
    );
  if (formerBackup !== undefined)
    io.err(
      `Warning: ${key} started again without its earlier data. To get that data, run this again with --backup ${formerBackup}\n`,
    );
  const prepared = await prepareRestore(session, choice, flags);
  for (const newer of prepared.newerData) io.err(`Warning: ${newer}\n`);
  await prepared.run();
}

/**
 * A user's pod can name any claim of a deleted namespace, and so lead the group to a backup of that namespace. `own` is
 * the backup that the claim would get alone.
 */
export async function refuseEarlierGroup(session: ObjectSession, { key, backup, others }: RestoreChoice, own: Backup) {
  const namespace = parseClaimKey(key)?.namespace;
  if (namespace === undefined || backup.id === own.id) return;
  if (!(await opensEarlierBackups(session, namespace, backup)) || (await opensEarlierBackups(session, namespace, own)))
    return;
  throw new UsageError(
    `pods use ${key} together with ${others.join(", ")}, and the last backup of them all is older than the namespace, whose users would get the data of a deleted one: add --only for this claim's newest backup, or --backup ${backup.id} for that one`,
  );
}

/** Creates a namespace's missing objects, and restores the data of its claims. Other objects stay unchanged. */
export async function restoreNamespace(session: ObjectSession, flags: ClaimFlags): Promise<void> {
  const { namespace = "", io } = session;
  const source = await readScheduleBackups(session, flags);
  const { backups, authority } = source;
  const isWanted = (claim: string) => claim.startsWith(`${namespace}/`);
  if (flags.backup === undefined)
    refuseNewBeginning(source, Array.from(statusEntriesByKey(source.schedule.status).keys()).filter(isWanted));
  const backup = chooseScheduleBackup(source, flags.backup, isWanted);
  const request = { schedule: source.schedule.metadata.name, backup: backup.id };
  const [itself, ...objects] = await fetchBackupObjects(session, request, namespace);
  if (itself === undefined) throw missingNamespaceError(backup, namespace);
  warnOfRepeatedState(io, backup);
  await createIfMissing(session, itself);
  await restorePodSecurity(session, itself, backup);
  // A wrong clock may have dated the saved namespace after its backup.
  const timeMs = Math.min(oldestAllowedMs({ annotations: itself.metadata.annotations }), backup.timeMs);
  await allowEarlierBackups(session, namespace, { timeMs });
  if (backup.authority !== authority) await allowForeignBackup(session, namespace, backup);
  // Claims are created first and must succeed, or a StatefulSet would create empty claims instead.
  const created: PersistentVolumeClaim[] = [];
  const existing: ClaimRequest[] = [];
  const history = listBackupsUpTo(backups, backup.id);
  for (const manifest of objects.filter(isClaimManifest)) {
    const claim = persistentVolumeClaimResource.schema.parse(manifest);
    const present = await findClaim(session, { namespace, name: claim.metadata.name });
    const moment = findLastGroupBackup(backups, request.backup, objectKey(claim));
    const own = { ...request, backup: moment?.id ?? request.backup };
    const newer = await findNewerData(session, { namespace, name: claim.metadata.name }, moment);
    if (newer !== undefined) io.err(`Warning: ${newer}\n`);
    warnOfNewerBackup(io, moment && describeNewerBackup(history, moment, [objectKey(claim)]));
    if (present === undefined) await createIfMissing(session, withRestoreRequest(manifest, own));
    if (moment === undefined) io.err(`Warning: no backup has data of the claim ${claim.metadata.name}\n`);
    else if (present === undefined) created.push(claim);
    else existing.push({ claim: present, request: own });
  }
  const ties = await readTiesOfNamespace(session, namespace);
  const groups = splitIntoClaimGroups(existing, ({ claim }) => ({ namespace, name: claim.metadata.name }), ties);
  const byBoard = Map.groupBy(groups, ([first]) => first && ownBoardOf(first.claim));
  const restoreGroupsOf = async (board: string | undefined) => {
    for (const group of byBoard.get(board) ?? []) {
      const replacements: Replacement[] = [];
      for (const each of group) replacements.push(await planReplacement(session, each, flags));
      await restoreClaimsTogether(session, replacements, flags);
    }
  };
  await restoreGroupsOf(undefined);
  const boards = [...byBoard.keys()].filter((board) => board !== undefined);
  const missed = await restoreBoards(session, await sortOutBoards(session, boards), restoreGroupsOf);
  const failed: PlainObject[] = [];
  for (const object of objects.filter((each) => !isClaimManifest(each))) {
    if (makesPods(object) && failed.some(limitsPods)) break;
    await createIfMissing(session, object).catch((thrown: unknown) => {
      failed.push(object);
      io.err(`${object.kind} ${object.metadata.name} is not restored: ${messageOf(thrown)}\n`);
    });
  }
  for (const claim of created) await waitForClaimData(session, claim, flags);
  if (failed.length > 0)
    throw new UsageError(`some objects of ${namespace} are not restored: fix the errors above, then run this again`);
  requireAllBoards(missed, `bramble backup restore app/NAME -n ${namespace} --backup ${request.backup}`);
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

export function warnOfNewerBackup(io: ObjectSession["io"], warning: string | undefined): void {
  if (warning !== undefined) io.err(`Warning: ${warning}. ${newerBackupRemedy}\n`);
}

function warnOfRepeatedState(io: ObjectSession["io"], { id, stateTimeMs }: Backup): void {
  if (stateTimeMs === undefined) return;
  io.err(
    `Warning: the backup ${id} has the objects of ${formatTime(stateTimeMs)}, from before a theft. Afterwards, create each newer claim, then run \`bramble backup restore claim\` for it\n`,
  );
}

export async function readScheduleBackups(session: ObjectSession, flags: ClaimFlags): Promise<ScheduleBackups> {
  const schedule = await findSchedule(session, flags.schedule);
  return { schedule, ...(await listBackups(session, schedule)) };
}

/** Sets the backup to restore in a claim's manifest, but only if the claim already waits for a restore. */
function withRestoreRequest(manifest: PlainObject, request: RestoreRequest): PlainObject {
  const { metadata } = manifest;
  if (metadata.annotations?.[holdAnnotation] === undefined) return manifest;
  const annotations = { ...metadata.annotations, ...restoreAnnotations(request) };
  return { ...manifest, metadata: { ...metadata, annotations } };
}

async function createIfMissing(session: ObjectSession, object: PlainObject): Promise<void> {
  const kind = session.kinds.kindOfObject(object.apiVersion, object.kind);
  if (await createUnlessExists(session, kind, object))
    session.io.out(`${formatObjectName(kind, object.metadata.name ?? "")} created\n`);
}
