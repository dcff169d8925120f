import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { VirtualClock } from "../../lib/testing/virtual-clock.ts";
import { keptPath } from "../logs/kept-files.ts";
import { SimulatedRuntime } from "../testing/simulated-runtime.ts";
import { openStream } from "../testing/stream-bench.ts";
import { podObject } from "../testing/test-board.ts";

it("refuses the kept log of a pod that is older than its namespace, whatever the board's clock has shown", async () => {
  const root = await mkdtemp(join(tmpdir(), "bramble-kept-"));
  onTestFinished(() => rm(root, { recursive: true }));
  const place = { namespace: "old", pod: "job1", run: "0123456789ab" };
  const owner = { resource: "jobs", name: "job" };
  const container = { id: "", podUid: "", container: "main", attempt: "0", logFile: undefined, owner };
  const path = keptPath(root, { ...place, ...container, startMs: 9_000, podCreatedMs: 1_000 }, 1, 9_500);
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
  const read = (namespaceCreatedMs: number) =>
    openStream(bench, { type: "logRun", ...place, timestamps: false, namespaceCreatedMs });
  expect(await read(1_000).text).toBe("hello\n");
  expect(await read(2_000).ended).toMatchObject({ type: "failed", reason: "NotFound" });
  const listed = await openStream(bench, { type: "logRuns", namespace: "old", filter: owner }).text;
  expect(JSON.parse(listed)).toMatchObject([{ pod: "job1", podCreatedMs: 1_000 }]);
});
