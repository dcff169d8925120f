import { setImmediate } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import type { BoardPartContext } from "#platform/board/board-part.ts";
import { type BridgeFigures, noDrops } from "#protocol/telemetry/bridge-figures.ts";
import type { BridgeSummary } from "#protocol/telemetry/bridge-telemetry.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import type { RunningBridge } from "../../board/running-bridge.ts";
import { bridgeSummariesReport } from "../../contract/bridge-summary.ts";
import { BridgeMonitor } from "./bridge-monitor.ts";

const id = "readings";
const idleRecords = new Map([[id, { isIdle: true }]]);

function startMonitor(reported: Readonly<Record<string, BridgeSummary>> = {}) {
  const clock = new VirtualClock();
  const annotations = { [bridgeSummariesReport.key]: bridgeSummariesReport.text(reported) };
  const node = { metadata: { name: "b1", annotations } };
  const context = {
    ...partContext(clock),
    node: "b1",
    isConnected: { value: true },
    desired: { slice: { value: { view: { node: () => node } } } },
    reporter: { node: { annotate: (changes: object) => Object.assign(annotations, changes) } },
  };
  const monitor = new BridgeMonitor(context as unknown as BoardPartContext, async () => {});
  onTestFinished(() => monitor.stop());
  /** Lets a minute pass, and returns the bridge's summary on the Node. */
  async function passMinute(): Promise<BridgeSummary | undefined> {
    for (let second = 0; second < 60; second += 1) {
      await setImmediate();
      clock.advance(1_000);
    }
    return bridgeSummariesReport.read(node).value?.[id];
  }
  return { monitor, passMinute, clock };
}

it("ends the failure of a bridge that has stopped without a backlog", async () => {
  const figures: BridgeFigures = {
    isConnected: false,
    backlogMessages: 0,
    backlogBytes: 0,
    waitingCommands: 0,
    delivered: 0,
    dropped: noDrops,
    lastError: { message: "the destination refuses the subscription", time: "", isCurrent: true },
  };
  const bridge = { order: { id }, keep: { bytes: 1_000, ageMs: 1_000 }, readFigures: () => figures } as RunningBridge;
  const { monitor, passMinute, clock } = startMonitor();
  monitor.update([bridge], new Map([[id, {}]]));
  expect(await passMinute()).toMatchObject({ problems: ["Failing"] });
  monitor.update([], idleRecords);
  expect(await passMinute()).toMatchObject({ problems: [] });
  expect(clock.pending).toBe(0);
});

it("ends the problems that an earlier process has reported for an idle bridge, and only for an idle one", async () => {
  const summary = { problems: ["Dropping"], time: "", backlogMessages: 4, backlogBytes: 400, dropped: { age: 2 } };
  const { monitor, passMinute } = startMonitor({ [id]: summary });
  monitor.update([], new Map([[id, {}]]));
  expect(await passMinute()).toEqual(summary);
  monitor.update([], idleRecords);
  expect(await passMinute()).toEqual({ ...summary, problems: [], backlogMessages: 0, backlogBytes: 0 });
});
