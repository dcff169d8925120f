/** What lets a small machine start a large lab. */
import { existsSync, readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { UsageError } from "#lib/errors.ts";
import { inParallel } from "#lib/in-parallel.ts";

/** With more at a time, none is done sooner, and each may miss its time limit. */
const boardsAtOnce = Math.max(4, 2 * availableParallelism());
const neighboursLimit = "/proc/sys/net/ipv4/neigh/default/gc_thresh3";

/** Does work that needs the processor for each board, a few at a time. */
export function forEachBoard<Board>(boards: readonly Board[], work: (board: Board) => Promise<unknown>): Promise<void> {
  return inParallel(boards, boardsAtOnce, async (board) => void (await work(board)));
}

/** Throws `UsageError` if the kernel's one table of neighbours, which all namespaces share, would overflow and lose packets. */
export function checkNeighbourTable(boards: number, lans: number): void {
  // A container does not see the limit.
  if (!existsSync(neighboursLimit) || boards ** 2 / lans < Number(readFileSync(neighboursLimit, "utf8"))) return;
  throw new UsageError(
    `The kernel remembers too few neighbours for ${boards} boards: ` +
      "sysctl -w net.ipv4.neigh.default.gc_thresh2=65536 net.ipv4.neigh.default.gc_thresh3=131072",
  );
}
