/** Warns before data goes to a trash that may have no space for it. */

import { z } from "zod";
import { type ApiPlace, apiPath } from "#api/api-path.ts";
import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { boardsWithData, reclaimActionOf } from "#api/rules/volumes/reclaiming.ts";
import { find, list, type RequestSession, warn } from "#api/typed-requests.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { ClaimName } from "./claim-groups.ts";
import { ownDiskPath } from "./directory-names.ts";
import { trashRetentionMs } from "./trash-time.ts";
import { volumeReportOf } from "./volume-report.ts";

/** A board's answer: for each of its disks, how many bytes can still be written before the trash makes way. */
export const trashSpaceSchema = z.object({
  disks: z.array(z.object({ disk: z.string().optional(), bytes: z.number() })),
});
export type TrashSpace = z.infer<typeof trashSpaceSchema>;

/** Data that is about to go to the trash of a board. */
export interface TrashedData {
  /** For example `the data of shop/notes`. */
  readonly title: string;
  readonly board: string;
  /** The directory of volumes, unless it is on the board's own disk. */
  readonly disk?: string | undefined;
  /** The size of the data that replaces it on the same disk. */
  readonly incomingBytes?: number | undefined;
}

/** Returns the warning; undefined if the board knows of no lack of space. Without an `answer`, its last report counts. */
export function describeFullTrash(
  { title, board, disk, incomingBytes = 0 }: TrashedData,
  node: Node,
  answer?: TrashSpace,
): string | undefined {
  const spareBytes = (answer?.disks ?? volumeReportOf(node)?.room)?.find((each) => each.disk === disk)?.bytes;
  if (spareBytes === undefined || spareBytes > incomingBytes) return undefined;
  const place = disk === undefined ? `the disk of ${board}` : `${disk} on ${board}`;
  return `${place} is nearly full, so its trash may not keep ${title}: if you may need that data, save it or free some space first`;
}

/** The present data of the volume on its board; nothing if its class keeps no trash. */
export function listDataOfVolume(volume: PersistentVolume): readonly TrashedData[] {
  if (trashRetentionMs(volume) === 0) return [];
  const { metadata, spec } = volume;
  const title = `the data of ${spec.claimRef?.namespace}/${spec.claimRef?.name}`;
  const board = metadata.labels?.[boardLabel];
  if (board === undefined) return (boardsWithData(volume) ?? []).map((used) => ({ title, board: used }));
  const [, disk] = /^(\/.*)\/[^/]+$/.exec(spec.local?.path ?? "") ?? [];
  return [{ title, board, disk: disk === ownDiskPath ? undefined : disk }];
}

/** The data that goes to the trash when the volume's claim is deleted. */
export function listDataOfDeletedClaim(volume: PersistentVolume): readonly TrashedData[] {
  const isProvisioned = volume.metadata.labels?.[boardLabel] !== undefined;
  const isTrashed = isProvisioned
    ? volume.spec.persistentVolumeReclaimPolicy === "Delete"
    : reclaimActionOf(volume) !== undefined;
  return isTrashed ? listDataOfVolume(volume) : [];
}

type Session = RequestSession & { readonly io: { readonly terminalColumns?: number | undefined } };

/** The time that a person at a terminal gets to interrupt the command. A question would stop existing scripts. */
const graceMs = 5_000;

/** Asks each board, because its disk may have filled a moment ago. Nodes that the user may not read give no warning. */
export async function listFullTrashWarnings(session: RequestSession, data: readonly TrashedData[]): Promise<string[]> {
  const warnings: string[] = [];
  for (const [board, own] of Map.groupBy(data, (each) => each.board)) {
    const node = await find(session, nodeResource, board).catch(() => undefined);
    if (node === undefined) continue;
    const answer = isNodeReady(node) ? await askBoard(session, board) : undefined;
    warnings.push(...own.flatMap((each) => describeFullTrash(each, node, answer) ?? []));
  }
  return warnings;
}

/** Returns undefined for a board that does not answer, and for a user who may not ask. */
async function askBoard({ request }: RequestSession, name: string): Promise<TrashSpace | undefined> {
  const path = apiPath({ resource: "nodes", name }, "proxy/trash-space");
  return trashSpaceSchema.safeParse(await request({ method: "GET", path }).catch(() => undefined)).data;
}

/** Like `listDataOfVolume`, for some files of the claim. */
export async function listDataOfFiles(session: RequestSession, { namespace, name }: ClaimName): Promise<TrashedData[]> {
  const claim = await find(session, persistentVolumeClaimResource, name, namespace).catch(() => undefined);
  const { volumeName } = claim?.spec ?? {};
  const volume = volumeName && (await find(session, persistentVolumeResource, volumeName).catch(() => undefined));
  return (volume ? listDataOfVolume(volume) : []).map((data) => ({ ...data, title: `the former files of ${name}` }));
}

/** Prints the warnings. */
export async function warnOfFullTrash(session: Session, data: readonly TrashedData[]): Promise<void> {
  const { io } = session;
  const warnings = await listFullTrashWarnings(session, data);
  for (const warning of warnings) warn(io, warning);
  if (warnings.length === 0 || io.terminalColumns === undefined) return;
  io.err(`Going on in ${graceMs / 1_000} seconds. Ctrl-C stops this, and changes nothing.\n`);
  await io.pause(graceMs);
}

/** Like `warnOfFullTrash`, before the claims with these PersistentVolumes are deleted. */
export async function warnBeforeDeletingClaims(session: Session, volumeNames: readonly string[]): Promise<void> {
  const data: TrashedData[] = [];
  for (const name of volumeNames) {
    const volume = await find(session, persistentVolumeResource, name).catch(() => undefined);
    if (volume !== undefined) data.push(...listDataOfDeletedClaim(volume));
  }
  await warnOfFullTrash(session, data);
}

/** Like `warnBeforeDeletingClaims`, for the claims and namespaces among any objects. */
export async function warnBeforeDeletingObjects(session: Session, places: readonly ApiPlace[]): Promise<void> {
  const volumeNames = new Set<string>();
  for (const { resource, namespace, name } of places) {
    if (resource !== "namespaces" && resource !== "persistentvolumeclaims") continue;
    const query = resource === "namespaces" ? {} : { fieldSelector: `metadata.name=${name}` };
    const within = resource === "namespaces" ? name : namespace;
    for (const { spec } of await list(session, persistentVolumeClaimResource, query, within).catch(() => []))
      if (spec.volumeName !== undefined) volumeNames.add(spec.volumeName);
  }
  await warnBeforeDeletingClaims(session, [...volumeNames]);
}
