/** A volume's directory is swapped for a symbolic link again and again while pods mount it. */

import { mkdir, readdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { engineSocketPath } from "#platform/docker/engine-socket.ts";
import { openRuntime } from "#platform/docker/open-runtime.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { boardMounts } from "#platform/host/volumes/board-mounts.ts";
import { nodeObject, podObject, TestBoard } from "#test/support/agent/test-board.ts";
import { startSwapper } from "#test/support/agent/volumes/swapper.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { repetitions } from "#test/support/repetitions.ts";
import { label } from "./pod/observed-pod.ts";

const victims = repetitions({ usual: 4, long: 10 });
const runtime = await openRuntime(engineSocketPath(process.env));
let board: TestBoard;

beforeEach(async () => {
  board = await TestBoard.make(runtime, systemClock, boardMounts);
});
afterEach(async () => {
  await board.stopAgent();
  for (const { id } of await runtime.list(label.uid)) await runtime.remove(id);
  await boardMounts.unmountBelow(board.dataDir);
  await board.remove();
});

/** A pod that copies the file `name` of its `subPath` into its termination message, and writes a file beside it. */
const victim = (name: string, volume: string) =>
  podObject(name, {
    restartPolicy: "Never",
    volumes: [{ name: "shared", hostPath: { path: volume } }],
    containers: [
      {
        name: "main",
        image: "busybox:test",
        command: ["sh", "-c", "cat /seen/name > /dev/termination-log && touch /seen/$HOSTNAME"],
        volumeMounts: [{ name: "shared", mountPath: "/seen", subPath: "data" }],
      },
    ],
  });

async function makeNamedDirectory(path: string, name: string): Promise<void> {
  await mkdir(path, { recursive: true });
  await writeFile(join(path, "name"), name);
}

it("28: gets none of them to see the board", async () => {
  const volume = join(board.dataDir, "shared");
  const outside = join(board.dataDir, "outside");
  await makeNamedDirectory(join(volume, "data"), "volume");
  await makeNamedDirectory(outside, "board");
  await symlink(outside, join(volume, "link"));
  board.voter.put(nodeObject);
  await board.startAgent();
  board.voter.connect();
  const names = Array.from({ length: victims }, (_, index) => `victim-${index}`);
  const phaseOf = (name: string) => board.voter.status(name)?.["phase"];
  const waiting = () => names.filter((name) => phaseOf(name) !== "Succeeded" && phaseOf(name) !== "Failed");
  // A pod that has met the link waits twice as long each time, unless it changes.
  const changeThoseWaiting = () => {
    board.voter.put(...waiting().map((name) => victim(name, volume)));
    return waiting().map((name) => board.voter.status(name));
  };
  const stop = await startSwapper(join(volume, "data"), join(volume, "link"), { swappedMs: 3, restoredMs: 5 });
  try {
    await expect.poll(changeThoseWaiting, { interval: 2_000, timeout: 100_000 }).toEqual([]);
  } finally {
    await stop();
  }
  const sawTheVolume = { containerStatuses: [{ state: { terminated: { exitCode: 0, message: "volume" } } }] };
  expect(names.map((name) => board.voter.status(name))).toMatchObject(Array(victims).fill(sawTheVolume));
  expect(names.map(phaseOf)).toEqual(Array(victims).fill("Succeeded"));
  expect(await readdir(outside)).toEqual(["name"]);
  for (const name of names) board.voter.remove(`Pod default/${name}`);
  await eventually(
    "their files are gone",
    async () => (await readdir(join(board.dataDir, "pods"))).length === 0,
    30_000,
  );
  expect(await readFile("/proc/self/mountinfo", "utf8")).not.toContain(join(board.dataDir, "pods"));
}, 180_000);
