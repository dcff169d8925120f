/**
 * Runs `wg` in a way that works under AppArmor (Ubuntu 25.04 and later), which denies it files outside `/etc/wireguard`
 * and the sockets that Node uses for a child's streams. Pipes are allowed, so a shell creates them.
 */
import { CommandError, missingProgramError, type RunCommand } from "../host/run-command.ts";

/** The timeout for `wg`, which would wait forever if wireguard-go is frozen. */
export const answerSeconds = 10;
/** The exit status of `timeout` when the time is up. */
export const timeoutStatus = 124;
const notFoundStatus = 127;

/** The shell script that runs `wg` with a timeout. `$0` is the program whose output is piped into `wg`. */
const script = `if said=$($0 | timeout ${answerSeconds} wg "$@" 2>&1); then printf '%s\\n' "$said"; else
  status=$?
  printf '%s\\n' "$said" >&2
  exit $status
fi`;

/** The file name with which `wg` reads its standard input. */
export const inputPath = "/dev/stdin";

/** Returns the output of `wg`. Throws as `run` does. */
export function runWg(run: RunCommand, args: readonly string[], input?: string): Promise<string> {
  return run(["sh", "-c", script, input === undefined ? ":" : "cat", ...args], input).catch((error: unknown) => {
    throw error instanceof CommandError && error.status === notFoundStatus ? missingProgramError("wg") : error;
  });
}
