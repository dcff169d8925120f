/** Runs git without the board's settings, with resource limits, and as an unprivileged user. */

import { finishProcess, startProcess } from "#platform/host/child-process.ts";
import { proxyEnvironment } from "#platform/host/proxy-environment.ts";
import { searchPath } from "#platform/host/run-command.ts";
import type { GitAccess } from "./git-access.ts";
import { limits } from "./manifest-tree.ts";

/** The user `nobody`, because ssh refuses to run for a uid without an account. */
export const gitUser = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

const outputBytesMax = 8_000_000;
const resourceLimits = [`--fsize=${limits.downloadBytes}`, "--data=268435456", "--cpu=300", "--core=0"];
const config = {
  "protocol.version": "2",
  "core.hooksPath": "/dev/null",
  // Keeps each download in one pack file, so that the file size limit also limits downloads.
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

/** Runs git and reports how it ended. If the signal aborts, rejects with its reason. */
export async function runGit(args: readonly string[], run: GitRun): Promise<GitResult> {
  const { directory: cwd, timeoutMs, signal } = run;
  signal.throwIfAborted();
  const options = {
    ...gitUser,
    cwd,
    env: gitEnvironment(run),
    timeoutMs,
    signal,
    detached: true,
    keepsStderrEnd: true,
  };
  const git = startProcess(["prlimit", ...resourceLimits, "git", ...args], options);
  const { status, error, stderr, output, isLate, isStopped } = await finishProcess(
    git,
    run.input,
    outputBytesMax,
    git.stop,
  );
  signal.throwIfAborted();
  if (isStopped) return { type: isLate ? "late" : "tooLarge" };
  if (status === 0) return { type: "done", output };
  return { type: "failed", stderr: error === undefined ? stderr : `fatal: ${error.message}` };
}

function gitEnvironment({ directory, access }: GitRun): NodeJS.ProcessEnv {
  const settings = Object.entries({ ...config, ...access.config });
  return {
    ...proxyEnvironment(),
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
