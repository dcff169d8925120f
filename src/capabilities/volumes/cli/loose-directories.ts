/** Lists and finds the directories that are in the boards' trash, or that belong to no volume. */

import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { shortDuration } from "#api/printing.ts";
import { askEveryMs, list } from "#api/typed-requests.ts";
import { boardLabel, localVolumeFinalizer } from "#api/volume-names.ts";
import { type Answer, listFacts, toIsoTime } from "#cli/answer.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { textTable } from "#cli/output.ts";
import { ApiClient } from "#client/api-client.ts";
import { byteText } from "#lib/byte-text.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { poll } from "#lib/poll.ts";
import { findStrayDirectories } from "../contract/stray-directories.ts";
import { findApplicationOfOrigin } from "../contract/volume-origin.ts";
import {
  directoryTitle,
  isRedundantData,
  type LooseDirectory,
  type Trashed,
  trashReasonText,
  type VolumeReport,
  volumeReportOf,
} from "../contract/volume-report.ts";

export type OnBoard<T extends LooseDirectory = LooseDirectory> = T & {
  readonly board: string;
  readonly isOnline: boolean;
};

const trashingMsMax = 20_000;
/** The wait for the report of a volume that was gone before the command began. A mistyped name costs this time. */
const unseenReportMsMax = 5_000;

export async function readTrash(session: ObjectSession): Promise<OnBoard<Trashed>[]> {
  const trash = await readFromBoards(session, (report) => report.trash);
  return trash.sort((one, other) => (other.timeMs ?? 0) - (one.timeMs ?? 0));
}

export async function readStrays(session: ObjectSession): Promise<OnBoard[]> {
  const volumes = await list(session, persistentVolumeResource);
  return readFromBoards(session, (report) => findStrayDirectories(report, volumes));
}

async function readFromBoards<T extends LooseDirectory>(
  session: ObjectSession,
  listOf: (report: VolumeReport) => readonly T[],
): Promise<OnBoard<T>[]> {
  return (await list(session, nodeResource)).flatMap((node) => {
    const board = node.metadata.name;
    const report = volumeReportOf(node);
    if (report === undefined) {
      session.io.err(`Warning: the report of ${board} cannot be read: use the bramble of that board's release\n`);
      return [];
    }
    if (report.unlisted > 0)
      session.io.err(`Warning: ${board} has ${report.unlisted} more directories, which appear as others are removed\n`);
    return listOf(report).map((directory) => ({ ...directory, board, isOnline: isNodeReady(node) }));
  });
}

/** Waits until the data of a just-deleted claim shows in its board's trash. An offline board keeps the volume. */
export async function waitUntilTrashed(session: ObjectSession, claim: string, namespace: string): Promise<void> {
  const claims = await list(session, persistentVolumeClaimResource, { fieldSelector: `metadata.name=${claim}` });
  const isLeaving = ({ metadata, spec }: PersistentVolume) =>
    spec.claimRef?.name === claim &&
    spec.claimRef.namespace === namespace &&
    spec.persistentVolumeReclaimPolicy === "Delete" &&
    metadata.finalizers?.includes(localVolumeFinalizer) === true &&
    !claims.some(({ metadata: { uid } }) => uid === spec.claimRef?.uid);
  let directory: string | undefined;
  await poll(session.io, { everyMs: askEveryMs, timeoutMs: trashingMsMax }, async (isLate) => {
    const leaving = (await list(session, persistentVolumeResource)).find(isLeaving);
    directory ??= leaving?.spec.local?.path.split("/").at(-1);
    const board = leaving?.metadata.labels?.[boardLabel];
    if (board !== undefined && isLate())
      throw new UsageError(
        `${board} has not put ${claim} into its trash yet: start that board, or restore a copy by its ID from \`bramble volume trash list\``,
      );
    return board === undefined;
  });
  // The report may follow the end of the volume. Until then a copy, or older data of that name, would be taken.
  const isWanted = (entry: Trashed) =>
    directory === undefined
      ? entry.id === claim ||
        (entry.origin?.claim === claim && entry.origin.namespace === namespace && rankOf(entry) === 0)
      : entry.name === directory && rankOf(entry) === 0;
  // It never comes for data that the board has not kept.
  const timeoutMs = directory === undefined ? unseenReportMsMax : trashingMsMax;
  await poll(session.io, { everyMs: askEveryMs, timeoutMs }, async (isLate) => {
    const nodes = await list(session, nodeResource);
    return isLate() || nodes.some((node) => volumeReportOf(node)?.trash.some(isWanted));
  });
}

/** Ranks a volume's own data first, then its copies, then what a move or an update has left. */
function rankOf(entry: Trashed): number {
  if (isRedundantData(entry) || entry.reason === "reassigned" || entry.update !== undefined) return 2;
  return entry.isCopy ? 1 : 0;
}

/** Throws `UsageError` if the fleet still has the volume of a claim that was not found in the trash. */
async function requireNoVolume(session: ObjectSession, claim: string, namespace: string): Promise<void> {
  const present = await new ApiClient(session.api).find(persistentVolumeClaimResource, { namespace, name: claim });
  if (present?.metadata.deletionTimestamp !== undefined)
    throw new UsageError(
      `the claim ${claim} is still being deleted, and keeps its data while pods use it: delete or scale down their workloads, then run this again`,
    );
  const retained = (await list(session, persistentVolumeResource)).find(
    ({ spec, status }) =>
      status.phase === "Released" && spec.claimRef?.name === claim && spec.claimRef.namespace === namespace,
  )?.metadata.name;
  if (retained === undefined) return;
  const free = `bramble patch pv ${retained} -p '{"spec": {"claimRef": {"uid": null}}}'`;
  throw new UsageError(
    `the data of ${claim} is not in the trash, but in the retained volume ${retained}: run \`${free}\`, and create the claim again`,
  );
}

