/** Brings a deleted application back with its data, for `bramble volume trash restore` and for the dashboard. */

import { pathOfObject } from "#api/api-path.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { formatTime } from "#api/meta/time.ts";
import { deleteObject, findObject, mergePatch, readObject } from "#api/requests/plain-objects.ts";
import { isBoardClaim } from "#api/rules/applications/board-claim.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import { patch, type RequestSession } from "#api/typed-requests.ts";
import { selectedNodeAnnotation } from "#api/volume-names.ts";
import { findSavedClaim } from "#capabilities/backups/contract/backup-catalogue.ts";
import { orderFromDirectory, waitForOrderedVolumes } from "#capabilities/volumes/contract/claim-from-directory.ts";
import { formatRestoreCommand } from "#capabilities/volumes/contract/restore-command.ts";
import { prepareReturn } from "#capabilities/volumes/contract/return-directories.ts";
import { isBoundAnnotation } from "#capabilities/volumes/contract/volume-origin.ts";
import { UsageError } from "#lib/errors.ts";
import { deleteApplication, planDeletion } from "../deletion.ts";
import { readFleetBackups } from "../fleet-backups.ts";
import { listStolenValues } from "../stolen-values.ts";
import { buildRecordData, type DeletedApplication, type StoredRecord } from "./deleted-application.ts";
import { findSuccessor } from "./find-successor.ts";
import { type LocatedClaim, locateData } from "./locate-data.ts";
import { createIfMissing, findOtherFiles, keepAsEarlierFiles, recreateObjects } from "./recreate-objects.ts";

export interface ApplicationRestore {
  /** The effects to which a person must agree. Empty if the restore only brings back what is gone. */
  readonly questions: readonly string[];
  readonly warnings: readonly string[];
  /** Can be run again after any failure. Returns what is left for the person to do. Throws `UsageError`. */
  run(): Promise<string | undefined>;
}

interface RestoreOptions {
  /** Also stops pods that would not start again, and creates Ingresses for hosts that another namespace has. */
  readonly force: boolean;
}

/**
 * Changes nothing. Throws `UsageError` unless the data of all claims is there. One board's own data is no obstacle for the
 * other boards, so its absence is only a question.
 */
export async function prepareApplicationRestore(
  session: RequestSession,
  record: StoredRecord,
  options: RestoreOptions,
): Promise<ApplicationRestore> {
  const { secret, deleted } = record;
  const { name, namespace, home } = deleted;
  const claims = await locateData(session, deleted);
  const lacking = claims.filter(
    ({ manifest, place }) => place.type === "missing" && ownBoardOf(manifest) !== undefined,
  );
  await requireAllData(
    session,
    deleted,
    claims.filter((claim) => !lacking.includes(claim)),
  );
  const own = claims.flatMap(({ name, place }) => (place.type === "own" ? { name, ...place } : []));
  const trashed = claims.flatMap(({ name, place }) =>
    place.type === "trash" ? { namespace, name, directory: place.entry, present: place.present } : [],
  );
  const application = { name, namespace, claims: claims.map((claim) => claim.name) };
  const returning = await prepareReturn(session, application, trashed, options);
  const replaced = returning.replaced.filter((claim) => !isBoardClaim(claim));
  const presentHome = await findObject(session.request, pathOfObject(home));
  const questions = (await describeMissing(session, namespace, lacking)).map(
    (line) => `${line} The other boards are restored without it.`,
  );
  if (replaced.length > 0)
    questions.push(
      `${name} was applied again, and has new data in ${replaced.join(", ")}. Its pods stop, and that data goes to the trash.`,
    );
  const successor = deleted.isTooLarge ? undefined : await findSuccessor(session, deleted, claims);
  const removal = successor && { ...(await planDeletion(session, successor)), namespace: undefined };
  if (removal !== undefined)
    questions.push(
      `${name} was made anew, with other volumes. The deleted ${name} takes its place, with its own settings and data. The new volumes stay, unused.`,
    );
  if (presentHome !== undefined && presentHome.metadata.uid !== home.metadata.uid)
    questions.push(
      `The namespace ${namespace} was created again. Its present users get the data and Secrets of ${name}, and its former objects and roles return.`,
    );
  const run = async () => {
    // The data leaves the trash first. After a failure, only the record has the rest.
    const hasLostHome = deleted.hasLostHome === true || presentHome?.metadata.uid !== home.metadata.uid;
    const begun = { ...deleted, hasLostHome, restoreBeganMs: session.io.nowMs() };
    await writeRecord(session, secret, begun);
    if (await createIfMissing(session, home)) await noteNewNamespace(session, secret, begun);
    for (const claim of claims) await createClaimWithoutTrash(session, claim);
    const ordered: string[] = [];
    for (const { name, present, directory } of own)
      ordered.push(await orderFromDirectory(session, { namespace, name }, present, directory));
    await returning.run();
    if (removal !== undefined) await deleteApplication(session, removal, "keep");
    const result = await restoreObjects(session, begun, options);
    // With the record, a second run brings the data of a board that has returned meanwhile.
    if (lacking.length === 0) await deleteObject(session.request, secret);
    const late = await waitForOrderedVolumes(session, ordered);
    const notes = [
      result,
      late.length > 0 &&
        `These boards have not answered yet, and get their data before their pods start: ${late.join(", ")}.`,
      lacking.length > 0 &&
        `Not restored: ${lacking.map((claim) => claim.name).join(", ")}. If their boards are offline, run \`${formatRestoreCommand(deleted)} --replace\` when they are back.`,
    ];
    return notes.filter(Boolean).join("\n") || undefined;
  };
  const stolen = await listStolenValues(session, record);
  return { questions, warnings: [...returning.warnings, ...stolen], run };
}

