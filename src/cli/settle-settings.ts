/** Merges and checks the settings from flags, environment, file and defaults, for `run` and `config check`. */
import type { Command } from "commander";
import type { CliActions, StartedConfiguration } from "./cli-actions.ts";
import { applyConfiguration, defaultConfigurationPath, readConfigurationFile } from "./configuration-file.ts";
import { type JudgedSettings, type Objection, type SettingKey, validateSettings } from "./judge-settings.ts";
import type { RunSettings } from "./run-options.ts";

export interface SettingsFinding extends Pick<Objection, "severity" | "message"> {
  /** The line in the file; absent if the problem is not on one line. */
  readonly line?: number;
  /** True if no setting of the file causes the problem. */
  readonly isOutsideFile?: boolean;
}

export interface ResolvedSettings {
  readonly path: string;
  readonly findings: readonly SettingsFinding[];
  /** Absent if the file cannot be parsed. */
  readonly configuration?: StartedConfiguration;
}

/**
 * Merges the configuration file into `command`, which holds the parsed options of `bramble run`, and validates the
 * result. `triedPath` is read in the file's place. Throws `UsageError` if the file cannot be read.
 */
export async function resolveSettings(
  command: Command,
  actions: Pick<CliActions, "settingsFacts">,
  triedPath?: string,
): Promise<ResolvedSettings> {
  const { config } = command.opts<RunSettings>();
  const path = config ?? defaultConfigurationPath;
  const read = await readConfigurationFile(triedPath ?? config);
  if (read.kind === "mistaken")
    return { path, findings: read.mistakes.map((mistake) => ({ ...mistake, severity: "fatal" })) };
  applyConfiguration(command, read.value);
  const settings = command.opts<RunSettings>();
  const names = settingNames(command, read.lines.size > 0);
  const objections = validateSettings({ settings, facts: await actions.settingsFacts(settings), ...names });
  const findings = objections.map(({ keys, ...finding }): SettingsFinding => {
    const key = keys.find((each) => names.sourceOf(each) === "file");
    const line = read.lines.get(key ?? "");
    return { ...finding, ...(line !== undefined && { line }), isOutsideFile: key === undefined };
  });
  for (const warning of read.warnings ?? []) findings.push({ ...warning, severity: "warning" });
  const mistakes = objections.filter(({ severity }) => severity === "mistake");
  const configuration = {
    path,
    values: read.value,
    flagged: (Object.keys(settings) as SettingKey[]).filter((key) => names.sourceOf(key) === "command"),
    mistakes: Object.fromEntries(mistakes.flatMap(({ keys, message }) => keys.map((key) => [key, message]))),
  };
  return { path, findings: findings.toSorted((one, other) => (one.line ?? 0) - (other.line ?? 0)), configuration };
}

export function findingText(path: string, { line, message }: Pick<SettingsFinding, "line" | "message">): string {
  return line === undefined ? message : `${path}:${line}: ${message}`;
}

/** Returns functions that give a setting's source, and its name for messages: the file's key or the flag. */
function settingNames(command: Command, usesFile: boolean): Pick<JudgedSettings, "nameOf" | "sourceOf"> {
  const sourceOf = (key: SettingKey) => {
    const source = command.getOptionValueSource(key) ?? "default";
    if (source === "default") return "default";
    return source === "config" ? "file" : "command";
  };
  const flagOf = (key: SettingKey) => command.options.find((option) => option.attributeName() === key)?.long ?? key;
  return { sourceOf, nameOf: (key) => (usesFile && sourceOf(key) !== "command" ? key : flagOf(key)) };
}
