/** An engine of the tests' own, of the kind that `BRAMBLE_TEST_ENGINE` names. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdtemp, open, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { childrenOf, findOwnProcesses, signalProcess } from "#platform/host/frozen-process.ts";
import { endProcess, identifyProcess, isRunning } from "#platform/host/lasting-process.ts";
import { readKernelFile } from "#platform/host/measurements/kernel-text.ts";
import { boardMounts } from "#platform/host/volumes/board-mounts.ts";
import { podmanRuntime } from "#platform/podman/podman-runtime.ts";
import { ownSystem } from "#test/lab/lab-systems.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { podmanService } from "./podman-service.ts";
import { answers, containerIds, type PrivateDocker, startPrivateDocker } from "./private-docker.ts";
import { testEngine } from "./test-engine.ts";

export function startPrivateEngine(): Promise<PrivateDocker> {
  return testEngine === "podman" ? startPrivatePodman() : startPrivateDocker();
}

export interface PrivatePodman extends PrivateDocker {
  /** Whether Podman's service has a process at present. */
  isServing(): boolean;
}

export async function startPrivatePodman(restAfterSeconds?: number): Promise<PrivatePodman> {
  const directory = await mkdtemp(join(tmpdir(), "bramble-podman-"));
  const places = ["root", "runroot", "tmpdir", "network-config-dir"].map(
    (flag) => `--${flag}=${join(directory, flag)}`,
  );
  // crun refuses a machine that has controllers in both versions of cgroups.
  const runtime = existsSync("/sys/fs/cgroup/unified") ? "runc" : "crun";
  const system = process.env["BRAMBLE_TEST_SYSTEM"] || ownSystem;
  // Docker trusts registries on the loopback interface by itself.
  const env = { ...process.env, CONTAINERS_REGISTRIES_CONF: join(directory, "registries.conf") };
  await writeFile(env.CONTAINERS_REGISTRIES_CONF, '[[registry]]\nlocation = "127.0.0.1"\ninsecure = true\n');
  const options = { flags: places, runDirectory: join(directory, "tmpdir"), restAfterSeconds };
  let service: ChildProcess;
  const serving = () => childrenOf(service.pid ?? Number.NaN);

  const start = async () => {
    const { command, socketPath } = await podmanService(directory, system, runtime, options);
    await using log = await open(join(directory, "podman.log"), "a");
    service = spawn(command[0], command.slice(1), { env, stdio: ["ignore", log.fd, log.fd] });
    await answers(socketPath);
    return socketPath;
  };
  const kill = async () => {
    const children = serving().flatMap((pid) => identifyProcess(pid) ?? []);
    service.kill("SIGKILL");
    for (const child of children) endProcess(child, "SIGKILL");
    await once(service, "exit");
    await eventually("Podman has ended", () => !children.some(isRunning));
  };

  const socketPath = await start();
  return {
    socketPath,
    kill,
    isServing: () => serving().length > 0,
    start: async () => void (await start()),
    async stop() {
      await Promise.all((await containerIds(socketPath)).map(podmanRuntime(socketPath).remove));
      await kill();
      await endCleanups(directory);
      await boardMounts.unmountBelow(directory);
      await rm(directory, { recursive: true, force: true, maxRetries: 5, retryDelay: 200 });
    },
  };
}

/**
 * Ends the conmons of the Podman in `directory`, and the `podman container cleanup` that each of them runs last. They outlive
 * the service, and would mount its storage again while it is being removed.
 */
async function endCleanups(directory: string): Promise<void> {
  const storage = join(directory, "root");
  await eventually("Podman's cleanups have ended", () => {
    const left = findOwnProcesses((entry) => readKernelFile(`${entry}/cmdline`).split("\0").includes(storage));
    for (const pid of left) signalProcess(pid, "SIGKILL");
    return left.length === 0;
  });
}
