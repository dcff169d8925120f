import { expect, it } from "vitest";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { nodeObject, podObject, TestBoard } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import type { CloneRepository } from "../ports/files.ts";

it("neither a pod nor its board waits for a silent Git server to end", async () => {
  const clock = new VirtualClock();
  const board = await TestBoard.make(new SimulatedRuntime({ clock, images: ["busybox:test"] }), clock);
  let clones = 0;
  const cloneRepository: CloneRepository = (_source, _directory, signal) => {
    clones += 1;
    return new Promise((_resolve, reject) => signal?.addEventListener("abort", () => reject(new Error("interrupted"))));
  };
  board.options = { cloneRepository };
  const volumes = [{ name: "site", gitRepo: { repository: "https://example.com/site.git" } }];
  board.voter.put(nodeObject, podObject("deleted", { volumes }), podObject("kept", { volumes }));
  await board.startAgent();
  board.voter.connect();
  await eventually("both pods clone", () => clones === 2);
  const deletionTimestamp = new Date(clock.nowMs()).toISOString();
  board.voter.put(podObject("deleted", { volumes }, { deletionTimestamp, deletionGracePeriodSeconds: 1 }));
  await eventually("the pod is gone", () => board.voter.isGone("uid-deleted"));
  await board.stopAgent();
  expect(clones).toBe(2);
  await board.remove();
});
