/** Reads the current resource usage of a board. */
import type { BoardStreams } from "#protocol/board-stream.ts";
import { type BoardUsage, boardUsageSchema } from "#protocol/board-usage.ts";
import { queryBoard } from "../streams/read-answer.ts";

/** Returns undefined if the board does not answer in time, or its answer is invalid. */
export async function readBoardUsage(
  boards: BoardStreams,
  node: string,
  signal: AbortSignal | undefined,
): Promise<BoardUsage | undefined> {
  try {
    return boardUsageSchema.parse(
      JSON.parse((await queryBoard(boards, node, { type: "usage" }, { signal })).toString()),
    );
  } catch {
    return undefined;
  }
}
