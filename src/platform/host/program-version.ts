import { runCommand } from "./run-command.ts";

/** `unbound 1.17.1`, for messages. `command` prints the version; the name stands alone if it prints none. */
export async function programVersion(command: readonly [string, ...string[]]): Promise<string> {
  const [version] = /\d+\.\d+(\.\d+)?/.exec(await runCommand(command).catch(() => "")) ?? [];
  return version === undefined ? command[0] : `${command[0]} ${version}`;
}
