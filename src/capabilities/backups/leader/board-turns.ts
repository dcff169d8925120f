/** Gives each board a turn to save its own claims, so that a slow one keeps neither the others nor their backup waiting. */

import type { Clock } from "#lib/clock.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { unfinishedError } from "./own-boards.ts";

/** More would only divide the repository's link. */
const boardsAtOnceMax = 8;
/** restic records what it has uploaded every ten minutes, so the next turn repeats little. */
const turnMs = 30 * 60_000;
const recheckMs = 60_000;
/** Each report writes the whole status, which has every claim. */
const reportGapMs = 30_000;

export interface Turns {
  readonly clock: Clock;
  /** `ended` aborts with a `BackupError` when the board's turn is over. */
  save(board: string, ended: AbortSignal): Promise<void>;
  /** Whether anything waits for the end of this run. A turn lasts for as long as nothing does. */
  isAwaited(): boolean;
  report(step: string): Promise<void>;
}

export async function saveInTurns(boards: readonly string[], { clock, save, isAwaited, report }: Turns): Promise<void> {
  let begunCount = 0;
  let doneCount = 0;
  let reportedMs = Number.NEGATIVE_INFINITY;
  await inParallel(boards, boardsAtOnceMax, async (board) => {
    begunCount += 1;
    if (clock.monotonicMs() - reportedMs >= reportGapMs) {
      reportedMs = clock.monotonicMs();
      await report(`saving the boards' own claims (${doneCount} of ${boards.length} done)`);
    }
    const turn = new AbortController();
    const endIfAwaited = () => {
      if (begunCount < boards.length || isAwaited()) turn.abort(unfinishedError);
      else cancel = clock.after(recheckMs, endIfAwaited);
    };
    let cancel = clock.after(turnMs, endIfAwaited);
    await save(board, turn.signal).finally(() => cancel());
    doneCount += 1;
  });
}
