/** A bridge's forwarder against Debian's Mosquitto. */
import { createHash } from "node:crypto";
import { connectAsync, type IPublishPacket, type MqttClient } from "mqtt";
import { describe, expect, it, onTestFinished } from "vitest";
import { noDrops } from "#protocol/telemetry/bridge-figures.ts";
import { TestForwarder } from "#test/support/capabilities/bridges/test-forwarder.ts";
import { freePort } from "#test/support/free-ports.ts";
import { Door } from "#test/support/platform/mqtt/door.ts";
import { Mosquitto } from "#test/support/platform/mqtt/mosquitto.ts";
import { address, TestFleet } from "#test/support/platform/mqtt/test-fleet.ts";
import { repetitions } from "#test/support/repetitions.ts";

interface Destination {
  readonly url: string;
  readonly port: number;
  readonly client: MqttClient;
  /** The messages of all topics. */
  readonly packets: IPublishPacket[];
}

async function startDestination(settings = "", files: Record<string, string> = {}): Promise<Destination> {
  const broker = await Mosquitto.startWith(`allow_anonymous true\nset_tcp_nodelay true\n${settings}`, files);
  const { port } = broker.endpoint;
  const url = `mqtt://${address}:${port}`;
  const client = await connectAsync(url, { protocolVersion: 5 });
  onTestFinished(async () => {
    await client.endAsync(true);
    await broker.close();
  });
  const packets: IPublishPacket[] = [];
  client.on("message", (_, __, packet) => packets.push(packet));
  await client.subscribeAsync("#", { qos: 1 });
  return { url, port, client, packets };
}

const listPayloads = ({ packets }: Destination) => packets.map(({ payload }) => String(payload));

it("sends a backlog in order after a restart, with each message's origin and properties", async () => {
  const destination = await startDestination();
  const bridge = await TestForwarder.start("", { destination: "the Secret is missing" });
  const texts = Array.from({ length: 500 }, (_, index) => String(index));
  await bridge.publish("other/a", "stays on the board");
  const properties = { contentType: "text/plain", userProperties: { unit: "C" } };
  await Promise.all(texts.map((text) => bridge.publish("sensors/a", text, { qos: 0, properties })));
  expect(await bridge.waitForError()).toBe("the Secret is missing");
  await bridge.forwarder.close();
  await bridge.open({ destination: { url: destination.url, clientId: "pump" } });
  expect(await bridge.waitUntilSent()).toMatchObject({ protocol: "5", delivered: 500, backlogBytes: 0 });
  await expect.poll(() => listPayloads(destination)).toEqual(texts);
  const arrival = expect.stringMatching(/^20\d\d-.*Z$/);
  const origin = { "bramble-board": "pump", "bramble-number": "500", "bramble-arrival": arrival };
  expect(destination.packets.at(-1)).toMatchObject({
    topic: "farm/pump/sensors/a",
    properties: { contentType: "text/plain", userProperties: { unit: "C", ...origin } },
  });
  const { userProperties = {} } = destination.packets.at(-1)?.properties ?? {};
  await bridge.publish("sensors/a", "back again", { properties: { userProperties } });
  expect(bridge.forwarder.readFigures().dropped).toEqual({ ...noDrops, looped: 1 });
});

it.each(["message_size_limit 500", "max_packet_size 500"])("parks refused topics and sizes (%s)", async (limit) => {
  const acl = "topic read #\ntopic write farm/pump/sensors/a\n";
  const destination = await startDestination(`acl_file $DIR/acl\n${limit}`, { acl });
  const bridge = await TestForwarder.start(destination.url);
  await Promise.all([
    bridge.publish("sensors/secret", "0"),
    bridge.publish("sensors/a", "1"),
    bridge.publish("sensors/a", "x".repeat(600)),
    bridge.publish("sensors/a", "2"),
  ]);
  expect((await bridge.waitUntilParked(2)).dropped).toEqual(noDrops);
  await expect.poll(() => listPayloads(destination)).toEqual(["1", "2"]);
});

