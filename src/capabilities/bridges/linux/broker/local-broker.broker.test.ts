/** The local broker over real sockets, with a forwarder whose disk the test controls. */
import { once } from "node:events";
import { generate } from "mqtt-packet";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  PacketClient,
  type PacketClientOptions,
} from "#test/support/capabilities/bridges/linux/broker/packet-client.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import type { BridgeMessage } from "../../board/forwarder.ts";
import { computeSizeLimits, offlineSessionsMax, podConnectionsMax, unreleasedMax } from "./broker-limits.ts";
import { LocalBroker } from "./local-broker.ts";
import { PodListener } from "./pod-listener.ts";

const pods: Readonly<Record<string, string>> = { "127.0.0.1": "sensor", "127.0.0.2": "rogue" };
const { retainedBytesMax, sessionBytesMax } = computeSizeLimits();
const rogue = { from: "127.0.0.2" };
const lasting = { clientId: "valve", clean: false, properties: { sessionExpiryInterval: 60 } };

async function startBroker(append: (message: BridgeMessage) => Promise<void> = async () => {}) {
  const clock = new VirtualClock();
  const problems = new Set<string>();
  const returned: string[] = [];
  const onProblem = ({ message }: { message: string }) => void problems.add(message);
  const forwarder = {
    append,
    offerWaitingCommands() {},
    returnCommand: ({ payload }: BridgeMessage) => void returned.push(String(payload)),
  };
  const broker = new LocalBroker({ clock, forwarder, onProblem, onLastingChange() {}, onWillsChange() {} });
  const loopShare = { takeTurn: (): Promise<void> | undefined => undefined };
  const listener = new PodListener({ broker, clock, loopShare, onProblem, findPod: (address) => pods[address] });
  await listener.listen({ address: "127.0.0.1", port: 0 });
  onTestFinished(() => listener.close());
  const port = listener.address?.port ?? 0;
  return {
    broker,
    clock,
    loopShare,
    port,
    returned,
    readProblems: () => [...problems].join("\n"),
    connect: (options?: PacketClientOptions) => PacketClient.connect(port, options),
    waitForClients: (count: number) =>
      eventually("clients have left", () => broker.sessions.all.filter(({ line }) => line).toArray().length === count),
  };
}

describe.each([4, 5] as const)("protocol version %i", (protocolVersion) => {
  it("acknowledges messages in order, and each only after it is stored", async () => {
    const writes: PromiseWithResolvers<void>[] = [];
    const { connect } = await startBroker(() => {
      const write = Promise.withResolvers<void>();
      writes.push(write);
      return write.promise;
    });
    const client = await connect({ protocolVersion });
    client.publish("a", "1", { qos: 1 });
    client.publish("a", "2", { qos: 2 });
    client.publish("a", "2", { qos: 2, messageId: 2, dup: true });
    await client.ping();
    writes[1]?.resolve();
    await client.ping();
    expect([writes.length, client.packets]).toEqual([2, []]);
    writes[0]?.resolve();
    await client.ping();
    expect(client.packets.map(({ cmd, messageId }) => `${cmd} ${messageId}`)).toEqual([
      "puback 1",
      "pubrec 2",
      "pubrec 2",
    ]);
    client.send({ cmd: "pubrel", messageId: 2 });
    await client.take("pubcomp");
  });

  it("does not accept a message that cannot be stored", async () => {
    const { connect } = await startBroker(() => Promise.reject(new Error("the disk is full")));
    const client = await connect({ protocolVersion });
    client.publish("a", "1", { qos: 1 });
    if (protocolVersion === 5) return expect((await client.take("puback")).reasonCode).toBe(0x97);
    await client.waitUntilClosed();
    expect(client.packets).toEqual([]);
  });

  it("keeps, replaces and removes retained messages", async () => {
    const { connect } = await startBroker();
    const client = await connect({ protocolVersion });
    for (const [topic, payload] of Object.entries({ "a/1": "old", "a/2": "gone", $own: "hidden" }))
      client.publish(topic, payload, { retain: true });
    client.publish("a/1", "new", { retain: true });
    client.publish("a/2", "", { retain: true });
    await client.subscribe("#");
    expect(await client.take("publish")).toMatchObject({ topic: "a/1", payload: Buffer.from("new"), retain: true });
    await client.subscribe("$own");
    expect(await client.takeMessages()).toEqual(["$own hidden"]);
  });

  it("publishes and forwards a last will, unless the client has said goodbye", async () => {
    const stored: string[] = [];
    const { connect, waitForClients } = await startBroker(async ({ payload }) => void stored.push(String(payload)));
    const watcher = await connect({ protocolVersion });
    await watcher.subscribe("state");
    const withWill = (text: string) =>
      connect({ protocolVersion, will: { topic: "state", payload: Buffer.from(text) } });
    (await withWill("polite")).send({ cmd: "disconnect" });
    (await withWill("dead")).socket.destroy();
    await waitForClients(1);
    expect([await watcher.takeMessages(), stored]).toEqual([["state dead"], ["dead"]]);
  });

  it("keeps a session, and repeats what its client has not acknowledged", async () => {
    const { connect, waitForClients } = await startBroker();
    const sender = await connect();
    const first = await connect({ protocolVersion, ...lasting });
    await first.subscribe("a", 2);
    sender.publish("a", "released", { qos: 2 });
    first.send({ cmd: "pubrec", messageId: (await first.take("publish")).messageId ?? 0 });
    await first.take("pubrel");
    sender.publish("a", "unanswered", { qos: 1 });
    await first.take("publish");
    first.socket.destroy();
    await waitForClients(1);
    sender.publish("a", "not kept");
    sender.publish("a", "waiting", { qos: 1 });
    await sender.ping();
    const second = await connect({ protocolVersion, ...lasting });
    await second.ping();
    expect(second.connack.sessionPresent).toBe(true);
    expect(second.packets).toMatchObject([
      { cmd: "pubrel", messageId: 1 },
      { payload: Buffer.from("unanswered"), dup: true, qos: 1 },
      { payload: Buffer.from("waiting"), dup: false },
    ]);
    const clean = await connect({ protocolVersion, clientId: lasting.clientId });
    await second.waitUntilClosed();
    expect([clean.connack.sessionPresent, await clean.takeMessages()]).toEqual([false, []]);
  });
});

