/** Repeats the join of a board that waits for approval. */
import { backoffMs } from "#lib/backoff.ts";
import { ApprovalPending } from "#lib/errors.ts";
import type { CliContext, NewBoard } from "./cli-actions.ts";

export const approvalRetries = { delayMsMin: 2_000, delayMsMax: 30_000 };

/** Prints each new state once. Without `waits`, it asks once, and resolves with undefined if the board is not approved. */
export async function joinPatiently(
  join: () => Promise<NewBoard>,
  waits: boolean,
  io: CliContext,
): Promise<NewBoard | undefined> {
  let said = "";
  for (let attempt = 0; ; attempt += 1) {
    try {
      return await join();
    } catch (error) {
      if (!(error instanceof ApprovalPending)) throw error;
      if (error.message !== said) io.err(`${error.message}\n`);
      said = error.message;
      if (!waits) return undefined;
      await io.pause(backoffMs(approvalRetries, attempt, io.random));
    }
  }
}
