/** Damaged MQTT packets, for a voter's broker, the broker of the public topics, and the dashboard. */

import { once } from "node:events";
import { generate, type Packet } from "mqtt-packet";
import { expect, it, onTestFinished } from "vitest";
import { PacketReader } from "#dashboard/link/mqtt-packets.ts";
import type { Random } from "#lib/random.ts";
import { boardClientId } from "#platform/mqtt/access.ts";
import { PacketMeter } from "#platform/mqtt/packet-meter.ts";
import { encodePublishPacket, takeMessages } from "#platform/mqtt/publish-packet.ts";
import { downFilter, nodeTopic } from "#platform/mqtt/topics.ts";
import { fuzz, fuzzTimeout, inChunks, mutateBytes, outcomeOf, pick } from "#test/support/fuzz.ts";
import { connectInMemory } from "#test/support/platform/mqtt/memory-reader.ts";
import { TestFleet } from "#test/support/platform/mqtt/test-fleet.ts";

const publish = (topic: string, qos: 0 | 1 | 2 = 0): Packet => ({
  cmd: "publish",
  topic,
  payload: "{}",
  qos,
  messageId: 1,
  dup: false,
  retain: false,
});

/** The packets of a connection, of which one is damaged. */
function damaged(random: Random, packets: readonly Packet[], protocolVersion = 4): Buffer {
  const chosen = pick(random, packets);
  return Buffer.concat(
    packets.map((packet) => {
      const bytes = generate(packet, { protocolVersion });
      return packet === chosen ? mutateBytes(random, bytes, ["#", "+", "/", "$share/"]) : bytes;
    }),
  );
}

it("a voter's broker ends each damaged connection, and goes on serving", fuzzTimeout, async () => {
  const fleet = await TestFleet.create();
  onTestFinished(() => fleet.close());
  const broker = await fleet.broker(await fleet.voter("b1"));
  const credentials = await fleet.board("b2");
  const senders = new Set<string>();
  broker.onBoardMessage((node) => senders.add(node));
  const packets: Packet[] = [
    { cmd: "connect", protocolVersion: 4, clientId: boardClientId("b2"), clean: true, keepalive: 10 },
    { cmd: "subscribe", messageId: 1, subscriptions: [{ topic: downFilter(fleet.fleet, "b2"), qos: 1 }] },
    publish(nodeTopic(fleet.fleet, "b2", "up", "status"), 1),
    { cmd: "puback", messageId: 1 },
    { cmd: "unsubscribe", messageId: 2, unsubscriptions: ["a"] },
    { cmd: "pingreq" },
  ];
  const isAnswered = async (bytes: Buffer) => {
    const socket = await fleet.socket(credentials, broker.port);
    socket.on("data", () => socket.end()).write(bytes);
    // The broker waits for the rest of an incomplete packet.
    const timer = setTimeout(() => socket.end(), 50);
    await new Promise((resolve) => socket.once("close", resolve));
    clearTimeout(timer);
    return socket.bytesRead > 0;
  };
  await fuzz({
    seeds: 40,
    generate: (random) => damaged(random, packets),
    read: async (bytes) => ((await isAnswered(bytes)) ? "accepted" : "refused"),
  });
  await expect.poll(() => isAnswered(Buffer.concat(packets.map((packet) => generate(packet))))).toBe(true);
  expect([...senders]).toEqual(["b2"]);
});

it("the broker's meter and its filter of Raft's messages lose no byte", fuzzTimeout, () =>
  fuzz({
    seeds: 1_000,
    generate: (random) => damaged(random, [publish("raft"), { cmd: "pingreq" }, publish("other", 1), publish("raft")]),
    read(bytes, random) {
      const isAllowed = new PacketMeter(100).accept(bytes);
      const meter = new PacketMeter(100);
      expect(inChunks(random, bytes).every((chunk) => meter.accept(chunk))).toBe(isAllowed);
      const taken: Buffer[] = [];
      const rest = takeMessages(bytes, Buffer.from("raft"), (payload) =>
        taken.push(encodePublishPacket("raft", payload)),
      );
      // A length may be written with up to three bytes more than it needs.
      const missing = bytes.length - (rest?.length ?? 0) - Buffer.concat(taken).length;
      expect(missing >= 0 && missing <= 3 * taken.length).toBe(true);
      return isAllowed ? "accepted" : "refused";
    },
  }),
);

it.each([4, 5] as const)("the broker of the public topics answers or refuses MQTT %i", fuzzTimeout, (version) => {
  const properties = { maximumPacketSize: 1_000, receiveMaximum: 5, userProperties: { a: "b" } };
  const login = { clientId: "c", clean: true, keepalive: 10, username: "u", password: Buffer.from("good") };
  const packets: Packet[] = [
    { cmd: "connect", protocolVersion: version, ...login, properties },
    {
      cmd: "subscribe",
      messageId: 1,
      subscriptions: [{ topic: "a/+/#", qos: 1 }],
      properties: { subscriptionIdentifier: 7 },
    },
    { cmd: "unsubscribe", messageId: 2, unsubscriptions: ["a/+/#"] },
    { cmd: "pingreq" },
    publish("a/b", 1),
  ];
  return fuzz({
    seeds: 300,
    generate: (random) => damaged(random, packets, version),
    async read(bytes, random) {
      const { reader, clientEnd } = connectInMemory(new Map([["a/b/c", "{}"]]));
      for (const chunk of inChunks(random, bytes)) clientEnd.write(chunk);
      clientEnd.resume().end();
      await once(reader.line, "close");
      return reader.line.isAccepted ? "accepted" : "refused";
    },
  });
});

it("the dashboard reads the same packets however the bytes arrive", fuzzTimeout, () => {
  const packets: Packet[] = [
    { cmd: "connack", returnCode: 0, sessionPresent: false },
    { cmd: "suback", messageId: 1, granted: [0, 128] },
    publish("a/b"),
    publish("a/c", 1),
    { cmd: "pingresp" },
  ];
  return fuzz({
    seeds: 1_000,
    generate: (random) => damaged(random, packets),
    read: (bytes, random) =>
      outcomeOf(() => {
        const reader = new PacketReader();
        expect(inChunks(random, bytes).flatMap((chunk) => reader.read(chunk))).toEqual(new PacketReader().read(bytes));
      }, RangeError),
  });
});
