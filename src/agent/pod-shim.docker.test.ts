/** The engine's processes that watch over a pod's containers: see `docs/decisions/pod-sandbox.md`. */
import { readFileSync } from "node:fs";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import { engineSocketPath } from "#platform/docker/engine-socket.ts";
import { openRuntime } from "#platform/docker/open-runtime.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { nodeObject, podObject, TestBoard } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { label } from "./pod/observed-pod.ts";

const waitMs = 60_000;
const runtime = await openRuntime(engineSocketPath(process.env));
let board: TestBoard;

beforeEach(async () => {
  board = await TestBoard.make(runtime, systemClock);
});
afterEach(async () => {
  await board.stopAgent();
  for (const { id } of await runtime.list(label.uid)) await runtime.remove(id);
  await board.remove();
});

const running = async (pod: string) =>
  (await runtime.list(`${label.uid}=uid-${pod}`)).filter(({ state }) => state === "running");
const parentOf = (pid: number) => Number(/^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]);
const shimsOf = async (pod: string) => new Set((await running(pod)).map(({ pid }) => parentOf(pid)));
const statusesOf = (pod: string) => (board.voter.status(pod) as PodStatus | undefined)?.containerStatuses ?? [];
const runsAfter = (pod: string, ...restarts: number[]) =>
  eventually(
    `${pod} runs after ${restarts.join(" and ")} restarts`,
    () =>
      statusesOf(pod)
        .flatMap(({ state, restartCount }) => (state.running ? restartCount : []))
        .join() === restarts.join(),
    waitMs,
  );

it("a pod has one shim where the engine can do that, and its loss harms no other pod", async () => {
  const container = (name: string) => ({ name, image: "busybox:test", command: ["sleep", "3600"] });
  const spec = { terminationGracePeriodSeconds: 0, containers: [container("one"), container("two")] };
  board.voter.put(nodeObject, podObject("web", spec), podObject("other", spec));
  await board.startAgent();
  board.voter.connect();
  await Promise.all([runsAfter("web", 0, 0), runsAfter("other", 0, 0)]);
  const { name, version } = await runtime.version();
  const shims = name === "docker" && Number.parseInt(version, 10) >= 24 ? 1 : 3;
  const others = await shimsOf("other");
  expect([(await shimsOf("web")).size, others.size]).toEqual([shims, shims]);

  const first = (await running("web")).find(({ labels }) => labels[label.container] === "one");
  await runtime.stop(first?.id ?? "", 0);
  await runsAfter("web", 1, 0);
  expect(statusesOf("web")[0]?.lastState?.terminated?.exitCode).toBe(137);
  expect((await shimsOf("web")).size).toBe(shims);

  // Podman's containers outlive their monitors.
  if (name !== "docker") return;
  for (const pid of await shimsOf("web")) process.kill(pid, "SIGKILL");
  await runsAfter("web", 2, 1);
  expect((await shimsOf("web")).size).toBe(shims);
  expect(await shimsOf("other")).toEqual(others);
});