it("passes on the properties of MQTT 5, and obeys the subscriber's options", async () => {
  const { connect } = await startBroker();
  const client = await connect({ properties: { receiveMaximum: 1, maximumPacketSize: 200 } });
  const sender = await connect();
  await client.subscribe("a", 1, { nl: true, rap: true });
  client.publish("a", "own");
  const properties = { responseTopic: "b", correlationData: Buffer.from("7"), userProperties: { unit: ["K", "C"] } };
  sender.publish("a", "x".repeat(300), { qos: 1 });
  sender.publish("a", "first", { qos: 1, retain: true, properties });
  sender.publish("a", "second", { qos: 1 });
  await sender.ping();
  const first = await client.take("publish");
  expect(first).toMatchObject({ payload: Buffer.from("first"), retain: true, properties });
  expect(await client.takeMessages()).toEqual([]);
  client.send({ cmd: "puback", messageId: first.messageId ?? 0 });
  expect(await client.takeMessages()).toEqual(["a second"]);
});

it("delays a last will, and lets messages and sessions expire", async () => {
  const { connect, clock, waitForClients } = await startBroker();
  const watcher = await connect();
  await watcher.subscribe("state");
  const will = { topic: "state", payload: Buffer.from("dead"), properties: { willDelayInterval: 2 } };
  (await connect({ ...lasting, will })).socket.destroy();
  await waitForClients(1);
  watcher.publish("a/short", "1", { retain: true, properties: { messageExpiryInterval: 5 } });
  watcher.publish("a/long", "2", { retain: true, properties: { messageExpiryInterval: 100 } });
  expect(await watcher.takeMessages()).toEqual([]);
  expect(await watcher.take("publish")).toMatchObject({ topic: "state", payload: Buffer.from("dead") });
  clock.advance(61_000);
  await watcher.subscribe("a/+");
  expect(await watcher.take("publish")).toMatchObject({ topic: "a/long", properties: { messageExpiryInterval: 39 } });
  expect((await connect(lasting)).connack.sessionPresent).toBe(false);
});

it.each([true, false])(
  "publishes a delayed will once if a clean start ends its session (offline: %s)",
  async (isOffline) => {
    const stored: string[] = [];
    const { connect, waitForClients } = await startBroker(async ({ payload }) => void stored.push(String(payload)));
    const will = { topic: "state", payload: Buffer.from("dead"), properties: { willDelayInterval: 30 } };
    const first = await connect({ ...lasting, will });
    if (isOffline) {
      first.socket.destroy();
      await waitForClients(0);
    }
    await (await connect({ ...lasting, clean: true })).subscribe("a");
    expect(stored).toEqual(["dead"]);
  },
);

