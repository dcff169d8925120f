import { afterAll, beforeAll, expect, it } from "vitest";
import { openRuntime } from "#platform/docker/open-runtime.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { nodeObject, podObject, TestBoard } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { importBusybox, type PrivateDocker } from "#test/support/private-docker.ts";
import { startPrivateEngine } from "#test/support/private-engine.ts";

const waitMs = 60_000;

let docker: PrivateDocker;
beforeAll(async () => {
  docker = await startPrivateEngine();
  await importBusybox(docker.socketPath, "busybox:test");
});
afterAll(() => docker.stop());

it("waits for an engine that was killed, adopts what survived it, and goes on", async () => {
  const runtime = await openRuntime(docker.socketPath);
  const board = await TestBoard.make(runtime, systemClock);
  const running = (name: string) =>
    eventually(`pod ${name} runs`, () => board.voter.status(name)?.["phase"] === "Running", waitMs);
  const ids = async () =>
    (await runtime.list("bramble.io/pod-uid=uid-old")).map(({ id, state }) => `${id} ${state}`).sort();
  try {
    board.voter.put(nodeObject, podObject("old"));
    await board.startAgent();
    board.voter.connect();
    await running("old");
    const before = await ids();
    await docker.kill();
    board.voter.put(podObject("new"));
    await docker.start();
    await running("new");
    expect(await ids()).toEqual(before);
  } finally {
    await board.remove();
  }
});
