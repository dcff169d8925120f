/** A bridge's subscriptions and its session, at destinations that limit, refuse and forget them. */
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { generate } from "mqtt-packet";
import { expect, it, onTestFinished } from "vitest";
import { OlderBroker } from "#test/support/capabilities/bridges/older-broker.ts";
import { TestForwarder } from "#test/support/capabilities/bridges/test-forwarder.ts";

const patiently = { timeout: 30_000 };
const count = (length: number) => Array.from({ length }, (_, index) => String(index));
const toRoutes = (topics: readonly string[]) => topics.map((topic) => ({ topic, prefix: "" }));

async function startBridge(broker: OlderBroker, topics: readonly string[]): Promise<TestForwarder> {
  const bridge = await TestForwarder.start("", { destination: "offline", receive: toRoutes(topics) });
  await bridge.speedUp(20);
  await Promise.all(count(10).map((text) => bridge.publish("sensors/a", text)));
  bridge.change({ destination: { url: broker.url, clientId: "pump" } });
  return bridge;
}

it("subscribes to nine filters at a destination that takes eight in one request", async () => {
  const broker = await OlderBroker.start();
  broker.decideSubscribe = (filters) => (filters.length > 8 ? "disconnect" : "accept");
  const bridge = await startBridge(broker, count(9));
  await expect.poll(() => broker.filters, patiently).toEqual(count(9));
  expect((await bridge.waitUntilSent()).lastError).toBeUndefined();
  expect(broker.accepted).toEqual(count(10));
});

it.each([
  ["refuse", 'the destination refuses the subscription to "secret"'],
  ["disconnect", 'the connection has ended at the subscription to "secret"'],
  ["ignore", 'the connection has ended at the subscription to "secret"'],
] as const)(
  "sends, and gets the other filters, if the answer to one is to %s it",
  async (decision, error) => {
    const broker = await OlderBroker.start();
    broker.decideSubscribe = ([filter]) => (filter === "secret" ? decision : "accept");
    const bridge = await startBridge(broker, ["secret", "valve"]);
    await bridge.waitUntilSent();
    expect(broker.accepted).toEqual(count(10));
    await expect.poll(() => broker.filters, patiently).toContain("valve");
    expect(await bridge.waitForError()).toContain(error);

    broker.decideSubscribe = () => "accept";
    await bridge.waitForFigures("the filter is granted", ({ lastError }) => lastError?.isCurrent === false);
    expect(broker.filters).toContain("secret");
  },
  60_000,
);

it("sends if the destination disconnects at each of 64 filters", async () => {
  const broker = await OlderBroker.start();
  let requests = 0;
  broker.decideSubscribe = () => {
    requests += 1;
    return "disconnect";
  };
  await (await startBridge(broker, count(64))).waitUntilSent();
  expect([...new Set(broker.accepted)]).toEqual(count(10));
  expect(requests).toBeLessThan(64);
});

it("counts each lost session, also across a restart, and not the first or that of another client id", async () => {
  const broker = await OlderBroker.start();
  const bridge = await startBridge(broker, ["valve"]);
  const readSessionAfter = async (subscriptions: number) => {
    await expect.poll(() => broker.filters.length, patiently).toBe(subscriptions);
    await bridge.publish("sensors/a", "after the SUBACK");
    return (await bridge.waitUntilSent()).session;
  };
  expect(await readSessionAfter(1)).toEqual({ lost: 0 });
  broker.disconnect();
  expect(await readSessionAfter(2)).toEqual({ lost: 1, lastLost: expect.stringMatching(/^20.*Z$/) });
  expect(bridge.forwarder.readFigures().lastError?.message).toContain("has lost the bridge's session");
  await bridge.forwarder.close();
  await bridge.open();
  expect(await readSessionAfter(3)).toMatchObject({ lost: 2 });
  bridge.change({ destination: { url: broker.url, clientId: "other" } });
  expect(await readSessionAfter(4)).toEqual({ lost: 0 });
});

it("subscribes again if a CONNECT without an answer may have begun an empty session", async () => {
  const broker = await OlderBroker.start();
  const bridge = await startBridge(broker, ["valve"]);
  await bridge.waitUntilSent();
  let connects = 0;
  broker.hasSession = true;
  broker.decideConnect = () => {
    connects += 1;
    return connects === 1 ? "disconnect" : "accept";
  };
  broker.disconnect();
  await expect.poll(() => broker.filters, patiently).toEqual(["valve", "valve"]);
});

it("shows the session time that the destination grants, and not the one that it was asked for", async () => {
  const server = createServer((socket) => {
    const connack = {
      cmd: "connack",
      sessionPresent: false,
      reasonCode: 0,
      properties: { sessionExpiryInterval: 3_600 },
    } as const;
    socket.once("data", () => socket.write(generate(connack, { protocolVersion: 5 }))).on("error", () => {});
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const url = `mqtt://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const bridge = await TestForwarder.start(url, { receive: toRoutes(["valve"]) });
  const { session } = await bridge.waitForFigures("a session", (figures) => figures.session !== undefined);
  expect(session).toEqual({ keptSeconds: 3_600, lost: 0 });
});

it("passes on a command up to `maxMessageSize`", async () => {
  const broker = await OlderBroker.start();
  const bridge = await TestForwarder.start(broker.url, { receive: toRoutes(["valve"]), messageBytesMax: 2 ** 22 });
  bridge.isSubscribed = () => false;
  await expect.poll(() => broker.filters, patiently).toEqual(["valve"]);
  for (const bytes of [5e6, 4e6]) broker.publish("valve", Buffer.alloc(bytes));
  await expect.poll(() => broker.acknowledged, patiently).toEqual([1, 2]);
  expect(bridge.forwarder.readFigures()).toMatchObject({ waitingCommands: 1, dropped: { commands: 1 } });
});
