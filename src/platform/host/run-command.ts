import { existsSync, type Stats, statSync } from "node:fs";
import { join } from "node:path";
import { debianPackageOf } from "#doctor/programs.ts";
import { hasErrorCode, UsageError } from "#lib/errors.ts";
import { type Command, finishProcess, startProcess } from "./child-process.ts";

/** A command that ended with another status than 0. */
export class CommandError extends Error {
  override readonly name = "CommandError";
  readonly stderr: string;
  /** The standard output. Some programs print a usable result even when they fail. */
  readonly stdout: string;
  /** Undefined if a signal ended the command. */
  readonly status: number | undefined;
  /** Whether a signal ended the command, as after its time limit. */
  readonly isKilled: boolean;
  constructor(command: readonly string[], outcome: number | string, stderr: string, stdout = "") {
    const ending = typeof outcome === "number" ? `ended with ${outcome}` : `was ended by ${outcome}`;
    const said = stderr.trim();
    super(`${command.join(" ")} ${ending}${said === "" ? "" : `: ${said}`}`);
    this.stderr = stderr;
    this.stdout = stdout;
    this.status = typeof outcome === "number" ? outcome : undefined;
    this.isKilled = typeof outcome === "string";
  }
}

/**
 * Runs a program to its end and returns what it printed. Throws `CommandError` on any other status than 0, and
 * `UsageError` naming the Debian package where the program is missing. `input` is its standard input.
 */
export type RunCommand = (command: Command, input?: string) => Promise<string>;

const shortTimeoutMs = 30_000;
const longTimeoutMs = 3_600_000;
const outputBytesMax = 8 * 1024 * 1024;

/** Runs commands on this board. */
export const runCommand: RunCommand = (command, input = "") => runWithPrefix([], command, input);

/** Runs a command with a time limit of one hour instead of 30 seconds, for commands that write much data. */
export const runLongCommand: RunCommand = (command, input = "") => runWithPrefix([], command, input, longTimeoutMs);

/** Runs each command with a `prefix` such as `nsenter --target 42 --net`, to act as another board. */
export function runCommandWithPrefix(...prefix: string[]): RunCommand {
  return (command, input = "") => runWithPrefix(prefix, command, input);
}

async function runWithPrefix(
  prefix: readonly string[],
  command: Command,
  input: string,
  timeoutMs = shortTimeoutMs,
): Promise<string> {
  const [file = "", ...args] = [...prefix, ...command];
  const started = startProcess([file, ...args], { env: commandEnvironment(), timeoutMs, stderrMax: outputBytesMax });
  const { status, killedBy, error, isLate, stderr, output } = await finishProcess(started, input, outputBytesMax);
  if (error !== undefined) throw hasErrorCode(error, "ENOENT") ? missingProgramError(file) : error;
  if (status === 0) return output.toString();
  const endedBy = killedBy !== undefined && isLate ? `its time limit of ${timeoutMs / 1_000} s` : killedBy;
  throw new CommandError(command, endedBy ?? status ?? 0, stderr, output.toString());
}

/**
 * The environment for commands. Sets the C locale, because some errors differ only in their message, and adds the sbin
 * directories, which PATH may lack.
 */
export function commandEnvironment(): NodeJS.ProcessEnv {
  if (process.platform === "win32") return process.env;
  return { ...process.env, LC_ALL: "C", PATH: searchPath() };
}

export function searchPath(): string {
  return `${process.env["PATH"] ?? ""}:/usr/sbin:/sbin:/usr/bin:/bin`;
}

export function isInstalled(program: string): boolean {
  if (process.platform === "win32")
    return (process.env["PATH"] ?? "").split(";").some((folder) => existsSync(join(folder, `${program}.exe`)));
  return findProgramFile(program) !== undefined;
}

/** The file that a command of this name runs. Not for Windows. */
export function findProgramFile(program: string): Stats | undefined {
  for (const directory of searchPath().split(":")) {
    const found = directory === "" ? undefined : statIfVisible(join(directory, program));
    if (found?.isFile() === true && (found.mode & 0o111) !== 0) return found;
  }
  return undefined;
}

/** After `su`, PATH may name folders of another user. A shell skips those too. */
function statIfVisible(path: string): Stats | undefined {
  try {
    return statSync(path, { throwIfNoEntry: false });
  } catch (thrown) {
    if (hasErrorCode(thrown, "EACCES")) return undefined;
    throw thrown;
  }
}

/** Creates the error for a program that is not installed, with the package to install. */
export function missingProgramError(program: string): UsageError {
  const debianPackage = debianPackageOf(program === "umount" ? "mount" : program);
  const remedy = debianPackage === undefined ? "install it" : `install it with: apt-get install ${debianPackage}`;
  return new UsageError(`The program ${program} is missing; ${remedy}`);
}

/** Runs a command, and returns false if it fails or is not installed. */
export async function commandSucceeds(run: RunCommand, command: Command): Promise<boolean> {
  try {
    await run(command);
    return true;
  } catch (error) {
    if (error instanceof CommandError || error instanceof UsageError) return false;
    throw error;
  }
}
