/** The engines of a lab's boards. */
import { rmSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { type EngineName, engines } from "#lib/engines.ts";
import type { RunCommand } from "#platform/host/run-command.ts";
import { podmanService } from "#test/support/podman-service.ts";
import { engineNamed } from "#test/support/test-engine.ts";
import { choosePerBoard } from "./choose-per-board.ts";
import { boardCgroup, boardPaths } from "./lab-names.ts";
import type { LabBoard, LabRecord } from "./lab-record.ts";

/** Throws `UsageError` for an unknown engine or board. */
export function chooseEngines(boards: readonly string[], choices: readonly string[]): ReadonlyMap<string, EngineName> {
  return choosePerBoard("--engine", boards, choices, "docker", engineNamed);
}

/** Prepares a board that has just got power, on which `run` runs commands. Returns the command of its engine. */
export async function prepareEngine(lab: LabRecord, board: LabBoard, run: RunCommand): Promise<readonly string[]> {
  const { directory, engineData, engineSocket } = boardPaths(lab.name, board.name);
  const cgroup = boardCgroup(lab.name, board.name);
  if (board.engine === "podman") {
    await run(["bash", join(import.meta.dirname, "podman-board.sh"), engineData, cgroup]);
    const { command, socketPath } = await podmanService(directory, board.system, "crun");
    rmSync(engineSocket, { force: true });
    symlinkSync(socketPath, engineSocket);
    // Pods that mount Docker's socket get Podman's from the path that it has on an installed board.
    await run(["mkdir", "-p", dirname(engines.podman.socket)]);
    await run(["ln", "-sf", socketPath, engines.podman.socket]);
    return command;
  }
  return [
    // Where no registry answers, a Swarm beside the fleet is not to wait for one before it runs an image that is there.
    "env",
    `DOCKER_SERVICE_PREFER_OFFLINE_IMAGE=${lab.hasRegistry === true ? 0 : 1}`,
    "dockerd",
    `--data-root=${engineData}`,
    "--exec-root=/run/docker",
    "--pidfile=/run/docker.pid",
    "--host=unix:///run/docker.sock",
    `--host=unix://${engineSocket}`,
    `--cgroup-parent=${cgroup}`,
    "--exec-opt=native.cgroupdriver=cgroupfs",
    ...(lab.isUsed ? [] : ["--bridge=none", "--iptables=false", "--userland-proxy=false"]),
    "--log-level=warn",
  ];
}