it("delivers all 300 ordinary readings around one that Mosquitto takes for malformed", async () => {
  const destination = await startDestination();
  const bridge = await TestForwarder.start("", { destination: "offline" });
  const readings = Array.from({ length: 301 }, (_, index) => String(index).padStart(3, "0"));
  const odd = { properties: { userProperties: { unit: "C\n" } } };
  await Promise.all(readings.map((text) => bridge.publish("sensors/a", text, text === "010" ? odd : {})));
  bridge.change({ destination: { url: destination.url, clientId: "pump" } });
  expect(await bridge.waitUntilParked(1)).toMatchObject({ delivered: 300, dropped: noDrops });
  await expect.poll(() => [...new Set(listPayloads(destination))]).toEqual(readings.filter((text) => text !== "010"));
});

it("notices a link that has gone silent, and repeats the message that it has swallowed", async () => {
  const destination = await startDestination();
  const door = await Door.open(destination.port);
  onTestFinished(() => door.close());
  const bridge = await TestForwarder.start(`mqtt://${address}:${door.port}`);
  await bridge.speedUp(20);
  await bridge.publish("sensors/a", "1");
  await bridge.waitUntilSent();
  door.fallSilent();
  await bridge.publish("sensors/a", "2");
  const { dropped, lastError } = await bridge.waitUntilSent();
  expect([dropped, lastError?.message]).toEqual([noDrops, expect.stringContaining("it does not answer in time")]);
  await expect.poll(() => listPayloads(destination)).toEqual(["1", "2"]);
});

describe("an access list", () => {
  const refusedCount = repetitions({ usual: 200, long: 1_000 });

  async function publishRefused(prefix: string, topic: string) {
    const acl = "topic read #\ntopic write farm/pump/sensors/a\n";
    const destination = await startDestination("acl_file $DIR/acl", { acl });
    const bridge = await TestForwarder.start(destination.url, { send: [{ topic: "#", prefix }] });
    const texts = Array.from({ length: refusedCount }, (_, index) => String(index));
    await Promise.all(texts.map((text) => bridge.publish(topic, text)));
    const { parked } = await bridge.waitUntilParked(refusedCount);
    expect(parked?.reason).toContain(`"${prefix}${topic}" (this user may not publish there)`);
    return { bridge, destination, texts };
  }

  it("that forbids everything costs nothing at any start, and all leaves in order with the right prefix", async () => {
    const { bridge, destination, texts } = await publishRefused("wrong/", "sensors/a");
    for (let start = 0; start < 3; start += 1) {
      await bridge.forwarder.close();
      await bridge.open();
      await bridge.waitForFigures("a round has ended", ({ parked }) => (parked?.retrySeconds ?? 0) > 0);
    }
    bridge.change({ send: [{ topic: "#", prefix: "farm/pump/" }] });
    expect(await bridge.waitUntilSent()).toMatchObject({ delivered: refusedCount, dropped: noDrops });
    await expect.poll(() => listPayloads(destination)).toEqual(texts);
  });

  it("that forbids one topic does not block another", async () => {
    const { bridge } = await publishRefused("farm/pump/", "sensors/secret");
    await bridge.publish("sensors/a", "2");
    expect(await bridge.waitUntilParked(refusedCount)).toMatchObject({ delivered: 1, dropped: noDrops });
  });
});

/** Mosquitto keeps 1,000 for a reader. The short run passes at thrice the pace, and still loses readings without any. */
const readingCount = repetitions({ usual: 1_200, long: 8_640 });
const readingClockSpeed = repetitions({ usual: 3, long: 1 });