/** Throws `UsageError` with the reason if the entry with this ID or claim has left the trash before its time. */
async function requireNotRemovedEarly(session: ObjectSession, name: string, namespace: string): Promise<void> {
  for (const node of await list(session, nodeResource)) {
    const removed = volumeReportOf(node)?.removedEarly?.find(
      ({ id, origin }) => id === name || (origin?.claim === name && origin.namespace === namespace),
    );
    if (removed === undefined) continue;
    throw new UsageError(
      `${node.metadata.name} has removed ${directoryTitle(removed)} from its trash early, because its disk needed the space: look for a backup with \`bramble backup list\``,
    );
  }
}

/**
 * Finds a trash entry by its ID, or by claim name and namespace. Prefers a volume to its copies and to the leftovers of
 * a move. Throws `UsageError` if there is none, or if several match equally.
 */
export async function findInTrash(session: ObjectSession, name: string, namespace: string): Promise<OnBoard<Trashed>> {
  const trash = await readTrash(session);
  const byId = trash.find(({ id }) => id === name);
  if (byId !== undefined) return byId;
  const named = trash.filter(({ origin }) => origin?.claim === name && origin.namespace === namespace);
  if (named.length === 0) {
    await requireNoVolume(session, name, namespace);
    await requireNotRemovedEarly(session, name, namespace);
  }
  const bestRank = Math.min(...named.map(rankOf));
  const [best, ...equals] = named.filter((entry) => rankOf(entry) === bestRank);
  if (best === undefined && /^[0-9a-f]{8}$/.test(name))
    throw new UsageError(
      `no board has the ID ${name} in its trash, so it may be restored already: see \`bramble volume trash list\` and \`bramble get pvc -A\``,
    );
  if (best === undefined)
    throw new UsageError(
      `no board has ${name} of the namespace ${namespace} in its trash: see \`bramble volume trash list\`, and \`bramble volume strays\` for retained data`,
    );
  if (equals.length > 0) {
    const ids = [best, ...equals].map(({ id }) => id).join(", ");
    throw new UsageError(
      `the trash has ${name} more than once (${ids}): give an ID from \`bramble volume trash list\``,
    );
  }
  const copy = named.find((entry) => entry.isCopy && entry.isOnline && entry.name === best.name);
  if (best.isOnline || copy === undefined) return best;
  throw new UsageError(
    `${best.board}, which has the data of ${name}, is offline: start it, or take the copy on ${copy.board}, which may lack the last changes, with \`bramble volume trash restore ${copy.id}\``,
  );
}

export function findStray(strays: readonly OnBoard[], id: string): OnBoard {
  const found = strays.find((stray) => stray.id === id) ?? strays.find((stray) => stray.name === id && !stray.isCopy);
  if (found !== undefined) return found;
  throw new UsageError(`no board has a stray directory ${id}: see \`bramble volume strays\``);
}

const heads = ["ID", "NAMESPACE", "CLAIM", "BOARD", "SIZE"];

const directoryFacts = {
  id: ({ id }) => id,
  namespace: ({ origin }) => origin?.namespace,
  claim: ({ origin }) => origin?.claim,
  isCopy: ({ isCopy }) => isCopy === true,
  isUsed: ({ isUsed }) => isUsed === true,
} satisfies Record<string, (directory: OnBoard) => unknown>;

export function describeTrash(trash: readonly OnBoard<Trashed>[], nowMs: number): Answer {
  return {
    text: trash.length === 0 ? "The trash is empty.\n" : formatTrashTable(trash, nowMs),
    items: listFacts(trash, directoryFacts, "board", "isOnline", "bytes", "keepMs", {
      time: ({ timeMs }) => toIsoTime(timeMs),
      application: ({ origin }) => findApplicationOfOrigin(origin),
      why: trashReasonText,
    }),
  };
}

export function formatTrashTable(trash: readonly OnBoard<Trashed>[], nowMs: number): string {
  const rows = trash.map((entry) => {
    const { timeMs, keepMs } = entry;
    const age = timeMs === undefined || timeMs > nowMs + 60_000 ? "-" : shortDuration(Math.max(0, nowMs - timeMs));
    const application = toOneLine(findApplicationOfOrigin(entry.origin) ?? "-", 300);
    return [...directoryTableCells(entry), age, shortDuration(keepMs), application, trashReasonText(entry)];
  });
  return textTable([[...heads, "AGE", "KEPT FOR", "APPLICATION", "WHY"], ...rows]);
}

export function describeStrays(strays: readonly OnBoard[]): Answer {
  const pathOf = ({ disk, name }: LooseDirectory) => toOneLine(disk === undefined ? name : `${disk}/${name}`, 400);
  const rows = strays.map((stray) => [...directoryTableCells(stray), pathOf(stray)]);
  return {
    text: strays.length === 0 ? "No board has a stray directory.\n" : textTable([[...heads, "VOLUME"], ...rows]),
    items: listFacts(strays, directoryFacts, "board", "isOnline", "bytes", "disk", "name"),
  };
}

function directoryTableCells({ id, name, origin, isCopy, isUsed, board, isOnline, bytes }: OnBoard): string[] {
  const cells = [
    id,
    origin?.namespace ?? "-",
    `${origin?.claim ?? name}${isCopy ? " (copy)" : ""}${isUsed ? " (in use)" : ""}`,
    isOnline ? board : `${board} (offline)`,
    bytes === undefined ? "-" : byteText(bytes),
  ];
  return cells.map((cell) => toOneLine(cell, 300));
}
