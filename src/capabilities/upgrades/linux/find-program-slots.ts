/** Finds this program's slots from the environment variables that the starter sets. */

import { restartProgram } from "#platform/host/restart-board.ts";
import type { FoundSlots } from "../board/ports.ts";
import { ProgramSlots } from "./program-slots.ts";

export function findProgramSlots(env: NodeJS.ProcessEnv = process.env): FoundSlots {
  const { BRAMBLE_PROGRAM_DIR: directory, BRAMBLE_PACKAGE_DIR: packageDirectory } = env;
  const { BRAMBLE_STARTED_VERSION: running, BRAMBLE_SUPERVISOR: supervisor, BRAMBLE_TRIAL_SECONDS: seconds } = env;
  if (!directory || !packageDirectory)
    return {
      unavailable: "the program runs from a checkout, from npm or as a bare executable: install it with install.sh",
    };
  if (!running)
    return {
      unavailable:
        "nothing would start the program again: run it as the service bramble, or set BRAMBLE_SUPERVISOR=other under another supervisor",
    };
  const restart = () => restartProgram(supervisor);
  return {
    slots: new ProgramSlots({ directory, packageDirectory, running, trialMs: Number(seconds) * 1_000, restart }),
  };
}
