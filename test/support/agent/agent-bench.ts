/** One board with a simulated engine whose containers named `fails` end at once with status 1. */

import { label } from "#agent/pod/observed-pod.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import { SimulatedRuntime, type SimulatedRuntimeOptions } from "#capabilities/demo/board/simulated-runtime.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { passTimeUntil } from "#test/support/lib/pass-time.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { TestBoard } from "./test-board.ts";

export type AgentBench = Awaited<ReturnType<typeof agentBench>>;

export async function agentBench(options: Partial<SimulatedRuntimeOptions> = {}) {
  const clock = new VirtualClock();
  const commands = {
    /** The result of exec probes. */
    isWell: true,
    /** Resolve it to end the command `slow`. */
    slow: Promise.withResolvers<{ exitCode: number; output: string }>(),
  };
  const engine = new SimulatedRuntime({
    clock,
    images: ["busybox:test"],
    registry: () => false,
    endsAtOnce: ({ labels, command }) =>
      labels[label.container] === "fails" ? 1 : command?.[0] === "true" ? 0 : undefined,
    hasProgram: ({ command }) => command?.[0] !== "missing",
    endsWith: ({ labels }) => (labels[label.container] === "polite" ? 0 : 143),
    exec: (_, [program]) =>
      program === "slow" ? commands.slow.promise : { exitCode: commands.isWell ? 0 : 1, output: "" },
    ...options,
  });
  const board = await TestBoard.make(engine, clock);
  const statusOf = (name: string) => board.voter.status(name) as PodStatus | undefined;
  return {
    clock,
    engine,
    board,
    commands,
    statusOf,
    settled: (name: string, phase: string) =>
      eventually(`pod ${name} is ${phase}`, () => statusOf(name)?.phase === phase),
    containers: () => engine.containers.map(({ id, state }) => `${id} ${state}`).sort(),
    running: () => engine.containers.filter(({ state }) => state === "running"),
    /** Removes the ended containers, as `docker system prune` does. */
    async prune(): Promise<void> {
      for (const { id, state } of engine.containers) if (state === "exited") await engine.remove(id);
    },
    restarts: (name: string) => statusOf(name)?.containerStatuses?.[0]?.restartCount,
    conditionsOf: (name: string) =>
      Object.fromEntries((statusOf(name)?.conditions ?? []).map(({ type, status }) => [type, status])),
    readiness(): unknown {
      const conditions = Object(board.voter.nodes.at(-1))?.status?.conditions ?? [];
      return conditions.find(({ type }: { type: string }) => type === "Ready")?.status;
    },
    advanceUntil: (what: string, look: () => boolean) => passTimeUntil(clock, 1_000, what, look),
  };
}
