import { setTimeout as pause } from "node:timers/promises";
import { expect, it } from "vitest";
import { noDrops } from "#protocol/telemetry/bridge-figures.ts";
import { OlderBroker } from "#test/support/capabilities/bridges/older-broker.ts";
import { TestForwarder } from "#test/support/capabilities/bridges/test-forwarder.ts";

const bothWays = { send: [{ topic: "state/#", prefix: "farm/" }], receive: [{ topic: "state/#", prefix: "farm/" }] };
const count = (length: number) => Array.from({ length }, (_, index) => String(index));

it.each([true, false])("falls back to MQTT 3.1.1 (the broker gives a reason: %s)", async (explainsVersion) => {
  const broker = await OlderBroker.start();
  broker.explainsVersion = explainsVersion;
  const bridge = await TestForwarder.start(broker.url);
  await bridge.publish("sensors/a", "1");
  expect(await bridge.waitUntilSent()).toMatchObject({ protocol: "3.1.1", delivered: 1 });
});

it.each([
  ["the first message", 0],
  ["a later message", 3],
])("parks a topic at which the broker disconnects, beginning with %s, and sends all others", async (_, first) => {
  const broker = await OlderBroker.start();
  broker.decide = ({ topic }) => (topic.endsWith("secret") ? "disconnect" : "accept");
  const bridge = await TestForwarder.start(broker.url);
  await bridge.speedUp(50);
  const isSecret = (text: string) => Number(text) % 5 === first;
  await Promise.all(count(50).map((text) => bridge.publish(isSecret(text) ? "sensors/secret" : "sensors/a", text)));
  const { dropped, parked } = await bridge.waitUntilParked(10);
  expect([...new Set(broker.accepted)]).toEqual(count(50).filter((text) => !isSecret(text)));
  expect(dropped).toEqual(noDrops);
  expect(parked?.reason).toContain('ends before the destination acknowledges a message on "farm/pump/sensors/secret"');
});

it("parks a size at which the broker disconnects, and sends smaller messages of the same topic", async () => {
  const broker = await OlderBroker.start();
  broker.decide = ({ payload }) => (payload.length > 100 ? "disconnect" : "accept");
  const bridge = await TestForwarder.start(broker.url);
  await bridge.speedUp(50);
  await Promise.all(["1", "x".repeat(200), "2", "y".repeat(300), "3"].map((text) => bridge.publish("sensors/a", text)));
  expect((await bridge.waitUntilParked(2)).dropped).toEqual(noDrops);
  expect([...new Set(broker.accepted)]).toEqual(["1", "2", "3"]);
});

it.each(["00", "10"])("parks only the refused reading %s among readings of one topic and size", async (odd) => {
  const broker = await OlderBroker.start();
  broker.decide = ({ payload }) => (String(payload) === odd ? "disconnect" : "accept");
  const bridge = await TestForwarder.start(broker.url);
  await bridge.speedUp(50);
  const readings = count(30).map((text) => text.padStart(2, "0"));
  await Promise.all(readings.map((text) => bridge.publish("sensors/a", text)));
  expect((await bridge.waitUntilParked(1)).dropped).toEqual(noDrops);
  expect(new Set(broker.accepted)).toEqual(new Set(readings.filter((text) => text !== odd)));
});

it("drops nothing and keeps the order if the broker disconnects at every message for a while", async () => {
  const broker = await OlderBroker.start();
  let failuresLeft = 5;
  broker.decide = () => (broker.accepted.length > 0 && failuresLeft-- > 0 ? "disconnect" : "accept");
  const bridge = await TestForwarder.start(broker.url);
  await bridge.publish("sensors/first", "first");
  await bridge.waitUntilSent();
  await Promise.all(count(5).map((text) => bridge.publish(`sensors/${text}`, text)));
  expect((await bridge.waitUntilSent()).dropped).toEqual(noDrops);
  expect([...new Set(broker.accepted)]).toEqual(["first", ...count(5)]);
});

it("sends each message once to a broker that acknowledges slowly, and several at a time", async () => {
  const broker = await OlderBroker.start();
  const release = Promise.withResolvers<"accept">();
  broker.decide = () => release.promise.then(() => pause(20, "accept" as const));
  const bridge = await TestForwarder.start(broker.url);
  await Promise.all(count(300).map((text) => bridge.publish("sensors/a", text)));
  await expect.poll(() => broker.accepted.length).toBe(100);
  expect(bridge.forwarder.readFigures().backlogMessages).toBe(300);
  release.resolve("accept");
  await bridge.waitUntilSent();
  expect(broker.accepted).toEqual(count(300));
});

it("does not pass its own messages back to the pods, but the same text from others", async () => {
  const broker = await OlderBroker.start();
  broker.echoes = true;
  const bridge = await TestForwarder.start(broker.url, bothWays);
  await bridge.publish("state/valve", "open");
  await bridge.waitUntilSent();
  broker.publish("farm/state/valve", "open");
  await expect.poll(() => broker.acknowledged).toEqual([1, 2]);
  expect(bridge.commandTexts).toEqual(["state/valve open"]);
});

it("does not replace a pod's retained message with the destination's older one", async () => {
  const broker = await OlderBroker.start();
  broker.retained.set("farm/state/valve", "old").set("farm/state/lamp", "on");
  const bridge = await TestForwarder.start(broker.url, { ...bothWays, destination: "offline" });
  await bridge.publish("state/valve", "new", { retain: true });
  bridge.change({ destination: { url: broker.url, clientId: "pump" } });
  await expect.poll(() => bridge.commandTexts).toContain("state/valve new retained");
  broker.publish("farm/state/lamp", "off");
  await expect.poll(() => bridge.commandTexts.at(-1)).toBe("state/lamp off retained");
  expect(bridge.commandTexts.join()).not.toContain("old");
});

it("acknowledges and counts a command that is too large, and passes on the next", async () => {
  const broker = await OlderBroker.start();
  const bridge = await TestForwarder.start(broker.url, bothWays);
  await expect.poll(() => broker.subscriptionCount).toBe(1);
  broker.publish("farm/state/valve", Buffer.alloc(3 * 2 ** 20));
  broker.publish("farm/state/valve", "next");
  await expect.poll(() => broker.acknowledged).toEqual([1, 2]);
  expect(bridge.commandTexts).toEqual(["state/valve next"]);
  expect(bridge.forwarder.readFigures().dropped).toEqual({ ...noDrops, commands: 1 });
});
