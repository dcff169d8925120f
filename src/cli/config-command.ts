/** `bramble config check`: reports the mistakes in a file before a board reads it. */

import * as fs from "node:fs";
import { resolve } from "node:path";
import { Command } from "commander";
import { readUserFile } from "#lib/read-user-file.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import { listFacts } from "./answer.ts";
import { bootFileSchema, readBootFile } from "./boot-file.ts";
import type { CliActions, CliContext } from "./cli-actions.ts";
import { defaultConfigurationPath } from "./configuration-file.ts";
import { ExitCode } from "./objects/exit-code.ts";
import { formatOption } from "./output.ts";
import { addRunOptions, type RunSettings } from "./run-options.ts";
import { findingText, resolveSettings, type SettingsFinding } from "./settle-settings.ts";

export function addConfigCommand(program: Command, actions: CliActions, io: CliContext): void {
  program
    .command("config")
    .description("configuration files of boards")
    .command("check")
    .description("check a configuration file, or bramble.yaml of a boot partition")
    .argument("[file]", `the file; by default the one that \`bramble run\` reads, ${defaultConfigurationPath}`)
    .addOption(formatOption())
    .action((path: string | undefined) => checkFile(path, actions, io));
}

async function checkFile(named: string | undefined, actions: CliActions, io: CliContext): Promise<void> {
  // Parses `bramble run` without flags, to get the defaults and the environment's values.
  const run = addRunOptions(new Command()).parse([], { from: "user" });
  if (named !== undefined) {
    const isReadByRun = resolve(named) === resolve(run.opts<RunSettings>().config ?? defaultConfigurationPath);
    const bootFile = isReadByRun ? undefined : readIfBootFile(named, run);
    if (bootFile !== undefined) return checkBootFile(named, bootFile, io);
    run.setOptionValue("config", named);
  }
  const { path, findings } = await resolveSettings(run, actions);
  await printFindings(path, findings, io);
  io.out(
    fs.existsSync(path)
      ? `${path} is valid for \`bramble run\`.\n`
      : `${path} does not exist, so \`bramble run\` uses its defaults.\n`,
  );
}

async function checkBootFile(path: string, file: Uint8Array, io: CliContext): Promise<void> {
  const read = readBootFile(file);
  const mistakes = read.kind === "read" ? (read.warnings ?? []) : read.mistakes;
  const severity: SettingsFinding["severity"] = read.kind === "read" ? "warning" : "fatal";
  await printFindings(
    path,
    mistakes.map((mistake) => ({ ...mistake, severity })),
    io,
  );
  io.out(`${path} is valid.\n`);
}

/** Prints the findings. Throws `ExitCode` if any is worse than a warning. */
async function printFindings(path: string, findings: readonly SettingsFinding[], io: CliContext): Promise<void> {
  const lines = findings.map((each) => `${each.severity === "warning" ? "warning: " : ""}${findingText(path, each)}\n`);
  await io.show({ text: lines.join(""), items: listFacts(findings, "severity", "line", "message"), about: { path } });
  const failures = findings.filter(({ severity }) => severity !== "warning");
  const outside = failures.filter(({ isOutsideFile }) => isOutsideFile === true).length;
  const inside = failures.length - outside;
  const counts = [
    ...(inside === 0 ? [] : [`${inside} ${inside === 1 ? "mistake" : "mistakes"} in ${path}`]),
    ...(outside === 0
      ? []
      : [`${outside} ${outside === 1 ? "problem" : "problems"} outside of the configuration file`]),
  ];
  if (counts.length > 0) throw new ExitCode(1, counts.join(", and "));
}

/** Returns the content if the file is readable, and has a key that only boot files have: no option of `run`. */
function readIfBootFile(path: string, run: Command): Uint8Array | undefined {
  const keys = Object.keys(bootFileSchema.shape)
    .filter((key) => !run.options.some((option) => option.attributeName() === key))
    .join("|");
  try {
    const file = readUserFile(fs, path);
    return new RegExp(`^["']?(${keys})["']?\\s*:`, "im").test(textOfBytes(file)) ? file : undefined;
  } catch {
    return undefined;
  }
}
