/** Runs the user's own ssh, with this program as its ProxyCommand. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import { resolve } from "node:path";
import type { AdministratorFiles, CommandOutput } from "#cli/cli-actions.ts";
import { hasErrorCode, UsageError } from "#lib/errors.ts";
import { onAbort } from "#lib/on-abort.ts";
import { kubeconfigUser } from "#platform/host/clients/administrator.ts";
import { ownProgram } from "#platform/host/own-program.ts";
import type { SshOutcome, SshRequest } from "../cli/access-actions.ts";
import { watchProxy } from "./proxy-outcome.ts";

/** rsync ends its remote shell with SIGUSR1, which would start Node's debugger if it had no listener. */
const forwardedSignals = ["SIGINT", "SIGTERM", "SIGHUP", "SIGUSR1"] as const;

/** Throws `UsageError`. */
export async function runSsh(files: AdministratorFiles, request: SshRequest): Promise<SshOutcome> {
  const { board, destination, options, rest, output, interruption } = request;
  const { fleet } = await kubeconfigUser(files);
  const proxy = [...ownProgram, "ssh", ...listConnectionOptions(files), "--stdio", board];
  // The host name selects the entry in known_hosts, and two fleets may have boards of the same name.
  const hostName = `${board}.${fleet.replaceAll(/[^\w-]/gu, "-")}.bramble`;
  const own = ["-o", `ProxyCommand=${proxy.map(quoteWord).join(" ")}`, "-o", `HostName=${hostName}`];
  const args = [...own, ...options, destination, ...rest];
  const { result: code, hasProxyFailed } = await watchProxy((env) => spawnSsh(args, env, output, interruption));
  return { code, hasProxyFailed };
}

/** Resolves with ssh's exit code. */
async function spawnSsh(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  output?: CommandOutput,
  interruption?: AbortSignal,
): Promise<number> {
  const ssh = spawn("ssh", args, { stdio: output === undefined ? "inherit" : ["ignore", "pipe", "pipe"], env });
  if (output === undefined) for (const signal of forwardedSignals) process.on(signal, () => ssh.kill(signal));
  ssh.stdout?.on("data", (bytes: Buffer) => output?.out(bytes));
  ssh.stderr?.on("data", (bytes: Buffer) => output?.err(bytes));
  const stopListening = onAbort(interruption, () => ssh.kill());
  await once(ssh, output === undefined ? "exit" : "close")
    .finally(stopListening)
    .catch((cause: unknown) => {
      if (!hasErrorCode(cause, "ENOENT")) throw cause;
      throw new UsageError("this machine has no ssh: install OpenSSH's client (on Debian, openssh-client)", { cause });
    });
  return ssh.signalCode === null ? (ssh.exitCode ?? 1) : 128 + constants.signals[ssh.signalCode];
}

/** The ProxyCommand inherits `KUBECONFIG`, which `--data-dir` would turn off. */
function listConnectionOptions({ dataDir, kubeconfig, kubeconfigList, context }: AdministratorFiles): string[] {
  return [
    ...(kubeconfigList === undefined ? ["--data-dir", resolve(dataDir)] : []),
    ...(kubeconfig === undefined ? [] : ["--kubeconfig", resolve(kubeconfig)]),
    ...(context === undefined ? [] : ["--context", context]),
  ];
}

/** Quotes a word for the user's shell, or for Windows. ssh itself expands `%`. */
function quoteWord(word: string): string {
  const quoted = process.platform === "win32" ? `"${word}"` : `'${word.replaceAll("'", "'\\''")}'`;
  return quoted.replaceAll("%", "%%");
}
