/** A Docker engine of the tests' own: its data, socket and containers disturb no other engine on the machine. */
import { execFile, spawn } from "node:child_process";
import { closeSync, existsSync, openSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { boardMounts } from "#platform/host/volumes/board-mounts.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { testTimeZone } from "./service-settings.ts";

const run = promisify(execFile);
const startMsMax = 30_000;

export interface PrivateDocker {
  readonly socketPath: string;
  /** Ends the engine and the containers it runs, and removes what it wrote. */
  stop(): Promise<void>;
  /** Kills the engine but not its containers; `start` brings it back. */
  kill(): Promise<void>;
  start(): Promise<void>;
}

/** Starts the first `dockerd` in `path` (package `docker.io`, as root) and waits until it answers. */
export async function startPrivateDocker(path = process.env["PATH"] ?? ""): Promise<PrivateDocker> {
  const directory = await mkdtemp(join(tmpdir(), "bramble-docker-"));
  const socketPath = join(directory, "docker.sock");
  let engine = await launch(directory, socketPath, path);

  return {
    socketPath,
    start: async () => {
      engine = await launch(directory, socketPath, path);
    },
    kill: () => engine.end("SIGKILL"),
    stop: async () => {
      await removeContainers(socketPath);
      await engine.end("SIGTERM");
      // An engine that was killed once leaves its mounts behind.
      await boardMounts.unmountBelow(directory);
      await rm(directory, { recursive: true, force: true, maxRetries: 5, retryDelay: 200 });
    },
  };
}

interface Daemon {
  end(signal: NodeJS.Signals): Promise<void>;
}

async function launch(directory: string, socketPath: string, path: string): Promise<Daemon> {
  const at = (name: string) => join(directory, name);
  const place = { logPath: at("dockerd.log"), path };
  const address = at("containerd.sock");
  // Killed daemons leave them behind.
  for (const file of [address, at("docker.pid")]) await rm(file, { force: true });
  await writeFile(at("containerd.toml"), 'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n');
  // Left to itself, dockerd would use the machine's containerd, which systemd starts on Debian.
  const containerd = await startDaemon(
    "containerd",
    [`--config=${at("containerd.toml")}`, `--root=${at("root")}`, `--state=${at("state")}`, `--address=${address}`],
    place,
    () => waitUntil("containerd listens", startMsMax, async () => existsSync(address)),
  );
  const options = [
    `--containerd=${address}`,
    `--data-root=${at("data")}`,
    `--exec-root=${at("exec")}`,
    `--pidfile=${at("docker.pid")}`,
    `--host=unix://${socketPath}`,
    "--iptables=false",
    "--bridge=none",
    "--live-restore",
  ];
  const dockerd = await startDaemon("dockerd", options, place, () => answers(socketPath)).catch(async (error) => {
    await containerd.end("SIGKILL");
    throw error;
  });
  return {
    end: async (signal) => {
      await dockerd.end(signal);
      await containerd.end(signal);
    },
  };
}

async function startDaemon(
  program: string,
  options: readonly string[],
  { logPath, path }: Readonly<Record<"logPath" | "path", string>>,
  whenReady: () => Promise<unknown>,
): Promise<Daemon> {
  // To a file, not a pipe: the containers' shims inherit it and would keep it open after the engine's end.
  const log = openSync(logPath, "a");
  const env = { ...process.env, PATH: path, TZ: testTimeZone };
  // With the tests' umask, containers could not read their own cgroups.
  const command = ["-c", 'umask 022; exec "$@"', "sh", program, ...options];
  const child = spawn("sh", command, { stdio: ["ignore", log, log], env });
  closeSync(log);
  const ended = new Promise<void>((resolve) => child.once("exit", () => resolve()));
  const failed = new Promise<never>((_, reject) => {
    child.once("error", reject);
    child.once("exit", () => reject(new Error(`${program} ended early (it needs docker.io and root): see ${logPath}`)));
  });
  await Promise.race([whenReady(), failed]);
  return {
    end: async (signal) => {
      child.kill(signal);
      await ended;
    },
  };
}

export async function answers(socketPath: string): Promise<void> {
  const deadline = Date.now() + startMsMax;
  while (!(await ping(socketPath))) {
    if (Date.now() > deadline) throw new Error(`the engine did not answer within ${startMsMax} ms`);
    await delay(50);
  }
}

/** Whether an engine answers. Far cheaper than a start of its client. */
export function ping(socketPath: string): Promise<boolean> {
  return new Promise((resolve) => {
    const question = request({ socketPath, path: "/_ping", agent: false }, (answer) => {
      answer.resume();
      resolve(answer.statusCode === 200);
    });
    question.once("error", () => resolve(false));
    question.end();
  });
}

/** With `--live-restore` an engine that ends leaves its containers running. */
async function removeContainers(socketPath: string): Promise<void> {
  const ids = await containerIds(socketPath);
  if (ids.length > 0) await run("docker", ["--host", `unix://${socketPath}`, "rm", "--force", ...ids]);
}

export async function containerIds(socketPath: string): Promise<readonly string[]> {
  const { stdout } = await run("docker", ["--host", `unix://${socketPath}`, "ps", "--all", "--quiet"]);
  return stdout.split("\n").filter((id) => id !== "");
}

/** Imports `/bin/busybox` (package `busybox-static`) as the image `reference`. */
export async function importBusybox(socketPath: string, reference: string): Promise<void> {
  const script =
    'set -e; umask 022; root=$(mktemp -d); trap "rm -rf $root" EXIT; mkdir -p $root/bin $root/tmp $root/etc; ' +
    "cp /bin/busybox $root/bin/; for applet in sh sleep cat echo ls nc true false env id stat df mount kill touch " +
    "hostname test httpd; do ln -s busybox $root/bin/$applet; done; " +
    `tar -C $root -c . | docker --host unix://${socketPath} import --change 'ENV PATH=/bin' - ${reference}`;
  await run("bash", ["-c", script]);
}
