import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { kernelDate } from "#lib/dates.ts";
import { openStream } from "#test/support/agent/stream-bench.ts";
import { podObject } from "#test/support/agent/test-board.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { keptPath } from "../logs/kept-files.ts";

const place = { namespace: "old", pod: "job1", run: "0123456789ab" };
const owner = { resource: "jobs", name: "job" };
const container = { id: "", podUid: "", container: "main", attempt: "0", logFile: undefined, owner };
const pathIn060 = "old/jobs/job/job1/main_0123456789ab_9000_9500__1.log";
const currentPath = relative(
  "/",
  keptPath("/", { ...place, ...container, startMs: 9_000, podCreatedMs: 1_000, version: "5d8f" }, 1, kernelDate(9_500)),
);

async function keepLog(relativePath: string) {
  const root = await mkdtemp(join(tmpdir(), "bramble-kept-"));
  onTestFinished(() => rm(root, { recursive: true }));
  const path = join(root, relativePath);
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, `${JSON.stringify({ log: "hello\n", time: "2026-01-01T00:00:00Z" })}\n`);
  const clock = new VirtualClock();
  const bench = {
    clock,
    runtime: new SimulatedRuntime({ clock, images: [] }),
    dialler: { dial: () => expect.unreachable() },
    pod: podObject("web"),
    keptLogs: async () => root,
  };
  return {
    read: (namespaceCreatedMs: number) =>
      openStream(bench, { type: "logRun", ...place, timestamps: false, namespaceCreatedMs }),
    list: async () => JSON.parse(await openStream(bench, { type: "logRuns", namespace: "old", filter: owner }).text),
  };
}

it("refuses the kept log of a pod that is older than its namespace, whatever the board's clock has shown", async () => {
  const { read, list } = await keepLog(currentPath);
  expect(await read(1_000).text).toBe("hello\n");
  expect(await read(2_000).ended).toMatchObject({ type: "failed", reason: "NotFound" });
  expect(await list()).toMatchObject([{ pod: "job1", podCreatedMs: 1_000, version: "5d8f" }]);
});

it("lists and reads a log that 0.6.0 has kept", async () => {
  const { read, list } = await keepLog(pathIn060);
  expect(await list()).toMatchObject([{ pod: "job1", startMs: 9_000 }]);
  expect(await read(1_000).text).toBe("hello\n");
});
