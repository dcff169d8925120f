/** What the clocks of a lab's boards need: a time server, and offsets as people type them. */
import { join } from "node:path";
import { parseDurationMs } from "#lib/duration-text.ts";
import { UsageError } from "#lib/errors.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { BoardClock } from "./board-clock.ts";
import { boardNamespace, boardPaths, namespacePath } from "./lab-names.ts";

const timeServerSeconds = 5;
/** board-clock.c needs dates after 2001. */
const offsetDaysMax = 9_000;

/** A board that has booted learns the true time in some seconds, if it still has power and a link then. Does not wait for that. */
export async function askTimeServer(lab: string, board: string): Promise<void> {
  if (!new BoardClock(lab, board).awaitsTimeServer) return;
  const log = join(boardPaths(lab, board).logs, "init.log");
  const later = `(sleep ${timeServerSeconds}; ip link show eth0 | grep -q LOWER_UP && "$@") >>${log} 2>&1 </dev/null &`;
  const answer = [process.execPath, join(import.meta.dirname, "synchronize-clock.ts"), lab, board];
  // Only in the board's network: it has the machine's date, and ends with the board's power.
  const network = `--net=${namespacePath(boardNamespace(lab, board))}`;
  await runCommand(["nsenter", network, "setsid", "--wait", "sh", "-c", later, "sh", ...answer]);
}

/** Reads `-1h`, `+30d` or `0`. Throws `UsageError` for other texts. */
export function parseOffsetMs(text: string): number {
  if (text === "0") return 0;
  const lengthMs = /^[+-]/.test(text) ? parseDurationMs(text.slice(1)) : undefined;
  if (lengthMs === undefined) {
    throw new UsageError(
      `'${text}' is no offset: use a sign and s, m, h or d, as in -1h or +30d, or 0 for the true time`,
    );
  }
  if (lengthMs > offsetDaysMax * 86_400_000) {
    throw new UsageError(`The offset '${text}' is too large: a clock moves by at most ${offsetDaysMax}d`);
  }
  return text.startsWith("-") ? -lengthMs : lengthMs;
}