it("answers each filter of a SUBSCRIBE, also a repeated one", async () => {
  const client = await (await startBroker()).connect();
  const subscriptions = [
    { topic: "a", qos: 0 } as const,
    { topic: "a", qos: 0 } as const,
    { topic: "b", qos: 1 } as const,
  ];
  client.send({ cmd: "subscribe", messageId: 1, subscriptions });
  expect((await client.take("suback")).granted).toEqual([0, 0, 1]);
});

it("gives a command back to the forwarder if its only subscriber leaves without acknowledging it", async () => {
  const { broker, connect, returned, waitForClients } = await startBroker();
  const deliver = (text: string) =>
    broker.deliverCommand({ topic: "a", payload: Buffer.from(text), qos: 1, retain: false });
  expect(deliver("early")).toBe(false);
  const client = await connect();
  await client.subscribe("a", 1);
  expect([deliver("taken"), deliver("left")]).toEqual([true, true]);
  client.send({ cmd: "puback", messageId: (await client.take("publish")).messageId ?? 0 });
  client.send({ cmd: "disconnect" });
  await waitForClients(0);
  expect(returned).toEqual(["left"]);
});

describe("a bad client harms only itself", () => {
  it("an address of no pod is turned away", async () => {
    const { port, readProblems } = await startBroker();
    const stranger = new PacketClient(port, { from: "127.0.0.3" });
    await stranger.waitUntilClosed();
    expect([stranger.packets, readProblems()]).toEqual([[], expect.stringContaining("127.0.0.3 was refused")]);
  });

  it.each([4, 5] as const)("a message of 200 MB is refused by its header (version %i)", async (protocolVersion) => {
    const { connect, readProblems } = await startBroker();
    const client = await connect({ protocolVersion });
    client.socket.write(Buffer.from([0x30, 0x80, 0x80, 0x80, 0x64]));
    await client.waitUntilClosed();
    expect(client.packets).toMatchObject(protocolVersion === 5 ? [{ cmd: "disconnect", reasonCode: 0x95 }] : []);
    expect(readProblems()).toContain(
      "a client of sensor was refused: a packet is longer than 1048576 bytes: raise `maxMessageSize`",
    );
  });

  it.each([0, 1])("the topic alias %i gets a DISCONNECT", async (topicAlias) => {
    const client = await (await startBroker()).connect();
    client.publish("a", "1", { properties: { topicAlias } });
    expect((await client.take("disconnect")).reasonCode).toBe(0x94);
  });

  it.each([{ topic: "a/#" }, { topic: "" }, { properties: { responseTopic: "#" } }])(
    "%j is refused",
    async (fields) => {
      const client = await (await startBroker()).connect();
      client.publish("a", "1", fields);
      await client.take("disconnect");
    },
  );

  it("a property that no subscriber could be sent is refused", async () => {
    const client = await (await startBroker()).connect();
    const properties = { contentType: "?".repeat(30_000) };
    const packet = { cmd: "publish", topic: "a", payload: "", qos: 0, dup: false, retain: true, properties } as const;
    client.socket.write(generate(packet, { protocolVersion: 5 }).fill(0xff, 100));
    expect((await client.take("disconnect")).reasonCode).toBe(0x82);
  });

  it("connections, incomplete packets and subscriptions are limited for each pod", async () => {
    const { connect, port, readProblems } = await startBroker();
    const many = await Promise.all(Array.from({ length: podConnectionsMax }, () => connect(rogue)));
    await new PacketClient(port, rogue).waitUntilClosed();
    const subscriptions = Array.from({ length: 1_024 }, (_, index) => ({ topic: `${index}/+`, qos: 0 as const }));
    many[0]?.send({ cmd: "subscribe", messageId: 1, subscriptions });
    await many[0]?.ping();
    expect(await many[1]?.subscribe("one/more")).toBe(0x87);
    const incomplete = Buffer.concat([Buffer.from([0x30, 0x80, 0x80, 0x3f]), Buffer.alloc(1_000_000)]);
    for (const { socket } of many.slice(0, 5)) socket.write(incomplete);
    await eventually("a packet is refused", () => readProblems().includes("too many large packets"));
    expect(await (await connect()).subscribe("a")).toBe(0);
  });

  it("too many retained messages and sessions displace only those of the same pod", async () => {
    const { broker, connect, port, readProblems } = await startBroker();
    const good = await connect(lasting);
    good.publish("state", "on", { retain: true });
    good.send({ cmd: "disconnect" });
    const bad = await connect(rogue);
    for (let index = 0; index < 10_000; index += 1) bad.publish(`junk/${index}`, "x", { retain: true });
    await bad.ping();
    bad.send({ cmd: "disconnect" });
    for (let index = 0; index < offlineSessionsMax; index += 1) {
      const client = new PacketClient(port, { ...rogue, ...lasting, clientId: `${index}` });
      client.send({ cmd: "disconnect" });
      await once(client.socket, "close");
    }
    expect(Array.from(broker.retained.all).reduce((sum, { bytes }) => sum + bytes, 0)).toBeLessThan(retainedBytesMax);
    expect(readProblems()).toMatch(/retained messages of rogue were dropped.*\n(.*\n)?a session of rogue was dropped/);
    const back = await connect(lasting);
    await back.subscribe("state");
    expect([back.connack.sessionPresent, await back.takeMessages()]).toEqual([true, ["state on"]]);
  });

  it("a subscriber that never reads delays nobody, and loses the flood's messages first", async () => {
    const { broker, connect, readProblems } = await startBroker();
    const stalled = await connect({ clientId: "stalled" });
    const flood = await connect(rogue);
    const sensor = await connect();
    await stalled.subscribe("#", 1);
    await sensor.subscribe("reading", 1);
    stalled.socket.pause();
    const pour = (count: number) => {
      for (let index = 0; index < count; index += 1) flood.publish("flood", Buffer.alloc(10_000), { qos: 1 });
      return flood.ping();
    };
    await pour(200);
    sensor.publish("reading", "21", { qos: 1 });
    await sensor.take("publish");
    await pour(1_000);
    const outbox = broker.sessions.all.find(({ clientId }) => clientId === "stalled")?.outbox;
    expect(outbox?.bytes).toBeLessThanOrEqual(sessionBytesMax);
    expect(outbox?.all.filter(({ message }) => message.topic === "reading")).toHaveLength(1);
    expect(readProblems()).toContain("messages from rogue to sensor were dropped");
  });

  it("a client is not read while many of its messages wait for the disk", async () => {
    const disk = Promise.withResolvers<void>();
    let count = 0;
    const { connect } = await startBroker(async ({ topic }) => {
      if (topic !== "flood") return;
      count += 1;
      await disk.promise;
    });
    const flood = await connect(rogue);
    const sensor = await connect();
    for (let index = 0; index < 3_000; index += 1) flood.publish("flood", "x");
    flood.socket.end();
    await eventually("the flood is stopped", () => count > 1_000);
    sensor.publish("reading", "21", { qos: 1 });
    await sensor.take("puback");
    expect(count).toBe(1_025);
    disk.resolve();
    await eventually("the closed client's last messages are stored", () => count === 3_000);
  });
});