it(`passes ${readingCount} readings through a default Mosquitto to a reader that needs 5 ms for each`, {
  timeout: 300_000,
}, async () => {
  const broker = await Mosquitto.startWith("allow_anonymous true");
  const session = { clientId: "node-red", clean: false, properties: { sessionExpiryInterval: 3_600 } };
  const reader = await connectAsync({ ...broker.endpoint, protocolVersion: 5, ...session });
  onTestFinished(async () => {
    await reader.endAsync(true);
    await broker.close();
  });
  const read: string[] = [];
  let freeAtMs = 0;
  reader.handleMessage = ({ payload }, done) => {
    read.push(String(payload));
    // On a busy machine timers are late. The reader makes up for that, as the bridge does.
    const nowMs = performance.now();
    freeAtMs = Math.max(freeAtMs, nowMs - 50) + 5;
    if (freeAtMs <= nowMs) done();
    else setTimeout(done, freeAtMs - nowMs);
  };
  await reader.subscribeAsync("#", { qos: 1 });
  const bridge = await TestForwarder.start("", { destination: "offline" });
  await bridge.speedUp(readingClockSpeed);
  const readings = Array.from({ length: readingCount }, (_, index) => String(index));
  await Promise.all(readings.map((text) => bridge.publish("sensors/a", text)));
  bridge.change({ destination: { url: `mqtt://${address}:${broker.endpoint.port}`, clientId: "pump" } });
  await expect.poll(() => read.at(-1), { timeout: 240_000 }).toBe(readings.at(-1));
  expect(read).toEqual(readings);
});

it("keeps the backlog while the password is refused, and sends it with the right one", async () => {
  const salt = Buffer.alloc(12, 1);
  const hash = createHash("sha512").update("right").update(salt).digest("base64");
  const passwords = `pump:$6$${salt.toString("base64")}$${hash}\n`;
  const destination = await startDestination("password_file $DIR/passwords", { passwords });
  const account = { url: destination.url, clientId: "pump", username: "pump" };
  const bridge = await TestForwarder.start(destination.url, {}, { ...account, password: "wrong" });
  await bridge.publish("sensors/a", "1");
  expect(await bridge.waitForError()).toContain("it refuses the user or the password");
  const readError = () => bridge.waitForError();
  bridge.change({ destination: { ...account, username: undefined, password: "right" } });
  await expect.poll(readError, { timeout: 20_000 }).toContain('the Secret has no key "username"');
  bridge.change({ destination: { ...account, password: "right" } });
  expect(await bridge.waitUntilSent()).toMatchObject({ delivered: 1, lastError: { isCurrent: false } });
});

describe("transports", () => {
  const tls = "cafile $DIR/ca.crt\ncertfile $DIR/tls.crt\nkeyfile $DIR/tls.key";

  async function startListener(settings: string) {
    const fleet = await TestFleet.create();
    const { caPem, certificatePem, keyPem } = await fleet.board("broker");
    const port = await freePort(address);
    const files = { "ca.crt": caPem, "tls.crt": certificatePem, "tls.key": keyPem };
    const destination = await startDestination(`listener ${port} ${address}\n${settings}`, files);
    return { destination, port, account: await fleet.board("pump") };
  }

  it.each([
    ["mqtts", `${tls}\nrequire_certificate true`],
    ["ws", "protocol websockets\nsocket_domain ipv4"],
    ["wss", `protocol websockets\nsocket_domain ipv4\n${tls}`],
  ])("sends over %s", async (scheme, settings) => {
    const { destination, port, account } = await startListener(settings);
    const bridge = await TestForwarder.start(`${scheme}://${address}:${port}`, {}, account);
    await Promise.all(["1", "x".repeat(100_000), "2"].map((text) => bridge.publish("sensors/a", text)));
    await expect.poll(() => listPayloads(destination).map(({ length }) => length)).toEqual([1, 100_000, 1]);
  });

  it("names the remedy for each fault of TLS", async () => {
    const { port, account } = await startListener(`${tls}\nrequire_certificate true`);
    const findError = async (host: string, more: object) =>
      (await TestForwarder.start(`mqtts://${host}:${port}`, {}, { ...account, ...more })).waitForError();
    expect(await findError(address, { caPem: undefined })).toContain('as "ca.crt"');
    expect(await findError("other.test", {})).toContain("does not match");
    expect(await findError(address, { keyPem: "text" })).toContain("the client certificate cannot be used");
    expect(await findError(address, { certificatePem: undefined, keyPem: undefined })).toContain("client certificate");
  });
});

