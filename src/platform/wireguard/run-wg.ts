/**
 * Runs `wg` where AppArmor confines it, as Ubuntu does from 25.04 on: it may read no file outside `/etc/wireguard`, and
 * the sockets by which Node talks to its children are taken away from it. Pipes are always allowed, so a shell makes them.
 */
import { CommandError, missingProgram, type RunCommand } from "../host/run-command.ts";

/** `wg` waits forever if wireguard-go is frozen. */
export const answerSeconds = 10;
/** The exit status of `timeout` when the time is up. */
export const timeoutStatus = 124;
const notFoundStatus = 127;

/** `$0` is the program whose output `wg` reads. */
const script = `if said=$($0 | timeout ${answerSeconds} wg "$@" 2>&1); then printf '%s\\n' "$said"; else
  status=$?
  printf '%s\\n' "$said" >&2
  exit $status
fi`;

/** The file name under which `wg` finds what is its input. */
export const inputPath = "/dev/stdin";

/** Returns the output of `wg`. Throws as `run` does. */
export function runWg(run: RunCommand, args: readonly string[], input?: string): Promise<string> {
  return run(["sh", "-c", script, input === undefined ? ":" : "cat", ...args], input).catch((error: unknown) => {
    throw error instanceof CommandError && error.status === notFoundStatus ? missingProgram("wg") : error;
  });
}
