import { runCommand } from "./run-command.ts";

/** Returns e.g. `unbound 1.17.1`, for messages. If `command` prints no version, returns only the name. */
export async function programVersion(command: readonly [string, ...string[]]): Promise<string> {
  const [version] = /\d+\.\d+(\.\d+)?/.exec(await runCommand(command).catch(() => "")) ?? [];
  return version === undefined ? command[0] : `${command[0]} ${version}`;
}