/** A second attempt then knows that the namespace has no other users. */
async function noteNewNamespace(session: RequestSession, secret: PlainObject, deleted: DeletedApplication) {
  const { uid } = (await readObject(session.request, pathOfObject(deleted.home))).metadata;
  const home = { ...deleted.home, metadata: { ...deleted.home.metadata, uid } };
  await writeRecord(session, secret, { ...deleted, home });
}

async function writeRecord({ request }: RequestSession, secret: PlainObject, deleted: DeletedApplication) {
  await mergePatch(request, pathOfObject(secret), { data: buildRecordData(deleted) });
}

async function restoreObjects(
  session: RequestSession,
  deleted: DeletedApplication,
  { force }: RestoreOptions,
): Promise<string | undefined> {
  const { name, namespace } = deleted;
  const otherFiles = await findOtherFiles(session, deleted);
  await recreateObjects(session, otherFiles === undefined ? deleted : { ...deleted, objects: [] }, force);
  if (deleted.isTooLarge === true) return `The objects of ${name} were too large to keep: apply its files.`;
  if (otherFiles === undefined) return undefined;
  await keepAsEarlierFiles(session, deleted, otherFiles);
  return `${name} keeps the files that were applied since. To return to the deleted files and values: bramble rollout undo app/${name} -n ${namespace}`;
}

/** Data from different moments may not fit together, so a person must choose such a mixture claim by claim. */
async function requireAllData(
  session: RequestSession,
  { name, namespace }: DeletedApplication,
  claims: readonly LocatedClaim[],
): Promise<void> {
  const lines = await describeMissing(session, namespace, claims);
  if (lines.length === 0) return;
  const ids = claims.flatMap(({ name, place }) => (place.type === "trash" ? `${place.entry.id} for ${name}` : []));
  const rest =
    ids.length > 0 ? ` To take only the rest, run \`bramble volume trash restore ID\` with ${ids.join(", ")}.` : "";
  throw new UsageError(`${name} is not restored, because a part of its data is missing. ${lines.join(" ")}${rest}`);
}

async function describeMissing(
  session: RequestSession,
  namespace: string,
  claims: readonly LocatedClaim[],
): Promise<string[]> {
  const missing = claims.flatMap((claim) =>
    claim.place.type === "missing" ? { ...claim.place, claim: claim.name } : [],
  );
  if (missing.length === 0) return [];
  const { backups, problems } = await readFleetBackups(session);
  return missing.map(({ claim, why }) => {
    const { backup } = backups.find((each) => findSavedClaim(each.backup, `${namespace}/${claim}`)) ?? {};
    const saved = backup && `the backup ${backup.id} of ${formatTime(backup.timeMs)} has it`;
    const command = backup && `: \`bramble backup restore claim ${claim} -n ${namespace} --backup ${backup.id}\``;
    return `The claim ${claim} ${why}, and ${saved ?? problems[0] ?? "no backup has it"}${command ?? ""}.`;
  });
}

/** Creates a claim that has had no data, or whose volume was retained. */
async function createClaimWithoutTrash(session: RequestSession, { manifest, place }: LocatedClaim): Promise<void> {
  if (place.type !== "none" && place.type !== "retained") return;
  const { metadata, spec } = persistentVolumeClaimResource.schema.parse(manifest);
  const annotations = Object.fromEntries(
    Object.entries(metadata.annotations ?? {}).filter(([key]) => !isBoundAnnotation(key)),
  );
  // The project's folders are on that board.
  if (place.type === "none" && place.board !== undefined && isBoardClaim(metadata.name))
    annotations[selectedNodeAnnotation] = place.board;
  const volume = place.type === "retained" ? place.volume.metadata : undefined;
  // The volume keeps the claim's name, so that no other claim can take it.
  if (volume !== undefined)
    await patch(session, persistentVolumeResource, volume, {
      metadata: { resourceVersion: volume.resourceVersion },
      spec: { claimRef: { uid: null, resourceVersion: null } },
    });
  const claim: PlainObject = {
    ...manifest,
    metadata: { ...manifest.metadata, annotations },
    spec: { ...spec, volumeName: volume?.name, hold: undefined, operation: undefined },
  };
  await createIfMissing(session, claim);
}
