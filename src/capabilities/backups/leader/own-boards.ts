/** Decides which boards' own claims a run leaves out, and says so in the schedule's status. Pure. */

import { isNodeReady, type Node } from "#api/kinds/node.ts";
import { isMetered } from "#capabilities/volumes/contract/suited-boards.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { BackupError } from "../contract/backup-jobs.ts";
import {
  type BackedUpBoard,
  type BackupScheduleSpec,
  meteredReason,
  offlineReason,
  removedReason,
  unfinishedReason,
} from "../contract/backup-schedule.ts";
import { listsFormerFolder } from "../contract/claim-backup.ts";
import { findListedRoot } from "../contract/path-key.ts";
import type { Entries } from "../contract/source-entries.ts";
import { awaitsCatchUp, isFailure } from "./plan.ts";
import { ownBoardOfSource, type Source } from "./sources.ts";

const boardsNamedMax = 5;

export const ownBoardOfflineError = new BackupError(offlineReason, "its board is not connected");
export const unfinishedError = new BackupError(unfinishedReason, "its board is slow, and goes on in a further run");
const removedError = new BackupError(removedReason, "its board is no longer in the fleet");
const meteredError = new BackupError(meteredReason, "its board is metered");

/** The board whose own claims or folders are in the group; undefined for any other group. */
export function ownBoardOfGroup(group: readonly Source[]): string | undefined {
  return group.flatMap((source) => ownBoardOfSource(source) ?? [])[0];
}

/** Why a member of a board's own group is not saved now. A metered board still saves what `hostPaths` asks for. */
export function explainLeftOut(
  spec: BackupScheduleSpec,
  source: Source,
  node: Node | undefined,
): BackupError | undefined {
  if (node === undefined) return removedError;
  const isListed =
    source.type === "path" ? findListedRoot(spec.hostPaths, source) : listsFormerFolder(spec, source.claim);
  if (isMetered(node) && spec.includeMetered !== true && !isListed) return meteredError;
  return isNodeReady(node) ? undefined : ownBoardOfflineError;
}

/** Whether the data should have been saved, and was not. */
function isMissed(reason: string | undefined): boolean {
  return awaitsCatchUp(reason) || isFailure(reason);
}

/** Lists the boards whose own data is not all saved. What `before` says about their repositories stays. */
export function listUnsavedBoards(
  keysByBoard: ReadonlyMap<string, readonly string[]>,
  entries: Entries,
  before: readonly BackedUpBoard[],
  now: string,
): BackedUpBoard[] {
  const known = new Map(before.map((board) => [board.name, board]));
  return [...new Set([...keysByBoard.keys(), ...known.keys()])].sort().flatMap((name) => {
    const { since = now, repositoryProblem, isDamaged } = known.get(name) ?? {};
    const repository = repositoryProblem === undefined ? undefined : { name, repositoryProblem, isDamaged };
    const unsaved = (keysByBoard.get(name) ?? [])
      .flatMap((key) => entries.get(key) ?? [])
      .filter((each) => each.reason);
    const missed = unsaved.filter(({ reason }) => isMissed(reason));
    const [first] = [...missed, ...unsaved];
    if (first === undefined) return repository ?? [];
    const [oldest] = (missed.length > 0 ? missed : unsaved).map(({ time = "" }) => time).sort();
    const missing = { reason: first.reason, time: oldest || undefined, since: missed.length > 0 ? since : undefined };
    return { name, ...missing, ...repository };
  });
}

/** Returns one clause for each cause. The length does not grow with the fleet. */
export function describeUnsavedBoards(boards: readonly BackedUpBoard[]): string[] {
  const describe = (reason: string, cause: string) => {
    const names = boards.filter((board) => board.reason === reason).map(({ name }) => name);
    return names.length === 0 ? [] : `the own claims of ${formatBoardNames(names, boardsNamedMax)} are not: ${cause}`;
  };
  return [
    describe(offlineReason, "a board that is not connected is saved when it returns"),
    describe(unfinishedReason, "a slow board goes on in a further run"),
    describe(meteredReason, "a metered board is saved only with spec.includeMetered"),
    describe(removedReason, "a board that is no longer in the fleet keeps its earlier backups"),
  ].flat();
}
