/** `bramble volume promote --board`: shows the plan for a lost board's applications, asks once, and carries it out. */
import type { ObjectSession } from "../../../cli/objects/object-session.ts";
import { UsageError } from "../../../lib/errors.ts";
import { prepareBoardRecovery } from "../contract/lost-board/recover-board.ts";
import { printWarnings } from "./named-applications.ts";

export async function recoverBoard(
  session: ObjectSession,
  board: string,
  flags: { readonly to?: string; readonly yes: boolean },
): Promise<void> {
  const { io } = session;
  const { isOnline, steps, left, warnings, nextSteps, run } = await prepareBoardRecovery(session, board, flags.to);
  const indent = (lines: readonly string[]) => lines.map((line) => `  ${line}\n`).join("");
  const heading = isOnline ? `These get the data that ${board} lacks` : `These go on without ${board}`;
  if (steps.length > 0) io.out(`${heading}:\n${indent(steps)}`);
  if (left.length > 0) io.out(`These are left as they are:\n${indent(left)}`);
  printWarnings(session, warnings);
  if (steps.length > 0) {
    if (!isOnline) io.out(`If ${board} returns with its data, it puts that aside. Nothing is merged or deleted.\n`);
    if (!flags.yes && (await io.ask?.("Go on?")) !== true)
      throw new UsageError("nothing was changed: confirm with --yes");
    const failures = await run();
    for (const failure of failures) io.err(`Failed: ${failure}\n`);
    if (failures.length > 0)
      throw new UsageError(`not all applications of ${board} go on: remove the causes above, then run this again`);
  }
  if (left.length > 0)
    io.out(`Some data is only on ${board}. Keep its card: \`bramble volume status\` shows what is lost with it.\n`);
  else if (steps.length === 0) io.out(`No application waits for ${board}.\n`);
  if (nextSteps.length > 0) io.out(`To replace ${board}:\n${indent(nextSteps)}`);
  if (steps.length === 0 && left.length > 0)
    throw new UsageError(`nothing was changed: start ${board}, or remove the causes above and run this again`);
}
