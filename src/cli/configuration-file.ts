/** Finds the configuration file of `bramble run`. */
import * as fs from "node:fs";
import type { Command } from "commander";
import { hasErrorCode, messageOf, UsageError } from "#lib/errors.ts";
import { readUserFile } from "#lib/read-user-file.ts";
import { decodeLeniently } from "#lib/text-of-bytes.ts";
import type { Configuration } from "./configuration.ts";
import type { ReadSettings } from "./settings-file.ts";

export const defaultConfigurationPath = "/etc/bramble/config.yaml";

/** The files of a trial of other values. `bramble run` renames `offered` to `taken` before it reads that, so it serves only once. */
export function trialPathsOf(path: string) {
  return { offered: `${path}.try`, taken: `${path}.tried`, refusal: `${path}.refused` };
}

const nothingSet: ReadSettings<Configuration> = { kind: "read", value: {}, lines: new Map() };

/**
 * Reads the configuration file; the default one may be missing. Throws `UsageError` if it cannot be read. With `onlyKey`,
 * a file that does not set this key counts as empty, and its parser is not loaded.
 */
export async function readConfigurationFile(
  path: string | undefined,
  onlyKey?: keyof Configuration,
): Promise<ReadSettings<Configuration>> {
  let file: Uint8Array;
  try {
    file = readUserFile(fs, path ?? defaultConfigurationPath);
  } catch (cause) {
    const isMissing = hasErrorCode(cause, "ENOENT");
    if (path === undefined && isMissing) return nothingSet;
    throw new UsageError(
      `${path ?? defaultConfigurationPath} cannot be read (${messageOf(cause)}): correct it, or name another file`,
      { cause },
    );
  }
  if (!hasSettings(file) || (onlyKey !== undefined && !namesKey(file, onlyKey))) return nothingSet;
  const { parseConfiguration } = await import("./configuration.ts");
  return parseConfiguration(file);
}

/** Whether the file has more than comments. If not, the YAML parser is never loaded, which saves memory. */
function hasSettings(file: Uint8Array): boolean {
  return Buffer.from(file)
    .toString("latin1")
    .split(/\r?\n/)
    .some((line) => !/^ *(#[\t -~]*)?$/.test(line));
}

function namesKey(file: Uint8Array, key: string): boolean {
  return decodeLeniently(file)
    .split(/[\r\n]/)
    .some((line) => line.includes(key) && !line.trimStart().startsWith("#"));
}

/** Applies the file's settings where neither a flag nor the environment sets the option. */
export function applyConfiguration(command: Command, configuration: Configuration): void {
  for (const [key, value] of Object.entries(configuration)) {
    const source = command.getOptionValueSource(key);
    if (source === undefined || source === "default") command.setOptionValueWithSource(key, value, "config");
  }
}
