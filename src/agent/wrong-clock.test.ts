/** A whole agent with the clocks of a real board: it has a `FleetClock`, and its engine has the kernel's date. */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { podStatusSchema } from "#api/kinds/pod-status.ts";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import type { Clock } from "#lib/clock.ts";
import { fleetDate } from "#lib/dates.ts";
import { FleetClock } from "#lib/fleet-clock.ts";
import { nodeObject, podObject, TestBoard } from "#test/support/agent/test-board.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { label } from "./pod/observed-pod.ts";

const hourMs = 3_600_000;
const image = "busybox:test";
const livenessProbe = { exec: { command: ["check"] }, initialDelaySeconds: 120, periodSeconds: 1 };
const probed = { containers: [{ name: "main", image, livenessProbe }] };

interface Clocks {
  /** The error of the kernel's clock at the boot. */
  readonly errorMs: number;
  /** Whether a voter has sent the time. */
  readonly knowsTime: boolean;
  /** Whether a time server corrects the kernel's clock between a container's start and the agent's look at it. */
  readonly isCorrected: boolean;
}

/** Runs one pod, whose probes fail. A container named `fails` ends at once. */
async function runPod(spec: object, { errorMs, knowsTime, isCorrected }: Clocks) {
  const time = new VirtualClock(Date.UTC(2027, 0));
  const bootMs = time.nowMs();
  const kernel: Clock & { errorMs: number } = {
    errorMs,
    now: () => fleetDate(time.nowMs() + kernel.errorMs),
    monotonicMs: () => time.nowMs() - bootMs,
    after: (delayMs, action) => time.after(delayMs, action),
  };
  const engine = new SimulatedRuntime({
    clock: kernel,
    images: [image],
    registry: () => false,
    endsAtOnce: ({ labels }) => (labels[label.container] === "fails" ? 1 : undefined),
    exec: () => ({ exitCode: 1, output: "" }),
  });
  const startSeconds: number[] = [];
  const start = engine.start.bind(engine);
  engine.start = async (id) => {
    if (startSeconds.length > 10) throw new Error("too many starts");
    await start(id);
    if (engine.specOf(id).labels[label.role] !== "app") return;
    startSeconds.push(kernel.monotonicMs() / 1_000);
    if (isCorrected) kernel.errorMs = 0;
  };
  const clock = new FleetClock(kernel, 0);
  if (knowsTime) clock.acceptVoterTime(time.nowMs());
  const board = await TestBoard.make(engine, clock);
  onTestFinished(() => board.remove());
  board.voter.put(nodeObject, podObject("web", spec));
  await board.startAgent();
  board.voter.connect();
  return {
    board,
    engine,
    kernel,
    startSeconds,
    passSeconds: (seconds: number) => passTime(time, seconds * 1_000, 1_000),
    readStatus: () => podStatusSchema.parse(board.voter.status("web")),
  };
}

const behind: Clocks = { errorMs: -hourMs, knowsTime: true, isCorrected: false };
const ahead: Clocks = { ...behind, errorMs: hourMs };

describe.each<[string, Clocks]>([
  ["is behind", behind],
  ["is ahead", ahead],
  ["shows 1970", { errorMs: 9_000 - Date.UTC(2027, 0), knowsTime: false, isCorrected: false }],
  ["shows 2099", { ...ahead, errorMs: Date.UTC(2099, 0) - Date.UTC(2027, 0) }],
  ["is set forward to the fleet's date", { ...behind, isCorrected: true }],
  ["is set forward before the fleet's date is known", { ...behind, knowsTime: false, isCorrected: true }],
  ["is set back", { ...ahead, isCorrected: true }],
])("a board whose kernel's clock %s", (_, clocks) => {
  it("waits for the initial delay of a liveness probe, and no longer", async () => {
    const { passSeconds, startSeconds } = await runPod(probed, clocks);
    await passSeconds(130);
    expect(startSeconds).toEqual([0, 123]);
  });

  it("backs off from a container that crashes", async () => {
    const { passSeconds, startSeconds, readStatus } = await runPod({ containers: [{ name: "fails", image }] }, clocks);
    await passSeconds(60);
    expect(startSeconds).toEqual([0, 0, 10, 30]);
    expect(readStatus().containerStatuses?.[0]?.state.waiting?.reason).toBe("CrashLoopBackOff");
  });

  it("ends a pod at its deadline", async () => {
    const { passSeconds, readStatus } = await runPod({ activeDeadlineSeconds: 30, restartPolicy: "Never" }, clocks);
    await passSeconds(29);
    expect(readStatus().phase).toBe("Running");
    await passSeconds(3);
    expect(readStatus()).toMatchObject({ phase: "Failed", reason: "DeadlineExceeded" });
  });
});

it("keeps a probe's delay over a restart of the agent while the kernel's clock is behind", async () => {
  const { board, passSeconds, startSeconds } = await runPod(probed, behind);
  await passSeconds(20);
  board.voter.disconnect();
  await board.stopAgent();
  await board.startAgent();
  board.voter.connect();
  await passSeconds(110);
  expect(startSeconds).toEqual([0, 123]);
});

it.each([hourMs, -hourMs])("keeps a running pod's deadline when the clock moves by %d ms", async (stepMs) => {
  const { kernel, passSeconds, readStatus } = await runPod(
    { activeDeadlineSeconds: 900 },
    { ...ahead, knowsTime: false },
  );
  await passSeconds(10);
  kernel.errorMs += stepMs;
  await passSeconds(889);
  expect(readStatus().phase).toBe("Running");
  await passSeconds(3);
  expect(readStatus().reason).toBe("DeadlineExceeded");
});

it("repeats a failed step after the clock was set back", async () => {
  const { engine, kernel, passSeconds } = await runPod(
    { containers: [{ name: "main", image: "absent:1" }] },
    { ...ahead, knowsTime: false },
  );
  await passSeconds(1);
  const pull = vi.spyOn(engine, "pull");
  kernel.errorMs = 0;
  await passSeconds(30);
  expect(pull).toHaveBeenCalled();
});
