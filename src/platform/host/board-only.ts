/** On macOS and Windows, bramble is only a client of a fleet. */
import { UsageError } from "#lib/errors.ts";

const systems: Partial<Record<NodeJS.Platform, string>> = { darwin: "macOS", win32: "Windows" };

/** Returns the actions unchanged on Linux. On other systems, each action throws before its code is loaded. */
export function restrictToLinux<Actions extends object>(actions: Actions): Actions {
  const { platform } = process;
  if (platform === "linux") return actions;
  const refuse = async (): Promise<never> => {
    throw new UsageError(
      `this needs a board with Linux, and on ${systems[platform] ?? platform} bramble is only a client: run it on the board, for example through ssh`,
    );
  };
  return { ...actions, ...Object.fromEntries(Object.keys(actions).map((name) => [name, refuse])) };
}
