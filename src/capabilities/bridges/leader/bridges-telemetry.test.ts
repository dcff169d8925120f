import { expect, it } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import type { TroubleView } from "#telemetry/attention/plan.ts";
import { Findings } from "#telemetry/attention/trouble.ts";
import { mqttBridgeResource } from "../contract/mqtt-bridge.ts";
import { findBridgeTroubles, findTrashedBacklogs } from "./bridges-telemetry.ts";

const time = "2027-01-01T00:00:00Z";
const hourMs = 3_600_000;

function findTroubles(boards: readonly object[], laterMs = 0) {
  const bridge = mqttBridgeResource.schema.parse({
    apiVersion: "bramble.io/v1",
    kind: "MqttBridge",
    metadata: { name: "readings", namespace: "farm" },
    spec: { url: "mqtt://broker.example", send: [{ topic: "#" }], keep: { age: "10h" } },
    status: {
      boards: boards.map((board, index) => ({
        node: `b${index}`,
        time,
        backlogMessages: 0,
        backlogBytes: 0,
        ...board,
      })),
    },
  });
  const nowMs = Date.parse(time) + laterMs;
  const conditions = [{ type: "Ready", status: "Unknown", lastTransitionTime: time }];
  const view = { nowMs, nodes: [{ metadata: { name: "b0" }, status: { conditions } }] } as unknown as TroubleView;
  const found = new Findings(new Map(), nowMs);
  findBridgeTroubles(bridge, view, found);
  return Array.from(found.troubles.values(), ({ severity, title }) => `${severity}: ${title}`);
}

it("makes one entry for each problem of all boards, and none for a backlog that only waits", () => {
  const failing = Array.from({ length: 50 }, () => ({ problems: ["Failing", "Waiting"] }));
  expect(findTroubles([{ problems: ["Waiting"] }, {}])).toEqual([]);
  expect(findTroubles([{ problems: ["Dropping", "NearLimit"], dropped: { size: 3 } }, ...failing])).toEqual([
    "critical: The bridge readings on b0 has dropped messages",
    "critical: The bridge readings on b0 has a backlog near its limit",
    "warning: The bridge readings on b1, b2, b3 and 47 more boards cannot pass messages on",
  ]);
});

it("warns of an offline board before its oldest message can reach the age limit", () => {
  const warning = "warning: The bridge readings on b0 may soon drop messages";
  expect(findTroubles([{ isOffline: true }], 6 * hourMs)).toEqual([]);
  expect(findTroubles([{ isOffline: true }], 7 * hourMs)).toEqual([warning]);
  expect(findTroubles([{ isOffline: true, oldestAgeSeconds: 3_600 }], 6 * hourMs)).toEqual([warning]);
});

it("warns of parked messages", () => {
  const parked = { messages: 2, reason: "it is forbidden" };
  expect(findTroubles([{ problems: ["Parked"], parked }])).toEqual([
    "warning: The bridge readings on b0 has parked messages",
  ]);
});

it("warns of a backlog in the trash, with the command that sends it, and of no other directory", () => {
  const trash = [
    { id: "0000000a", name: "farm.readings.12345678", reason: "bridgeDeleted", keepMs: 1 },
    { id: "0000000b", name: "photos.example.org", reason: "deleted", keepMs: 1 },
  ];
  const metadata = { name: "b2", annotations: { "bramble.io/volumes": JSON.stringify({ trash }) } };
  const found = new Findings(new Map(), 0);
  findTrashedBacklogs([nodeResource.schema.parse({ apiVersion: "v1", kind: "Node", metadata })], found);
  expect(Array.from(found.troubles.values())).toMatchObject([
    {
      title: "Unsent messages of the bridge farm/readings are in the trash of b2",
      command: "bramble volume trash restore 0000000a",
    },
  ]);
});
