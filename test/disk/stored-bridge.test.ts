/** The messages, sessions and wills that bridges of earlier releases had when their board lost power. */

import { join } from "node:path";
import { assert, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import type { ForwarderSettings } from "#capabilities/bridges/board/forwarder.ts";
import { buildForwarderSettings } from "#capabilities/bridges/board/forwarder-settings.ts";
import { bridgeOrderKind, bridgeOrderSchema } from "#capabilities/bridges/contract/bridge-order.ts";
import { loadBridgeRecords } from "#capabilities/bridges/linux/bridge-directories.ts";
import { type OpenBridge, openBridge } from "#capabilities/bridges/linux/open-bridge.ts";
import { silentLogger } from "#lib/logger.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { PacketClient } from "#test/support/capabilities/bridges/linux/broker/packet-client.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { fleetsSinceFormat4, format5, returnMs, sliceOn, unpackFixture } from "./stored-fleet.ts";

const readings = Array.from({ length: 200 }, (_, index) => String(index + 1).padStart(400, "0"));
let root: string;
let id: string;
let settings: ForwarderSettings;

async function unpackBridge(format: string, name: string): Promise<void> {
  const b2 = join(unpackFixture(format, "second-board.tar.gz"), "b2");
  const orders = (await sliceOn(b2)).list(bridgeOrderSchema, bridgeOrderKind);
  const order = orders.find((each) => each.id.startsWith(`farm.${name}.`));
  assert(order !== undefined, "the slice has the bridge");
  root = join(b2, "bridges");
  id = order.id;
  settings = buildForwarderSettings(order, undefined, "b2");
}

/** Runs the bridge whose directory has this name, and returns it with its broker's port. */
async function startBridge(name: string, destinationPort?: number): Promise<OpenBridge & { readonly port: number }> {
  const bridge = await openBridge({
    directory: join(root, name),
    board: "b2",
    bridge: name,
    settings: destinationPort === undefined ? { ...settings, destination: "the test gives it none" } : settings,
    isMetered: false,
    clock: systemClock,
    certainMs: () => returnMs,
    log: silentLogger,
    resolve: async () => ({ host: "127.0.0.1", port: destinationPort ?? 0 }),
    findPod: () => "sensor",
    onProblem: ({ message }) => expect.unreachable(message),
  });
  onTestFinished(() => bridge.close());
  await bridge.listener.listen({ address: "127.0.0.1", port: 0 });
  return { ...bridge, port: bridge.listener.address?.port ?? 0 };
}

describe.each(fleetsSinceFormat4)("the bridge with a backlog in $format", ({ format, publishedAt }) => {
  beforeEach(() => unpackBridge(format, "readings"));

  it("the board finds the bridge's directory and its record", async () => {
    expect((await loadBridgeRecords(root)).get(id)).toEqual({ port: expect.any(Number) });
  });

  it("every message of the backlog arrives in order and unchanged, and a new one follows", async () => {
    // The broker of a second bridge is the destination.
    const hub = await startBridge("hub");
    const reader = await PacketClient.connect(hub.port);
    await reader.subscribe("#", 0, { rap: true });
    const { forwarder } = await startBridge(id, hub.port);
    await forwarder.append({ topic: "sensors/soil", payload: Buffer.from("new"), qos: 1, retain: false });
    await eventually("the backlog is sent", () => forwarder.readFigures().backlogMessages === 0);
    expect(Object.entries(forwarder.readFigures().dropped).filter(([, count]) => count > 0)).toEqual([]);

    for (const [index, reading] of readings.entries()) {
      const userProperties = {
        "bramble-number": String(index + 1),
        "bramble-arrival": expect.stringContaining(publishedAt),
      };
      expect(await reader.take("publish")).toMatchObject({
        topic: "farm/b2/sensors/soil",
        payload: Buffer.from(reading),
        retain: false,
        properties: { userProperties },
      });
    }
    expect(await reader.take("publish")).toMatchObject({
      topic: "farm/b2/sensors/camera",
      payload: Buffer.from([0, 1, 255]),
      retain: true,
      properties: { contentType: "image/raw", userProperties: { lens: "wide" } },
    });
    expect(await reader.take("publish")).toMatchObject({
      payload: Buffer.from("new"),
      properties: { userProperties: { "bramble-number": "202" } },
    });
    expect(await reader.takeMessages()).toEqual([]);
  });

  it("a pod gets its session back, with the message that waited, and the retained message", async () => {
    const { port } = await startBridge(id);
    const valve = await PacketClient.connect(port, { clientId: "valve", clean: false, protocolVersion: 4 });
    expect(valve.connack.sessionPresent).toBe(true);
    expect(await valve.take("publish")).toMatchObject({ topic: "valves/north", payload: Buffer.from("open") });
    await valve.subscribe("local/#");
    expect(await valve.take("publish")).toMatchObject({
      topic: "local/state",
      payload: Buffer.from("dry"),
      retain: true,
    });
  });
});

describe("the bridge with parked messages in format-5", () => {
  beforeEach(() => unpackBridge(format5.format, "alarms"));

  it("sends them in order once the destination takes them, and repeats no delivered one", async () => {
    const hub = await startBridge("hub");
    const reader = await PacketClient.connect(hub.port);
    await reader.subscribe("farm/b2/alarms/#", 0, { rap: true });
    const { forwarder } = await startBridge(id, hub.port);
    await eventually("they are sent", () => forwarder.readFigures().backlogMessages === 0);
    for (const [topic, payload, retain, userProperties] of [
      ["door", "opened", false, { "bramble-number": "1" }],
      ["door", "shut", true, { "bramble-number": "3", side: "north" }],
      ["smoke", "thick", false, { "bramble-number": "4" }],
    ] as const)
      expect(await reader.take("publish")).toMatchObject({
        topic: `farm/b2/alarms/${topic}`,
        payload: Buffer.from(payload),
        retain,
        properties: {
          userProperties: { ...userProperties, "bramble-arrival": expect.stringContaining(format5.publishedAt) },
        },
      });
    expect(await reader.takeMessages()).toEqual([]);
  });

  it("counts them without a destination, and knows its session there", async () => {
    const { forwarder } = await startBridge(id);
    expect(forwarder.readFigures()).toMatchObject({
      backlogMessages: 3,
      parked: { messages: 3 },
      waitingCommands: 1,
      session: { keptSeconds: 604_800, lost: 0 },
    });
  });

  it("gives a pod the command that waited", async () => {
    const pod = await PacketClient.connect((await startBridge(id)).port);
    await pod.subscribe("commands/#", 1);
    expect(await pod.take("publish")).toMatchObject({ topic: "commands/siren", payload: Buffer.from("off") });
  });

  it("publishes the will of the client that lost its power", async () => {
    const pod = await PacketClient.connect((await startBridge(id)).port);
    await pod.subscribe("local/#");
    expect(await pod.take("publish")).toMatchObject({ topic: "local/siren", payload: Buffer.from("silent") });
  });
});
