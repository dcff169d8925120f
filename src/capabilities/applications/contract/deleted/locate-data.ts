/** Finds a deleted application by its name, and the data of each of its claims. */

import { namespaceResource } from "#api/kinds/namespace.ts";
import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { formatTime } from "#api/meta/time.ts";
import { isBoardClaim } from "#api/rules/applications/board-claim.ts";
import { listApplications } from "#api/rules/applications/read-applications.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { askEveryMs, find, list, type RequestSession } from "#api/typed-requests.ts";
import { isClaimObject } from "#capabilities/compose/contract/workload-data.ts";
import type { PlacedDirectory } from "#capabilities/volumes/contract/claim-from-directory.ts";
import { isAtLeast } from "#capabilities/volumes/contract/position.ts";
import { beginWithAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { buildVolumeOrigin, findApplicationOfOrigin } from "#capabilities/volumes/contract/volume-origin.ts";
import { type LooseDirectory, type Trashed, volumeReportOf } from "#capabilities/volumes/contract/volume-report.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import {
  type DeletedApplication,
  type FormerVolume,
  isDirectoryOf,
  isLastDataOf,
  listRecords,
  type StoredRecord,
} from "./deleted-application.ts";

export type TrashedOnBoard = Trashed & { readonly board: string; readonly isOnline: boolean };

export function listTrash(nodes: readonly Node[]): TrashedOnBoard[] {
  return nodes.flatMap((node) =>
    (volumeReportOf(node)?.trash ?? []).map((entry) => ({
      ...entry,
      board: node.metadata.name,
      isOnline: isNodeReady(node),
    })),
  );
}

export function hasDataIn(trash: readonly Trashed[], { namespace, volumes }: DeletedApplication): boolean {
  return volumes.some((volume) => trash.some((entry) => isLastDataOf(entry, namespace, volume)));
}

/** `name` may be a record's ID. Without `namespace`, it looks in all. Throws `UsageError` unless one matches. */
export async function findDeletedApplication(
  session: RequestSession,
  name: string,
  namespace: string | undefined,
): Promise<StoredRecord> {
  const records = await listRecords(session.request).catch(ignoreStatus(httpStatus.forbidden));
  if (records === undefined) {
    const command = `bramble volume trash restore app/${name}${namespace === undefined ? "" : ` -n ${namespace}`}`;
    throw new UsageError(`only an administrator may restore from the trash: ask one to run \`${command}\``);
  }
  const named = records.filter(
    ({ id, deleted }) =>
      [id, deleted.name, `${deleted.type}:${deleted.name}`].includes(name) &&
      (namespace ?? deleted.namespace) === deleted.namespace,
  );
  const trash = listTrash(await list(session, nodeResource));
  const [newest] = named;
  if (newest === undefined) throw new UsageError(await explainMissingRecord(session, trash, name, namespace));
  // Data that is on its way to the trash counts too: the newest record may be that of an empty successor.
  const volumes = await list(session, persistentVolumeResource);
  const hasData = ({ deleted }: StoredRecord) =>
    hasDataIn(trash, deleted) ||
    volumes.some((volume) => isLeaving(volume) && deleted.volumes.some((each) => each.name === volume.metadata.name));
  const choices = Array.from(
    Map.groupBy(named, ({ deleted }) => `${deleted.namespace} ${deleted.type}`).values(),
  ).flatMap((same) => (same.some(hasData) ? same.filter(hasData) : same.slice(0, 1)));
  if (choices.length <= 1) return choices[0] ?? newest;
  const lines = choices.map(
    ({ id, deleted }) => `app/${id} (in ${deleted.namespace}, ${formatTime(deleted.deletedMs)})`,
  );
  throw new UsageError(`${name} was deleted more than once: run this again with one of ${lines.join(", ")}`);
}

async function explainMissingRecord(
  session: RequestSession,
  trash: readonly Trashed[],
  name: string,
  namespace: string | undefined,
): Promise<string> {
  const ids = trash
    .filter(
      ({ origin }) =>
        findApplicationOfOrigin(origin) === name && (namespace ?? origin?.namespace) === origin?.namespace,
    )
    .filter(({ isCopy, reason }) => isCopy !== true && reason === "deleted")
    .map(({ id }) => id);
  if (ids.length > 0)
    return `the trash has only the data of ${name}: run \`bramble volume trash restore ID\` for ${ids.join(", ")}, then apply its files`;
  const present = (await listApplications(session.request, namespace)).find((each) => each.name === name);
  if (present !== undefined)
    return `${name} exists in the namespace ${present.namespace}, and the trash has no deleted one: see \`bramble status\``;
  return `the trash has no application ${name}: see \`bramble volume trash list\`, or look for a backup with \`bramble backup list\``;
}

/**
 * Where a claim's data is. `back`: the claim exists, and has it. `none`: the claim never had any.
 * `own`: it is a board's own claim, and gets its data by an order, for which no other board waits. */
export type DataPlace =
  | { readonly type: "back" }
  | { readonly type: "none"; readonly board: string | undefined }
  | { readonly type: "trash"; readonly entry: TrashedOnBoard; readonly present: PersistentVolumeClaim | undefined }
  | { readonly type: "own"; readonly directory: PlacedDirectory; readonly present: PersistentVolumeClaim | undefined }
  | { readonly type: "retained"; readonly volume: PersistentVolume }
  | { readonly type: "missing"; readonly why: string; readonly waitMs: number };

export interface LocatedClaim {
  readonly manifest: PlainObject;
  readonly name: string;
  readonly place: DataPlace;
}

interface Fleet {
  readonly nodes: readonly Node[];
  readonly volumes: readonly PersistentVolume[];
  readonly claims: readonly PersistentVolumeClaim[];
}

