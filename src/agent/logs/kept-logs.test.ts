/** The limits of kept logs, with real files and a simulated engine. */
import { mkdirSync, writeFileSync } from "node:fs";
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { defaultUpkeep } from "#api/rules/node-pressure/upkeep-settings.ts";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { plainContainer } from "#test/support/agent/plain-container.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { label } from "../pod/observed-pod.ts";
import { addFileSizes, listKeptFiles } from "./kept-files.ts";
import { PodLogs } from "./pod-logs.ts";

it("keeps about 200 runs of a CronJob, each counted with its blocks and directories", async () => {
  const directory = await mkdtemp(join(tmpdir(), "bramble-kept-"));
  const kept = join(directory, "kept");
  const engine = new SimulatedRuntime({ clock: systemClock, images: ["job"] });
  const logs = new PodLogs({
    ...partContext(systemClock),
    runtime: engine,
    linkDirectory: join(directory, "links"),
    findKeptDirectory: async () => kept,
    budget: defaultUpkeep.keptLogs,
  });
  onTestFinished(() => logs.stop().then(() => rm(directory, { recursive: true })));

  async function run(job: string): Promise<void> {
    const labels = {
      [label.namespace]: "home",
      [label.pod]: `${job}-x`,
      [label.uid]: `uid-${job}`,
      [label.container]: "main",
      [label.attempt]: "0",
      [label.workload]: `jobs/${job}`,
    };
    const id = await engine.create({ ...plainContainer, name: job, image: "job", labels });
    await engine.start(id);
    engine.print(id, "done");
    engine.exit(id, 0);
    await logs.runtime.remove(id);
  }

  await run("yearly-29000000");
  // The oldest runs are only written, which is quicker.
  const jobs = join(kept, "home", "jobs");
  for (let minute = 0; minute < 200; minute += 1) {
    const pod = join(jobs, `tick-${29_000_000 + minute}`, "pod");
    mkdirSync(pod, { recursive: true });
    writeFileSync(join(pod, "main_000000000000_1_2_0_1.log"), "done");
  }
  for (let minute = 200; minute < 255; minute += 1) await run(`tick-${29_000_000 + minute}`);
  await eventually("the oldest runs have gone", async () => (await readdir(jobs)).length <= 210);
  expect((await readdir(jobs)).length).toBeGreaterThan(200);
  expect(await readdir(jobs)).toEqual(expect.arrayContaining(["yearly-29000000", "tick-29000200", "tick-29000254"]));
  expect((await addFileSizes(await listKeptFiles(kept)))[0]?.bytes).toBe(16_384);
});