it("takes a new message of quality 2 under the id of an unreleased one, and remembers a limited number", async () => {
  const stored: string[] = [];
  const { broker, connect } = await startBroker(async ({ payload }) => void stored.push(String(payload)));
  for (const payload of ["before the crash", "after the crash"]) {
    const client = await connect(lasting);
    client.publish("a", payload, { qos: 2, messageId: 1 });
    await client.take("pubrec");
  }
  expect(stored).toEqual(["before the crash", "after the crash"]);
  const client = await connect(lasting);
  for (let count = 0; count < 2 * unreleasedMax; count += 1) client.publish("a", "1", { qos: 2 });
  await client.ping();
  expect(Array.from(broker.sessions.all, ({ received }) => received.size)).toEqual([unreleasedMax]);
});

it("refuses a last will with very large properties", async () => {
  const { connect, readProblems } = await startBroker();
  const text = "x".repeat(60_000);
  const will = { topic: "gone", payload: Buffer.from(text) };
  expect((await connect({ will })).connack.reasonCode).toBe(0);
  const { connack } = await connect({ will: { ...will, properties: { userProperties: { text } } } });
  expect([connack.reasonCode, readProblems()]).toEqual([0x95, expect.stringContaining("its last will")]);
});

it("pauses a flood when the share of time is used up, serves a calm client meanwhile, and loses nothing", async () => {
  const stored: string[] = [];
  const { connect, loopShare } = await startBroker(async ({ payload }) => void stored.push(String(payload)));
  const pause = Promise.withResolvers<void>();
  loopShare.takeTurn = () => pause.promise;
  const flood = await connect(rogue);
  const calm = await connect();
  const payloads = Array.from({ length: 100 }, (_, index) => String(index));
  for (const payload of payloads) flood.publish("a", payload);
  await eventually("the flood has begun", () => stored.length > 0);
  for (let count = 0; count < 5; count += 1) await calm.ping();
  expect(stored.length).toBeLessThan(16);
  pause.resolve();
  await flood.ping();
  expect(stored).toEqual(payloads);
});

