import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { debianPackageOf } from "../../doctor/programs.ts";
import { hasErrorCode, UsageError } from "../../lib/errors.ts";
import { type Command, finishProcess, startProcess } from "./child-process.ts";

/** A command that ended with another status than 0. */
export class CommandError extends Error {
  override readonly name = "CommandError";
  readonly stderr: string;
  /** What it printed before: some programs have an answer although they complain. */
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
export const runCommand: RunCommand = (command, input = "") => runIn([], command, input);

/** For commands that write much: they may take an hour instead of 30 seconds. */
export const runLongCommand: RunCommand = (command, input = "") => runIn([], command, input, longTimeoutMs);

/** Runs commands behind `prefix`, such as `nsenter --target 42 --net`: as another board's. */
export function runCommandBehind(...prefix: string[]): RunCommand {
  return (command, input = "") => runIn(prefix, command, input);
}

async function runIn(
  prefix: readonly string[],
  command: Command,
  input: string,
  timeoutMs = shortTimeoutMs,
): Promise<string> {
  const [file = "", ...args] = [...prefix, ...command];
  const started = startProcess([file, ...args], { env: commandEnvironment(), timeoutMs, stderrMax: outputBytesMax });
  const { status, killedBy, error, isLate, stderr, output } = await finishProcess(started, input, outputBytesMax);
  if (error !== undefined) throw hasErrorCode(error, "ENOENT") ? missingProgram(file) : error;
  if (status === 0) return output.toString();
  const endedBy = killedBy !== undefined && isLate ? `its time limit of ${timeoutMs / 1_000} s` : killedBy;
  throw new CommandError(command, endedBy ?? status ?? 0, stderr, output.toString());
}

/**
 * A fixed language, because some outcomes can be told apart by their message only. The sbin directories, because a
 * service's or a user's path may lack them.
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
  const directories = searchPath().split(":");
  return directories.some((directory) => {
    const found = directory === "" ? undefined : statSync(join(directory, program), { throwIfNoEntry: false });
    return found?.isFile() === true && (found.mode & 0o111) !== 0;
  });
}

/** The one line for a program that is not installed. */
export function missingProgram(program: string): UsageError {
  const debianPackage = debianPackageOf(program === "umount" ? "mount" : program);
  const remedy = debianPackage === undefined ? "install it" : `install it with: apt-get install ${debianPackage}`;
  return new UsageError(`The program ${program} is missing; ${remedy}`);
}

/** False if the program fails or is missing. */
export async function succeeds(run: RunCommand, command: Command): Promise<boolean> {
  try {
    await run(command);
    return true;
  } catch (error) {
    if (error instanceof CommandError || error instanceof UsageError) return false;
    throw error;
  }
}
