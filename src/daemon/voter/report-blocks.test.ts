import { expect, it } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import { MetricRegistry } from "#lib/metrics.ts";
import type { Block } from "#platform/host/measurements/loop-watch.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { registerBlockMetrics, reportBlocks } from "./report-blocks.ts";

function startReports({ isIdle }: { isIdle: boolean }) {
  const clock = new VirtualClock();
  const metrics = new MetricRegistry();
  const handlers: ((block: Block) => void)[] = [];
  const loop = {
    longestMs: 0,
    mostRunningMs: 120,
    onBlock: (handler: (block: Block) => void) => void handlers.push(handler),
  };
  const events: string[] = [];
  const logged: unknown[] = [];
  registerBlockMetrics(metrics, loop);
  reportBlocks(loop, {
    node: "kitchen",
    events: { record: ({ metadata }, { message }) => void events.push(`${metadata.name}: ${message}`) },
    isIdle: () => isIdle,
    clock,
    log: { ...silentLogger, warn: (_, fields) => void logged.push(fields?.["durationMs"]) },
  });
  const block = (parts: Partial<Block["spentMs"]>, work?: string) => {
    const spentMs = { code: 0, garbage: 0, processor: 0, disk: 0, ...parts };
    const durationMs = Object.values(spentMs).reduce((sum, ms) => sum + ms);
    for (const handler of handlers) handler({ durationMs, spentMs, work });
  };
  return { clock, metrics, events, logged, block };
}

it("says for how long, in which work and why the voter was blocked, and what to do", () => {
  const { events, block } = startReports({ isIdle: false });
  block({ code: 200, garbage: 10, disk: 2_400 }, "the job controller");
  expect(events).toEqual([
    "kitchen: The voter was blocked for 2.6 s in the job controller: 2.4 s waiting for the disk or for paging, " +
      "0.2 s running its own code. If this happens often, free some of this board's memory, or replace its card with " +
      "a faster one or an SSD.",
  ]);
});

it("counts every block, but reports one a minute unless they get much longer", async () => {
  const { clock, metrics, logged, block } = startReports({ isIdle: false });
  for (const processor of [300, 1_200, 1_500, 2_400]) block({ processor });
  clock.advance(60_000);
  block({ processor: 1_100 });
  expect(logged).toEqual([1_200, 2_400, 1_100]);
  expect(await metrics.render()).toContain('bramble_event_loop_blocks_total{cause="processor"} 5\n');
  expect(await metrics.render()).toContain("bramble_event_loop_longest_turn_cpu_seconds 0.12\n");
});

it("spares the card of an idle voter, except for a very long block", () => {
  const { events, logged, block } = startReports({ isIdle: true });
  for (const garbage of [2_000, 6_000]) block({ garbage });
  expect([events.length, logged]).toEqual([2, [6_000]]);
});