/** Pods get 30 seconds to end by default, and their claims go afterwards. */
const deletionMsMax = 90_000;
/** A board's report may follow the end of a volume. */
const reportMsMax = 10_000;

/** Waits for a deletion that is under way. Throws `UsageError` if the namespace does not end. */
export async function locateData(session: RequestSession, deleted: DeletedApplication): Promise<LocatedClaim[]> {
  const { namespace, objects } = deleted;
  let lastDeletionMs = session.io.nowMs();
  return poll(session.io, { everyMs: askEveryMs, timeoutMs: deletionMsMax }, async (isLate) => {
    const home = await find(session, namespaceResource, namespace);
    if (home?.metadata.deletionTimestamp !== undefined) {
      lastDeletionMs = session.io.nowMs();
      if (!isLate()) return undefined;
      throw new UsageError(
        `the namespace ${namespace} is still being deleted: see \`bramble describe namespace ${namespace}\`, then run this again`,
      );
    }
    const fleet = {
      claims: await list(session, persistentVolumeClaimResource, {}, namespace),
      volumes: await list(session, persistentVolumeResource),
      nodes: await list(session, nodeResource),
    };
    const located = objects
      .filter(isClaimObject)
      .map((manifest) => ({ manifest, name: manifest.metadata.name ?? "", place: locate(manifest, deleted, fleet) }));
    const waitMs = Math.max(0, ...located.map(({ place }) => (place.type === "missing" ? place.waitMs : 0)));
    if (waitMs === deletionMsMax) lastDeletionMs = session.io.nowMs();
    return isLate() || session.io.nowMs() - lastDeletionMs >= waitMs ? located : undefined;
  });
}

function locate({ metadata }: PlainObject, { namespace, volumes }: DeletedApplication, fleet: Fleet): DataPlace {
  const findVolume = (name: string) => fleet.volumes.find((each) => each.metadata.name === name);
  const missing = (why: string, waitMs = 0) => ({ type: "missing", why, waitMs }) as const;
  const present = fleet.claims.find((each) => each.metadata.name === metadata.name);
  if (present?.metadata.deletionTimestamp !== undefined)
    return missing("is still being deleted, because pods use it", deletionMsMax);
  if (present !== undefined && present.metadata.uid === metadata.uid) return { type: "back" };
  const former = volumes.find(({ claim }) => claim === metadata.name);
  const unused =
    present === undefined ? ({ type: "none", board: former?.board } as const) : ({ type: "back" } as const);
  if (former === undefined) return unused;
  if (present?.spec.volumeName === former.name) return { type: "back" };
  const volume = findVolume(former.name);
  const isOnline = fleet.nodes.some((node) => node.metadata.name === former.board && isNodeReady(node));
  const own = listTrash(fleet.nodes).filter((entry) => isLastDataOf(entry, namespace, former));
  const copy = own.find(({ isCopy, isOnline }) => isCopy === true && isOnline);
  const hint = copy === undefined ? "" : ` (${copy.board} has a copy: \`bramble volume trash restore ${copy.id}\`)`;
  if (volume !== undefined && volume.spec.persistentVolumeReclaimPolicy === "Retain") {
    const isFree = [undefined, metadata.uid].includes(volume.spec.claimRef?.uid) && present === undefined;
    return isFree ? { type: "retained", volume } : missing(`has its data in the retained volume ${former.name}`);
  }
  const entry = own.find(({ isCopy }) => isCopy !== true);
  const presentVolume = volumeOfClaim(present, findVolume);
  if (presentVolume?.metadata.annotations?.[beginWithAnnotation] === former.name) return { type: "back" };
  const board = ownBoardOf({ metadata });
  const directory = entry ?? (volume && !isOnline && former.hadDirectory ? describeDirectory(volume) : undefined);
  if (board !== undefined && directory !== undefined && presentVolume === undefined)
    return { type: "own", directory: { ...directory, id: former.name, board }, present };
  if (entry?.isOnline === true) return { type: "trash", entry, present };
  if (hasDataOf(presentVolume, former)) return { type: "back" };
  if (board !== undefined && !isOnline && !former.hadDirectory) return unused;
  if (entry !== undefined || (volume !== undefined && !isOnline))
    return missing(`is on ${entry?.board ?? former.board}, which is offline${hint}`);
  if (volume !== undefined) return missing(`has not reached the trash of ${former.board} yet`, deletionMsMax);
  if (!former.hadDirectory || isBoardClaim(former.claim)) return unused;
  const remover = fleet.nodes.find((node) =>
    volumeReportOf(node)?.removedEarly?.some((each) => isDirectoryOf(each, namespace, former)),
  );
  if (remover === undefined) return missing(`is in no board's trash${hint}`, reportMsMax);
  return missing(`has left the trash of ${remover.metadata.name} early, because its disk needed the space${hint}`);
}

/** The directory of a deleted volume, which its board has not put into the trash yet. */
function describeDirectory(volume: PersistentVolume): Omit<LooseDirectory, "id"> {
  const path = volume.spec.local?.path ?? "";
  const disk = path.startsWith("/") ? path.slice(0, path.lastIndexOf("/")) : undefined;
  return { name: volume.metadata.name, disk, origin: buildVolumeOrigin(volume) };
}

/** Whether a person, a backup or an interrupted run of this restore has given the volume that data already. */
function hasDataOf(volume: PersistentVolume | undefined, { position }: FormerVolume): boolean {
  const present = volume?.status.position;
  return position !== undefined && (present?.lineage === position.lineage || isAtLeast(present, position));
}

function isLeaving({ metadata, status }: PersistentVolume): boolean {
  return metadata.deletionTimestamp !== undefined || status.phase === "Released";
}
