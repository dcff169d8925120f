/** `bramble config check`: reports the mistakes in a file before a board reads it. */
import { readFileSync } from "node:fs";
import type { Command } from "commander";
import { textOfBytes } from "../api-machinery/yaml/text-of-bytes.ts";
import { messageOf, UsageError } from "../lib/errors.ts";
import { bootFileSchema, readBootFile } from "./boot-file.ts";
import type { CliContext } from "./cli-actions.ts";
import { configurationSchema } from "./configuration.ts";
import { defaultConfigurationPath } from "./configuration-file.ts";
import { ExitCode } from "./objects/exit-code.ts";
import { readSettings } from "./settings-file.ts";

export function addConfigCommand(program: Command, io: CliContext): void {
  program
    .command("config")
    .description("configuration files of boards")
    .command("check")
    .description("check a configuration file, or bramble.yaml of a boot partition")
    .argument("[file]", "the file", defaultConfigurationPath)
    .action((path: string) => checkFile(path, io));
}

function checkFile(path: string, io: CliContext): void {
  const file = fileAt(path);
  const isBootFile = saysWhereItsFleetIs(file);
  const read = isBootFile ? readBootFile(file) : readSettings(file, configurationSchema);
  if (read.kind === "read") {
    io.out(`${path} is valid${isBootFile ? "" : " for `bramble run`"}.\n`);
    return;
  }
  const { mistakes } = read;
  io.out(mistakes.map(({ line, message }) => `${path}:${line}: ${message}\n`).join(""));
  throw new ExitCode(1, `${mistakes.length} ${mistakes.length === 1 ? "mistake" : "mistakes"} in ${path}`);
}

function fileAt(path: string): Uint8Array {
  try {
    return readFileSync(path);
  } catch (cause) {
    throw new UsageError(`${path} cannot be read (${messageOf(cause)})`, { cause });
  }
}

/** The two have no key in common, and a boot file may lack any of its own. */
function saysWhereItsFleetIs(file: Uint8Array): boolean {
  const keys = Object.keys(bootFileSchema.shape).join("|");
  try {
    return new RegExp(`^["']?(${keys})["']?\\s*:`, "im").test(textOfBytes(file));
  } catch {
    return false;
  }
}
