/** Restores the own data of many boards, one after the other. A board that is away or fails holds up no other. */

import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { find, type RequestSession } from "#api/typed-requests.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { FleetUnreachableError, UsageError } from "#lib/errors.ts";

interface Boards {
  readonly connected: readonly string[];
  readonly away: readonly string[];
}

/** Says which boards a restore is about to touch. Those that are no longer in the fleet are left out. */
export async function sortOutBoards(session: RequestSession, names: readonly string[]): Promise<Boards> {
  const connected: string[] = [];
  const away: string[] = [];
  const removed: string[] = [];
  for (const name of names.toSorted()) {
    const node = await find(session, nodeResource, name);
    (node === undefined ? removed : isNodeReady(node) ? connected : away).push(name);
  }
  const { io } = session;
  if (connected.length > 0) io.err(`These boards get their own data back, one at a time: ${connected.join(", ")}.\n`);
  if (away.length > 0) io.err(`Warning: these boards are not connected, and keep their data: ${away.join(", ")}\n`);
  if (removed.length > 0) io.err(`These boards are no longer in the fleet: ${formatBoardNames(removed)}.\n`);
  return { connected, away };
}

/** Returns the boards that were not restored. Ctrl-C ends the whole restore. */
export function restoreBoards(
  { io }: RequestSession,
  { connected, away }: Boards,
  restore: (board: string) => Promise<void>,
): Promise<string[]> {
  return io.interruptible(async (signal) => {
    const missed = [...away];
    for (const board of connected) {
      signal.throwIfAborted();
      await restore(board).catch((thrown: unknown) => {
        if (signal.aborted || !(thrown instanceof UsageError) || thrown instanceof FleetUnreachableError) throw thrown;
        io.err(`Warning: ${board} is not restored: ${thrown.message}\n`);
        missed.push(board);
      });
    }
    return missed.sort();
  });
}

/** Throws `UsageError` with the command for a missed board. Repeating the whole restore would take the others back again. */
export function requireAllBoards(missed: readonly string[], command: string): void {
  const [first] = missed;
  if (first === undefined) return;
  throw new UsageError(
    `the own data of ${formatBoardNames(missed)} is not restored: restore each of these boards when it is ready, as with \`${command} --board ${first}\``,
  );
}
