import { existsSync, readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { identifyProcess } from "#platform/host/lasting-process.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { startOtherRun } from "./other-run.ts";
import { removeAbandonedScratchSpaces } from "./scratch-space.ts";

const untidyRun = `
import { execSync } from "node:child_process";
import { tmpdir } from "node:os";
import { spawnDetachedServer } from "./src/platform/host/lasting-process.ts";
import { importBusybox, startPrivateDocker } from "./test/support/private-docker.ts";
import { enterScratchSpace } from "./test/support/scratch-space.ts";

enterScratchSpace();
const shell = (line) => execSync(line, { cwd: tmpdir(), encoding: "utf8" }).trim();
shell("truncate --size=1M disk && losetup --find disk");
const server = spawnDetachedServer(["sleep", "600"], 2);
const { socketPath } = await startPrivateDocker();
await importBusybox(socketPath, "busybox:test");
process.env.DOCKER_HOST = "unix://" + socketPath;
const container = shell("docker inspect -f {{.State.Pid}} $(docker run -d --network=none busybox:test sleep 600)");
console.log([tmpdir(), server.pid, container, shell("cat */docker.pid")].join(" "));`;

it("removes the engine, servers, mounts and loop devices of a run once it is cut off, and not before", async () => {
  const run = await startOtherRun(untidyRun);
  const [directory = "", ...pids] = run.line.split(" ");
  const findTraces = async () => ({
    processes: pids.filter((pid) => identifyProcess(Number(pid)) !== undefined).length,
    mounts: readFileSync("/proc/mounts", "utf8").includes(directory),
    loopDevice: (await runCommand(["losetup", "--list"])).includes(directory),
    files: existsSync(directory),
  });
  await removeAbandonedScratchSpaces();
  expect(await findTraces()).toEqual({ processes: 3, mounts: true, loopDevice: true, files: true });

  await run.cutOff();
  await removeAbandonedScratchSpaces();
  await expect.poll(findTraces).toEqual({ processes: 0, mounts: false, loopDevice: false, files: false });
});