describe("receive", () => {
  const receive = [{ topic: "commands/#", prefix: "farm/pump/" }];

  /** Starts a bridge behind a link that can be cut, and waits until it has subscribed. */
  async function startReceiving(send = [{ topic: "sensors/#", prefix: "farm/pump/" }]) {
    const destination = await startDestination();
    const command = (topic: string, text: string, retain = false) =>
      destination.client.publishAsync(`farm/pump/commands/${topic}`, text, { qos: 1, retain });
    await command("mode", "old", true);
    const door = await Door.open(destination.port);
    onTestFinished(() => door.close());
    const bridge = await TestForwarder.start(`mqtt://${address}:${door.port}`, { send, receive });
    await expect.poll(() => bridge.commandTexts).toEqual(["commands/mode old retained"]);
    // The answer to this message shows that the destination has got the bridge's acknowledgement, too.
    await bridge.publish("sensors/a", "1");
    await bridge.waitUntilSent();
    bridge.commands.length = 0;
    return { command, door, bridge };
  }

  it("gets the commands of an outage, without a second replay", async () => {
    const { command, door, bridge } = await startReceiving();
    door.shut();
    await bridge.waitForError();
    await command("valve", "open");
    door.reopen();
    await expect.poll(() => bridge.commands.length).toBe(1);
    await command("valve", "close");
    await expect.poll(() => bridge.commandTexts).toEqual(["commands/valve open", "commands/valve close"]);
    expect(bridge.forwarder.readFigures().protocol).toBe("5");
  });

  it("keeps commands on the disk until a pod subscribes, and one without a subscriber blocks no other", async () => {
    const { command, bridge } = await startReceiving();
    bridge.isSubscribed = () => false;
    await command("lamp", "on");
    await command("valve", "1");
    await command("valve", "2");
    await bridge.waitForFigures("the commands wait", ({ waitingCommands }) => waitingCommands === 3);
    await bridge.publish("sensors/a", "2");
    await bridge.waitUntilSent();
    await bridge.forwarder.close();
    await bridge.open();
    bridge.isSubscribed = (topic) => topic === "commands/valve";
    bridge.forwarder.offerWaitingCommands();
    await command("valve", "3");
    await expect.poll(() => bridge.commandTexts).toEqual(["1", "2", "3"].map((text) => `commands/valve ${text}`));
    bridge.isSubscribed = (topic) => topic === "commands/lamp";
    bridge.forwarder.offerWaitingCommands();
    await expect.poll(() => bridge.commandTexts.slice(3)).toEqual(["commands/lamp on"]);
    const { dropped } = await bridge.waitForFigures("no command waits", ({ waitingCommands }) => waitingCommands === 0);
    expect(dropped).toEqual(noDrops);
  });

  it("gets no echo, and no retained message that is older than one in the backlog", async () => {
    const { command, door, bridge } = await startReceiving([{ topic: "#", prefix: "farm/pump/" }]);
    await bridge.publish("commands/valve", "own");
    await bridge.waitUntilSent();
    door.shut();
    await bridge.publish("commands/mode", "new", { retain: true });
    await bridge.forwarder.close();
    door.reopen();
    await bridge.open();
    await expect.poll(() => bridge.commands.length).toBe(1);
    await command("valve", "other");
    await expect.poll(() => bridge.commandTexts).toEqual(["commands/mode new retained", "commands/valve other"]);
  });
});
