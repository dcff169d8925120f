/** `bramble volume trash empty` and `bramble volume discard`: annotates the boards' Nodes, and waits. */

import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { askEveryMs, find, patch, read, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import { isAtLeast } from "../contract/position.ts";
import { warnOfFullTrash } from "../contract/trash-space.ts";
import { discardAnnotation } from "../contract/volume-names.ts";
import { volumeReportOf } from "../contract/volume-report.ts";
import { requireUnusedStray } from "./directory-users.ts";
import { findStray, formatTrashTable, type OnBoard, readStrays, readTrash } from "./loose-directories.ts";

export interface EmptyFlags {
  readonly board?: string;
  readonly namespace?: string;
  readonly yes: boolean;
}

const discardMsMax = 600_000;

/** Permanently removes the trash entries with these IDs or, without IDs, all that match the flags. */
export async function emptyTrash(session: ObjectSession, ids: readonly string[], flags: EmptyFlags): Promise<void> {
  const { io } = session;
  if (flags.board !== undefined) await read(session, nodeResource, flags.board);
  const listed = (await readTrash(session)).filter(
    ({ board, origin }) =>
      (flags.board ?? board) === board && (flags.namespace === undefined || flags.namespace === origin?.namespace),
  );
  const unknown = ids.find((id) => !listed.some((entry) => entry.id === id));
  if (unknown !== undefined)
    throw new UsageError(`the trash has no directory with the ID ${unknown}: see \`bramble volume trash list\``);
  const chosen = listed.filter(({ id }) => ids.length === 0 || ids.includes(id));
  if (chosen.length === 0) return io.out("The trash is empty.\n");
  io.out(formatTrashTable(chosen, io.nowMs()));
  if (!flags.yes && (await io.ask?.("Remove this data permanently?")) !== true)
    throw new UsageError("nothing was removed: confirm with --yes");
  await discardDirectories(session, chosen);
  io.out(`Removed ${chosen.length} ${chosen.length === 1 ? "directory" : "directories"} from the trash.\n`);
}

export async function discardStray(session: ObjectSession, id: string): Promise<void> {
  const stray = findStray(await readStrays(session), id);
  await requireUnusedStray(session, stray);
  await warnOfFullTrash(session, [{ ...stray, title: `the directory ${stray.id}` }]);
  await discardDirectories(session, [stray]);
  session.io.out(`The directory is in the trash of ${stray.board} now.\n`);
  const volume = await find(session, persistentVolumeResource, stray.name);
  const { name, namespace } = volume?.spec.claimRef ?? {};
  if (name !== undefined && isAtLeast(stray.position, volume?.status.position))
    session.io.err(
      `Warning: it has the newest data of ${name}, whose pods wait until you choose: see \`bramble describe pvc ${name} -n ${namespace}\`\n`,
    );
}

/** Makes online boards discard the directories. Afterwards, throws `UsageError` if some boards are offline. */
async function discardDirectories(session: ObjectSession, directories: readonly OnBoard[]): Promise<void> {
  const online = directories.filter(({ isOnline }) => isOnline);
  await session.io.interruptible(async (signal) => {
    for (const [board, own] of Map.groupBy(online, (directory) => directory.board)) {
      const ids = own.map(({ id }) => id);
      try {
        await waitUntilDiscarded(session, board, ids, signal);
      } finally {
        await setDiscardAnnotation(session, board, null);
      }
    }
  });
  const offline = new Set(directories.filter(({ isOnline }) => !isOnline).map(({ board }) => board));
  if (offline.size > 0)
    throw new UsageError(`nothing was changed on ${[...offline].join(", ")}: run this again when it is online`);
}

async function waitUntilDiscarded(
  session: ObjectSession,
  board: string,
  ids: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  await poll(session.io, { everyMs: askEveryMs, timeoutMs: discardMsMax, signal }, async (isLate) => {
    const node = await retryUntilVoterAnswers(session, () => read(session, nodeResource, board));
    const { trash = [], strays = [] } = volumeReportOf(node) ?? {};
    if (![...trash, ...strays].some(({ id }) => ids.includes(id))) return true;
    if (strays.some(({ id, isUsed }) => isUsed === true && ids.includes(id)))
      throw new UsageError(
        `a pod on ${board} has begun to use the directory, so it stays: see \`bramble volume strays\``,
      );
    if (isLate()) throw new UsageError(`${board} still has the data: see \`bramble describe board ${board}\``);
    // Adds the IDs to the annotation on each poll, because another command may have cleared it or left its own IDs.
    const ordered = node.metadata.annotations?.[discardAnnotation]?.split(",") ?? [];
    const unordered = ids.filter((id) => !ordered.includes(id));
    if (unordered.length > 0) await setDiscardAnnotation(session, board, [...ordered, ...unordered].join(","));
    return false;
  });
}

function setDiscardAnnotation(session: ObjectSession, board: string, ids: string | null): Promise<void> {
  const body = { metadata: { annotations: { [discardAnnotation]: ids } } };
  return retryUntilVoterAnswers(session, () => patch(session, nodeResource, { name: board }, body));
}
