import { CommandError, type RunCommand } from "../host/run-command.ts";

/** Runs a command on a table, such as `ip bramble`. Undefined if it fails and the table does not exist. */
export async function runIfTableExists(
  run: RunCommand,
  table: string,
  command: Parameters<RunCommand>[0],
): Promise<string | undefined> {
  try {
    return await run(command);
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    const lines = (await run(["nft", "list", "tables"])).split("\n");
    if (lines.some((line) => `${line.trim()} `.startsWith(`table ${table} `))) throw error;
    return undefined;
  }
}
