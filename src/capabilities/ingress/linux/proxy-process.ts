/** Starts and reloads HAProxy, which may outlive this process. */
import { open, readFile, stat, truncate } from "node:fs/promises";
import { join } from "node:path";
import { type Clock, delay } from "#lib/clock.ts";
import { UsageError } from "#lib/errors.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { childrenOf, readProcessActivity } from "#platform/host/frozen-process.ts";
import {
  identifyProcess,
  isRunning,
  type LastingProcess,
  spawnDetachedServer,
} from "#platform/host/lasting-process.ts";
import { programVersion } from "#platform/host/program-version.ts";
import { CommandError, runCommand } from "#platform/host/run-command.ts";
import { queryWorkerPid } from "./proxy-socket.ts";

const program = "haproxy";
/** The oldest supported HAProxy. It needs the 2.4 updates that added `option idle-close-on-response`. */
const oldestVersion = "2.4";
const loadsWithinMs = 20_000;
const pauseMs = 20;
const endsWithinMs = 5_000;
const signalAgainMs = 5_000;
const reasonLengthMax = 600;
const logBytesMax = lifetimes.proxyLog.fileBytes;

/** Paths relative to the proxy's directory. */
export const proxyPaths = { config: "current/haproxy.cfg", log: "proxy.log", socket: "proxy.sock" } as const;

/** Resolves with the reason why HAProxy would refuse the configuration; undefined if it is valid. */
export async function findConfigurationError(path: string): Promise<string | undefined> {
  try {
    await runCommand([program, "-c", "-f", path]);
    return undefined;
  } catch (error) {
    if (error instanceof CommandError && !error.isKilled) return extractFailureReason(error.stderr);
    throw error;
  }
}

/** Returns the program's name and version, such as `haproxy 2.6.12`. */
export function proxyVersion(): Promise<string> {
  return programVersion([program, "-v"]);
}

/** The error for a failure that no Ingress causes. `what` follows the program's name in the message. */
export async function createProxyError(what: string): Promise<Error> {
  return new Error(
    `${await proxyVersion()} ${what}. Bramble needs ${program} ${oldestVersion} or newer: if it is older or damaged, run apt-get install --reinstall ${program}`,
  );
}

/** Starts HAProxy in its own session, to outlive this process. Ends it and rejects if it does not load in time. */
export async function startProxy(directory: string, clock: Clock): Promise<LastingProcess> {
  await using log = await open(join(directory, proxyPaths.log), "a", 0o600);
  const before = await readStateBeforeLoad(directory);
  const child = spawnDetachedServer([program, "-W", "-f", join(directory, proxyPaths.config)], log.fd);
  const failed = new Promise<never>((_, reject) => {
    child.on("error", (cause) => reject(new UsageError(`${program} cannot be started: ${cause.message}`, { cause })));
  });
  failed.catch(() => {});
  const started = child.pid === undefined ? await failed : await identifyProcess(child.pid);
  if (started === undefined)
    throw await createProxyError(`ended (${extractFailureReason(await readLog(directory, before))})`);
  try {
    await waitUntilLoaded(started, directory, before, clock);
  } catch (error) {
    killProxy(started);
    throw error;
  }
  return started;
}

/**
 * Makes HAProxy reload its configuration. On failure this rejects, and HAProxy keeps the previous configuration. If
 * HAProxy does not respond at all, it is ended, so that the next attempt starts a new one.
 */
export async function reloadProxy(proxy: LastingProcess, directory: string, clock: Clock): Promise<void> {
  const path = join(directory, proxyPaths.log);
  if ((await stat(path)).size > logBytesMax) await truncate(path);
  const before = await readStateBeforeLoad(directory);
  const signal = () => isRunning(proxy) && process.kill(proxy.pid, "SIGUSR2");
  signal();
  // Repeat the signal if HAProxy has logged no reload: it ignores the signal during the previous reload.
  const cancel = clock.after(signalAgainMs, () => {
    void readLog(directory, before).then((log) => log === "" && signal());
  });
  try {
    await waitUntilLoaded(proxy, directory, before, clock);
  } catch (error) {
    const isSilent = (await queryWorkerPid(join(directory, proxyPaths.socket))) === undefined;
    if (isSilent || readProcessActivity(proxy.pid) === "stopped") killProxy(proxy);
    throw error;
  } finally {
    cancel();
  }
}

/** Waits a while for a stopping proxy to exit. Until then, its ports would seem to belong to another program. */
export async function waitForExit(proxy: LastingProcess, clock: Clock): Promise<void> {
  const deadlineMs = clock.monotonicMs() + endsWithinMs;
  while (isRunning(proxy) && clock.monotonicMs() < deadlineMs) await delay(clock, pauseMs);
}

/** Ends an unresponsive proxy, and resolves when its ports are free. */
export async function endFrozenProxy(proxy: LastingProcess, clock: Clock): Promise<void> {
  const workers = childrenOf(proxy.pid).flatMap((pid) => identifyProcess(pid) ?? []);
  killProxy(proxy);
  for (const each of [proxy, ...workers]) await waitForExit(each, clock);
}

/** Kills the proxy and its workers, which would otherwise keep the ports open. */
function killProxy(proxy: LastingProcess): void {
  if (isRunning(proxy)) process.kill(-proxy.pid, "SIGKILL");
}

interface StateBefore {
  readonly logBytes: number;
  readonly worker: string | undefined;
}

async function readStateBeforeLoad(directory: string): Promise<StateBefore> {
  const { size } = await stat(join(directory, proxyPaths.log));
  return { logBytes: size, worker: await queryWorkerPid(join(directory, proxyPaths.socket)) };
}

/** Waits until a new worker answers, which shows that the configuration is loaded. */
async function waitUntilLoaded(
  proxy: LastingProcess,
  directory: string,
  before: StateBefore,
  clock: Clock,
): Promise<void> {
  const deadlineMs = clock.monotonicMs() + loadsWithinMs;
  while (isRunning(proxy) && clock.monotonicMs() <= deadlineMs) {
    const worker = await queryWorkerPid(join(directory, proxyPaths.socket));
    if (worker !== undefined && worker !== before.worker) return;
    await delay(clock, pauseMs);
  }
  const what = isRunning(proxy) ? `did not load its configuration within ${loadsWithinMs / 1000} s` : "ended";
  throw await createProxyError(`${what} (${extractFailureReason(await readLog(directory, before))})`);
}

async function readLog(directory: string, { logBytes }: StateBefore): Promise<string> {
  const log = await readFile(join(directory, proxyPaths.log)).catch(() => Buffer.alloc(0));
  return log.subarray(logBytes).toString();
}

/** Returns the first three reasons in lines such as `[ALERT]    (4711) : reason`, or else the last three lines. */
function extractFailureReason(output: string): string {
  const alerts = Array.from(output.matchAll(/^\[ALERT\].*?\(\d+\) : (.*)$/gm), ([, alert = ""]) => alert);
  const lines = alerts.length > 0 ? alerts.slice(0, 3) : output.trim().split("\n").slice(-3);
  return lines.map((line) => line.slice(0, reasonLengthMax)).join("; ") || "it gives no reason";
}
