/** `bramble volume promote --board`: shows the plan for a lost board's applications, asks once, and carries it out. */

import type { RecoveryFlags } from "#capabilities/volumes/contract/volume-additions.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { UsageError } from "#lib/errors.ts";
import { prepareBoardRecovery } from "../contract/lost-board/recover-board.ts";
import { printWarnings } from "./named-applications.ts";

export async function recoverBoard(session: ObjectSession, board: string, flags: RecoveryFlags): Promise<void> {
  const { io } = session;
  const { isOnline, steps, left, lost, warnings, nextSteps, run } = await prepareBoardRecovery(session, board, flags);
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
  let startedCount = 0;
  for (const { title, startEmpty } of lost) {
    const question = `${title} has neither a copy nor a backup. Start it empty?`;
    if (flags.startEmpty !== true && (flags.yes || (await io.ask?.(question)) !== true)) continue;
    await startEmpty();
    startedCount += 1;
    io.out(`${title} starts empty.\n`);
  }
  if (startedCount < lost.length)
    io.out(`Some data is only on ${board}, so keep its card. To start without that data, add --start-empty.\n`);
  else if (steps.length + left.length === 0) io.out(`No application waits for ${board}.\n`);
  if (nextSteps.length > 0) io.out(`To replace ${board}:\n${indent(nextSteps)}`);
  if (steps.length + startedCount === 0 && left.length > 0)
    throw new UsageError(`nothing was changed: start ${board}, or remove the causes above and run this again`);
}
