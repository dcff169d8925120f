/** Runs git without the board's settings, with limits, and as a user without rights. */
import { spawn } from "node:child_process";
import { endGroup } from "../../../platform/host/end-group.ts";
import { searchPath } from "../../../platform/host/run-command.ts";
import type { GitAccess } from "./git-access.ts";
import { limits } from "./manifest-tree.ts";

/** `nobody`: ssh does not run for a user that the system does not know. */
export const gitUser = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

const outputBytesMax = 8_000_000;
const errorLengthMax = 8_192;
const resourceLimits = [`--fsize=${limits.downloadBytes}`, "--data=268435456", "--cpu=300", "--core=0"];
const proxyVariables = ["https_proxy", "HTTPS_PROXY", "no_proxy", "NO_PROXY"];
const config = {
  "protocol.version": "2",
  "core.hooksPath": "/dev/null",
  // A download stays one file, so that the limit for files is one for downloads.
  "fetch.unpackLimit": "1",
  "pack.threads": "1",
  "gc.auto": "0",
  "maintenance.auto": "false",
  "http.lowSpeedLimit": "1",
  "http.lowSpeedTime": "60",
};

export interface GitRun {
  readonly directory: string;
  readonly access: GitAccess;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  readonly input?: string | undefined;
}

export type GitResult =
  | { readonly type: "done"; readonly output: Buffer }
  | { readonly type: "failed"; readonly stderr: string }
  | { readonly type: "late" }
  | { readonly type: "tooLarge" };

/** Rejects with the signal's reason. */
export function runGit(args: readonly string[], run: GitRun): Promise<GitResult> {
  const { directory, signal } = run;
  signal.throwIfAborted();
  return new Promise((resolve, reject) => {
    // A group of its own, so that its helpers end with it.
    const options = { ...gitUser, cwd: directory, detached: true, env: environmentOf(run) };
    const child = spawn("prlimit", [...resourceLimits, "git", ...args], options);
    const output: Buffer[] = [];
    let bytes = 0;
    let stderr = "";
    let ending: GitResult | undefined;
    const end = () => endGroup(child);
    const giveUp = (type: "late" | "tooLarge") => {
      ending ??= { type };
      end();
    };
    const timer = setTimeout(() => giveUp("late"), run.timeoutMs);
    signal.addEventListener("abort", end);
    child.stdout.on("data", (part: Buffer) => {
      bytes += part.length;
      if (bytes > outputBytesMax) giveUp("tooLarge");
      else output.push(part);
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      stderr = (stderr + text).slice(-errorLengthMax);
    });
    child.on("error", (error) => {
      stderr = `fatal: ${error.message}`;
    });
    child.on("close", (status) => {
      clearTimeout(timer);
      signal.removeEventListener("abort", end);
      if (signal.aborted) reject(signal.reason);
      else
        resolve(
          ending ?? (status === 0 ? { type: "done", output: Buffer.concat(output) } : { type: "failed", stderr }),
        );
    });
    child.stdin.on("error", () => {}).end(run.input);
  });
}

function environmentOf({ directory, access }: GitRun): NodeJS.ProcessEnv {
  const settings = Object.entries({ ...config, ...access.config });
  return {
    ...Object.fromEntries(proxyVariables.map((name) => [name, process.env[name]])),
    PATH: searchPath(),
    HOME: directory,
    GIT_DIR: `${directory}/repository`,
    LC_ALL: "C",
    GIT_CONFIG_NOSYSTEM: "1",
    GIT_CONFIG_GLOBAL: "/dev/null",
    GIT_TERMINAL_PROMPT: "0",
    GIT_CONFIG_COUNT: String(settings.length),
    ...Object.fromEntries(
      settings.flatMap(([key, value], index) => [
        [`GIT_CONFIG_KEY_${index}`, key],
        [`GIT_CONFIG_VALUE_${index}`, value],
      ]),
    ),
    ...access.environment,
  };
}
