/** The rows of the tables of boards, and their filters. Pure. */
import { type BoardMark, findSeenMs, type ListedBoard, listMarks } from "#protocol/telemetry/board-list.ts";
import { type BoardVersion, createReleaseCheck } from "#protocol/telemetry/board-versions.ts";
import { type BoardStatus, boardStatusOf, hasCurrentData, lastMessageAtMs, type Moment } from "./board-status.ts";
import type { BoardState } from "./fleet-state.ts";

export interface BoardRow extends ListedBoard {
  readonly board: BoardState;
  readonly state: BoardStatus;
  /** False if the row shows the board as it was last known. */
  readonly isCurrent: boolean;
  readonly marks: readonly BoardMark[];
}

/** A row that has not changed is taken from `before`, so that the page does not draw it again. */
export function buildBoardRows(
  boards: readonly BoardState[],
  versionsByBoard: ReadonlyMap<string, readonly BoardVersion[]>,
  at: Moment,
  before: readonly BoardRow[],
): readonly BoardRow[] {
  const withRelease = createReleaseCheck(boards.flatMap(({ status }) => status?.version ?? []));
  const earlier = new Map(before.map((row) => [row.board, row]));
  const rows = boards.map((board): BoardRow => {
    const { node, status, metrics } = board;
    const state = boardStatusOf(board, at);
    const isCurrent = hasCurrentData(board, at);
    const versions = withRelease(status?.version, versionsByBoard.get(node));
    const known = earlier.get(board);
    if (known?.state === state && known.isCurrent === isCurrent && areSameVersions(known.versions, versions))
      return known;
    const listed = { node, status, metrics, versions, seenMs: findSeenMs(status, lastMessageAtMs(board)) };
    // Only the page knows that a board is silent.
    const marks = new Set([...listMarks(listed), ...(state === "ready" ? [] : (["troubled"] as const))]);
    return { ...listed, board, state, isCurrent, marks: [...marks] };
  });
  return rows.length === before.length && rows.every((row, index) => row === before[index]) ? before : rows;
}

function areSameVersions(one: readonly BoardVersion[], other: readonly BoardVersion[]): boolean {
  return one === other || JSON.stringify(one) === JSON.stringify(other);
}

export const markWords: Readonly<Record<BoardMark, string>> = {
  behind: "Behind",
  pinned: "Pinned",
  offline: "Offline",
  hot: "Hot",
  full: "Full",
  troubled: "With problems",
};

export function countMarked(rows: readonly BoardRow[], mark: BoardMark): number {
  return rows.filter(({ marks }) => marks.includes(mark)).length;
}
