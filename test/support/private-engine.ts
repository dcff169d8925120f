/** An engine of the tests' own, of the kind that `BRAMBLE_TEST_ENGINE` names. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { boardMounts } from "../../src/platform/host/volumes/board-mounts.ts";
import { podmanRuntime } from "../../src/platform/podman/podman-runtime.ts";
import { ownSystem } from "../lab/lab-systems.ts";
import { podmanService } from "./podman-service.ts";
import { answers, containerIds, type PrivateDocker, startPrivateDocker } from "./private-docker.ts";
import { testEngine } from "./test-engine.ts";

export function startPrivateEngine(): Promise<PrivateDocker> {
  return testEngine === "podman" ? startPrivatePodman() : startPrivateDocker();
}

async function startPrivatePodman(): Promise<PrivateDocker> {
  const directory = await mkdtemp(join(tmpdir(), "bramble-podman-"));
  const places = ["root", "runroot", "tmpdir", "network-config-dir"].map(
    (flag) => `--${flag}=${join(directory, flag)}`,
  );
  // crun refuses a machine that has controllers in both versions of cgroups.
  const runtime = existsSync("/sys/fs/cgroup/unified") ? "runc" : "crun";
  const system = process.env["BRAMBLE_TEST_SYSTEM"] || ownSystem;
  let service: ChildProcess;

  const start = async () => {
    const { command, socketPath } = await podmanService(directory, system, runtime, places);
    await using log = await open(join(directory, "podman.log"), "a");
    service = spawn(command[0], command.slice(1), { stdio: ["ignore", log.fd, log.fd] });
    await answers(socketPath);
    return socketPath;
  };
  const kill = async () => {
    service.kill("SIGKILL");
    await once(service, "exit");
  };

  const socketPath = await start();
  return {
    socketPath,
    kill,
    start: async () => void (await start()),
    async stop() {
      await Promise.all((await containerIds(socketPath)).map(podmanRuntime(socketPath).remove));
      await kill();
      await boardMounts.unmountBelow(directory);
      await rm(directory, { recursive: true, force: true, maxRetries: 5, retryDelay: 200 });
    },
  };
}
