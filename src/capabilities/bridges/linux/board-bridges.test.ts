/** A board's bridges with real brokers and queues, as the board's pods come and go. */

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { freeSpaceOf } from "#agent/disk/free-space.ts";
import { defaultUpkeep } from "#api/rules/node-pressure/upkeep-settings.ts";
import { VolumeDirectories } from "#capabilities/volumes/board/volume-directories.ts";
import { beginWithAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { boardDiskCalls } from "#capabilities/volumes/linux/board-disk-calls.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { PacketClient } from "#test/support/capabilities/bridges/linux/broker/packet-client.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { bridgeOrderSchema, bridgesReport, deletedBridgeKind, formatBacklogOrder } from "../contract/bridge-order.ts";
import { BoardBridges, type BoardBridgesOptions } from "./board-bridges.ts";
import type { ServedBridge } from "./served-bridge.ts";

// The real function writes to /run.
vi.mock("./monitor/local-summaries.ts", () => ({ writeLocalSummaries: async () => {} }));

const minuteMs = 60_000;
const id = "farm.readings.12345678";
const order = bridgeOrderSchema.parse({
  metadata: { namespace: "farm", name: "readings", uid: "1" },
  id,
  spec: { url: "mqtt://broker.example", send: [{ topic: "#" }], keep: { size: "1Mi", age: "1h" } },
  reach: { refusal: "the test has no destination" },
});
const sensor = { metadata: { namespace: "farm", name: "sensor", uid: "2" }, spec: {}, status: { phase: "Running" } };

/** Starts a board whose slice has the bridge, but no pod yet. */
async function startBoard() {
  const directory = await mkdtemp(join(tmpdir(), "bramble-bridges-"));
  const clock = new VirtualClock();
  const pods = new Map<string, object>();
  const annotations: Record<string, string> = {};
  const node = { metadata: { annotations }, spec: { podCIDR: "127.0.0.0/24" } };
  const orders = [order];
  const objects: object[] = [];
  const events: string[] = [];
  const volumesDirectory = join(directory, "volumes");
  const trash = new VolumeDirectories({
    volumesDirectory,
    calls: boardDiskCalls,
    freeSpace: freeSpaceOf(defaultUpkeep),
    random: seededRandom(1),
    clock,
    volumes: () => [],
    onError() {},
  });
  const view = { list: () => orders, node: () => node, secret: () => undefined };
  const options = {
    node: "b1",
    upkeep: defaultUpkeep,
    clock,
    log: silentLogger,
    health: { set() {} },
    isConnected: { value: true },
    board: { telemetry: { metered: false }, time: { certainMs: clock.nowMs() } },
    desired: { slice: { value: { view, objects } } },
    reporter: {
      node: { annotate: (more: object) => Object.assign(annotations, more) },
      events: { recordForSubject: (...words: string[]) => events.push(words.at(-1) ?? "") },
    },
    agent: {
      context: { slice: () => ({ pods }), board: () => ({ bootId: "1" }), addresses: { addressOf: () => "127.0.0.1" } },
      setBoardEndpoints() {},
    },
    directory: join(directory, "bridges"),
    trash,
    arePodsKnown: () => true,
  };
  const bridges = new BoardBridges(options as unknown as BoardBridgesOptions);
  onTestFinished(async () => {
    await bridges.stop();
    await rm(directory, { recursive: true });
  });
  await bridges.reconcileNow();
  return {
    bridges,
    annotations,
    events,
    /** Replaces the namespace and its bridge with new ones of the same names. */
    async renewNamespace(newId: string) {
      objects.push({ kind: deletedBridgeKind, metadata: { name: id } });
      orders[0] = { ...order, id: newId };
      await bridges.reconcileNow();
    },
    async publish() {
      const { listener } = bridges.running[0] as ServedBridge;
      const client = await PacketClient.connect(listener.address?.port ?? 0);
      client.publish("sensors/a", "21", { qos: 1 });
      await eventually("the message is acknowledged", () => {
        clock.advance(1);
        return client.packets.length > 0;
      });
    },
    readReport: () => bridgesReport.read(node).value,
    async drain(state: string) {
      const status = { drain: { id: "first", phase: "Draining", pods: [{ state }] } };
      Object.assign(node, { spec: { ...node.spec, drain: { id: "first" } }, status });
      await bridges.reconcileNow();
    },
    async setPod(isThere: boolean) {
      if (isThere) pods.set("2", sensor);
      else pods.clear();
      await bridges.reconcileNow();
    },
    async pass(durationMs: number) {
      clock.advance(durationMs);
      await bridges.reconcileNow();
    },
  };
}

it("runs nothing on a standby, starts with the pod, and stops five minutes after it", async () => {
  const { bridges, readReport, setPod, pass } = await startBoard();
  expect([bridges.running.length, readReport()]).toEqual([0, undefined]);
  await setPod(true);
  await setPod(false);
  await pass(4 * minuteMs);
  expect([bridges.running.length, readReport()]).toEqual([1, [{ id }]]);
  await pass(2 * minuteMs);
  expect([bridges.running.length, readReport()]).toEqual([0, [{ id, isIdle: true }]]);
  await setPod(true);
  expect([bridges.running.length, readReport()]).toEqual([1, [{ id }]]);
});

it("keeps a bridge without pods running while it has a backlog", async () => {
  const { bridges, readReport, setPod, publish, pass } = await startBoard();
  await setPod(true);
  await publish();
  await setPod(false);
  await pass(10 * minuteMs);
  expect([bridges.running[0]?.readFigures().backlogMessages, readReport()]).toEqual([1, [{ id }]]);
});

it("gives a deleted bridge's backlog to the bridge of a new namespace only at an order", async () => {
  const { bridges, annotations, events, setPod, publish, renewNamespace } = await startBoard();
  const listBacklogs = () => bridges.running.map((bridge) => bridge.readFigures().backlogMessages);
  const bridgeId = "farm.readings.87654321";
  await setPod(true);
  await publish();
  await renewNamespace(bridgeId);
  await publish();
  expect(listBacklogs()).toEqual([1]);
  const trashId = /`bramble volume trash restore (\w+)`/.exec(events.join())?.[1] ?? "";
  annotations[beginWithAnnotation] = formatBacklogOrder({ trashId, bridgeId });
  await bridges.reconcileNow();
  await bridges.reconcileNow();
  expect(listBacklogs()).toEqual([2]);
});

it.each([true, false])("answers a drain once its pods are gone, whether it has a backlog: %s", async (hasBacklog) => {
  const { readReport, setPod, publish, drain } = await startBoard();
  await setPod(true);
  await drain("Evicting");
  expect(readReport()).toEqual([{ id }]);
  if (hasBacklog) await publish();
  await setPod(false);
  await drain("Evicted");
  expect(readReport()).toEqual([{ id, drain: { id: "first", hasBacklog } }]);
});
