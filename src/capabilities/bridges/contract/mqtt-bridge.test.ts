import { expect, it } from "vitest";
import { causesText } from "#api/validation/cause.ts";
import { mqttBridgeResource } from "./mqtt-bridge.ts";
import { listRouteWarnings, mqttBridgeSpecSchema, validateBridgeSpec } from "./mqtt-bridge-spec.ts";

const parseSpec = (fields: object) =>
  mqttBridgeSpecSchema.parse({ url: "wss://broker.example/mqtt", send: [{ topic: "sensors/#" }], ...fields });

it("accepts a URL and one topic, and keeps 100 MiB of any age", () => {
  expect(validateBridgeSpec(parseSpec({}))).toEqual([]);
  expect(parseSpec({}).keep).toEqual({ size: "100Mi" });
});

it.each([
  [{ rate: "0" }, "must be a rate such as 2Mbit"],
  [{ url: "https://broker.example" }, "spec.url"],
  [{ url: "mqtt://anna:secret@broker.example" }, "must not contain a user or password"],
  [{ send: [] }, "or `receive`"],
  [{ send: [{ topic: "a/#/b" }] }, "spec.send[0].topic"],
  [{ receive: [{ topic: "a", prefix: "farm/+/" }] }, "spec.receive[0].prefix"],
  [{ send: [{ topic: "a", prefix: "$(BOARD)/" }] }, "no variable except $(NODE)"],
  [{ send: [{ topic: "a", prefix: `farm/\${NODE}/` }] }, "no variable except $(NODE)"],
  [{ send: [{ topic: "a", prefix: "farm/$NODE/" }] }, "no variable except $(NODE)"],
  [{ clientId: "farm" }, "must contain $(NODE)"],
  [{ stateTopic: "farm/state" }, "each board has a state"],
  [{ stateTopic: "farm/$(NODE)/#" }, "spec.stateTopic"],
  [{ maxMessageSize: "2m" }, "between 1Ki and 16Mi"],
  [{ maxMessageSize: "17Mi" }, "between 1Ki and 16Mi"],
  [{ maxMessageSize: "4Mi", keep: { size: "5Mi" } }, "at most half of `keep.size`"],
  [{ keep: { size: "100m" } }, "at least 1Mi"],
  [{ keep: { age: "1 week" } }, "spec.keep.age"],
])("refuses %j", (fields, message) => {
  expect(causesText(validateBridgeSpec(parseSpec(fields)))).toContain(message);
});

it.each([
  [{ send: [{ topic: "sensors/*" }] }, 'spec.send[0].topic: "*" is not a wildcard'],
  [{ send: [{ topic: "sensors/" }] }, 'add "#"'],
  [{ receive: [{ topic: "farm/$(NODE)/valve" }] }, "spec.receive[0].topic: $(NODE) is replaced only"],
  [{ send: [{ topic: "sensors/#", prefix: "farm" }] }, 'will be "farmsensors/#"'],
])("warns of %j", (fields, message) => {
  expect(listRouteWarnings(parseSpec(fields))).toEqual([expect.stringContaining(message)]);
});

it("accepts usual routes without a warning", () => {
  const send = [
    { topic: "sensors/#", prefix: "$aws/rules/$(NODE)/" },
    { topic: "/soil", prefix: "farm" },
  ];
  expect([...validateBridgeSpec(parseSpec({ send })), ...listRouteWarnings(parseSpec({ send }))]).toEqual([]);
});

const parked = { problems: ["Parked"], parked: { messages: 2, reason: "forbidden", retrySeconds: 600 } };
const leaving = { problems: ["Waiting"], clearSeconds: 600 };

it.each([
  [parked, 540, "shed: 2 messages are parked, and tried again in 60s: forbidden"],
  [parked, 700, "shed: 2 messages are parked, and tried again at growing intervals: forbidden"],
  [leaving, 540, "shed: the backlog will be through in about 60s"],
  [leaving, 700, "shed: its messages have not all left yet"],
])("counts the times of %j down, %i s after the board's report", (figures, ageSeconds, message) => {
  const time = "2027-01-01T00:00:00Z";
  const bridge = mqttBridgeResource.schema.parse({
    apiVersion: "bramble.io/v1",
    kind: "MqttBridge",
    metadata: { namespace: "farm", name: "readings" },
    spec: parseSpec({}),
    status: {
      conditions: [{ type: "Ready", status: "True", reason: "Ready", message: "", lastTransitionTime: time }],
      boards: [{ node: "shed", time, backlogMessages: 2, backlogBytes: 90, dropped: {}, ...figures }],
    },
  });
  expect(mqttBridgeResource.row(bridge, Date.parse(time) + ageSeconds * 1_000).at(-1)).toBe(message);
});
