import { expect, it } from "vitest";
import { makePod } from "#test/support/client/objects.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import type { PodContainer } from "../pod/observed-pod.ts";
import { PodUsageWatch } from "./pod-usage-watch.ts";

it("reports a pod's memory, and its CPU use since the last report, also across a restart of a container", async () => {
  const clock = new VirtualClock();
  const cpuSeconds: Record<string, number> = { web: 50, helper: 0, ended: 99 };
  const watch = new PodUsageWatch(
    async ({ id }) => ({ cpuNs: (cpuSeconds[id] ?? 0) * 1e9, memoryBytes: 2_048 }),
    clock,
  );
  const observe = (...containers: Partial<PodContainer>[]) =>
    watch.podObserved(makePod("web"), {
      uid: "u",
      namespace: "default",
      name: "web",
      sandboxes: [],
      containers: containers.map((each) => ({ state: "running", pid: 7, ...each }) as PodContainer),
    });
  await observe({ id: "web", startedAgoMs: 100_000 }, { id: "helper" }, { id: "ended", state: "exited" });
  expect(await watch.read()).toEqual([["u", 500, 4]]);
  clock.advance(30_000);
  Object.assign(cpuSeconds, { web: 53, again: 2 });
  await observe({ id: "web", startedAgoMs: 130_000 }, { id: "again", startedAgoMs: 10_000 });
  expect(await watch.read()).toEqual([["u", 300, 4]]);
  watch.podGone("u");
  expect(await watch.read()).toEqual([]);
});
