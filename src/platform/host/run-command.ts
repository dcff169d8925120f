import { spawn } from "node:child_process";
import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { debianPackageOf } from "../../doctor/programs.ts";
import { UsageError } from "../../lib/errors.ts";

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
export type RunCommand = (command: readonly [string, ...string[]], input?: string) => Promise<string>;

const timeoutMs = 30_000;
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

function runIn(
  prefix: readonly string[],
  command: readonly [string, ...string[]],
  input: string,
  timeout = timeoutMs,
): Promise<string> {
  const [file = "", ...args] = [...prefix, ...command];
  return new Promise((resolve, reject) => {
    const child = spawn(file, args, { env: commandEnvironment(), timeout, killSignal: "SIGKILL" });
    let stdout = "";
    let stderr = "";
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      stdout = (stdout + text).slice(0, outputBytesMax);
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      stderr = (stderr + text).slice(0, outputBytesMax);
    });
    child.on("error", (cause) => reject(isMissing(cause) ? missingProgram(file) : cause));
    child.on("close", (status, signal) => {
      if (status === 0) return resolve(stdout);
      const endedBy = signal !== null && child.killed ? `its time limit of ${timeout / 1_000} s` : signal;
      reject(new CommandError(command, endedBy ?? status ?? 0, stderr, stdout));
    });
    // The child may end without reading: its status says why.
    child.stdin.on("error", () => {});
    child.stdin.end(input);
  });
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

function isMissing(error: Error): boolean {
  return "code" in error && error.code === "ENOENT";
}

/** False if the program fails or is missing. */
export async function succeeds(run: RunCommand, command: readonly [string, ...string[]]): Promise<boolean> {
  try {
    await run(command);
    return true;
  } catch (error) {
    if (error instanceof CommandError || error instanceof UsageError) return false;
    throw error;
  }
}
