/** Reports a required program that was removed, before anything fails for lack of it. */

import { debianPackageOf } from "#doctor/programs.ts";
import { msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type BoardPartContext, definePart, type RunningPart, startLoop } from "#platform/board/board-part.ts";
import { isInstalled } from "#platform/host/run-command.ts";

const checkMs = 9 * pulseMs;
/** The required programs. The name server and the proxy are checked by their own parts. */
const needed = ["ip", "nft", "wg", "nsenter", "sysctl", "conntrack", "mount"];

export const programsPart = definePart({ name: "programs", start: startPrograms });

function startPrograms(context: BoardPartContext): RunningPart {
  const failure: Fault = {
    reason: "ProgramsNotChecked",
    message: "the board cannot check whether the programs that it needs are installed",
    remedy: "see dmesg on the board, and check its disk",
    condition: "Degraded",
  };
  const reconcile = async () => {
    const missing = needed.filter((program) => !isInstalled(program));
    return {
      faults: missing.length === 0 ? [] : [missingProgramsFault(missing)],
      againMs: msUntilNextInterval(context.clock, checkMs),
    };
  };
  return startLoop({ name: "programs", failure, reconcile }, context);
}

function missingProgramsFault(missing: readonly string[]): Fault {
  return {
    reason: "ProgramMissing",
    message: `the board lacks ${missing.join(", ")}, so changes of its pods and their network may not take effect`,
    remedy: `on the board, run: apt-get install --reinstall ${missing.map(debianPackageOf).join(" ")}`,
    condition: "Degraded",
  };
}