it.each([
  ["a lasting session", { clientId: "pump", clean: false }],
  ["a clean session", { clientId: "pump" }],
  ["no client id", {}],
])("delivers a message of quality 2 once while the disk is full, and stores it later (%s)", async (_, hello) => {
  const stored: string[] = [];
  let isFull = true;
  const { connect } = await startBroker(async ({ payload }) => {
    if (isFull) throw new Error("the disk is full");
    stored.push(String(payload));
  });
  const reader = await connect();
  await reader.subscribe("a");
  const publish = async () => {
    const client = await connect({ protocolVersion: 4, ...hello });
    client.publish("a", "open", { qos: 2 });
    return client;
  };
  for (let attempt = 0; attempt < 3; attempt += 1) await (await publish()).waitUntilClosed();
  isFull = false;
  await (await publish()).take("pubrec");
  expect([await reader.takeMessages(), stored]).toEqual([["a open"], ["open"]]);
});

it("takes a message of quality 2 as new after it has refused one with that id", async () => {
  const { connect } = await startBroker(() => Promise.reject(new Error("the disk is full")));
  const client = await connect();
  await client.subscribe("a");
  for (let count = 0; count < 2; count += 1) {
    client.publish("a", "open", { qos: 2, messageId: 1 });
    expect((await client.take("pubrec")).reasonCode).toBe(0x97);
  }
  expect(await client.takeMessages()).toEqual(["a open", "a open"]);
});

it("retains and delivers a message of the largest size, also from a client that connected before it was raised", async () => {
  const { broker, connect } = await startBroker();
  const sender = await connect({ protocolVersion: 4 });
  broker.limitMessages(16 * 2 ** 20);
  sender.publish("devices", Buffer.alloc(16e6), { qos: 1, retain: true });
  await sender.take("puback");
  const reader = await connect();
  await reader.subscribe("devices", 1);
  expect((await reader.take("publish")).payload.length).toBe(16e6);
  expect(reader.connack.properties?.maximumPacketSize).toBe(16 * 2 ** 20);
});

it.each([4, 5] as const)(
  "resumes a session without subscriptions, and ends those of a resumed one (version %i)",
  async (protocolVersion) => {
    const { connect } = await startBroker();
    const resume = () => connect({ protocolVersion, ...lasting });
    expect((await resume()).connack.sessionPresent).toBe(false);
    const second = await resume();
    expect(second.connack.sessionPresent).toBe(true);
    for (const filter of ["a", "b"]) await second.subscribe(filter);
    const third = await resume();
    third.send({ cmd: "unsubscribe", messageId: 1, unsubscriptions: ["a"] });
    await third.take("unsuback");
    for (const topic of ["a", "b"]) third.publish(topic, "1");
    expect(await third.takeMessages()).toEqual(["b 1"]);
  },
);

it("publishes the will of a connection that is taken over, and keeps the new one", async () => {
  const stored: string[] = [];
  const { broker, connect } = await startBroker(async ({ payload }) => void stored.push(String(payload)));
  const withWill = (text: string) => connect({ ...lasting, will: { topic: "state", payload: Buffer.from(text) } });
  const first = await withWill("first");
  await withWill("second");
  expect((await first.take("disconnect")).reasonCode).toBe(0x8e);
  expect([stored, broker.wills.map(({ message }) => String(message.payload))]).toEqual([["first"], ["second"]]);
});

it("stores all messages of a client that neither waits for CONNACK nor stays, and then its will", async () => {
  const stored: string[] = [];
  const { port } = await startBroker(async ({ payload }) => void stored.push(String(payload)));
  const client = new PacketClient(port, { will: { topic: "a", payload: Buffer.from("gone") } });
  const payloads = Array.from({ length: 100 }, (_, index) => String(index));
  for (const [index, payload] of payloads.entries()) client.publish("a", payload, { retain: index % 2 === 0 });
  client.socket.end();
  await expect.poll(() => stored).toEqual([...payloads, "gone"]);
});

it("goes on sending to a clean session that refuses a message of quality 2", async () => {
  const client = await (await startBroker()).connect({ properties: { receiveMaximum: 1 } });
  await client.subscribe("a", 2);
  for (const payload of ["refused", "next"]) client.publish("a", payload, { qos: 2 });
  client.send({ cmd: "pubrec", messageId: (await client.take("publish")).messageId ?? 0, reasonCode: 0x80 });
  expect((await client.take("publish")).payload).toEqual(Buffer.from("next"));
});
