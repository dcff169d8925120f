import { generate } from "mqtt-packet";
import { expect, it } from "vitest";
import { PacketSplitter } from "./packet-splitter.ts";

const publish = (payloadBytes: number) =>
  generate({
    cmd: "publish",
    topic: "t",
    payload: "x".repeat(payloadBytes),
    qos: 1,
    messageId: 7,
    dup: false,
    retain: false,
  });

it.each([1, 1_000, 1e6])("keeps only the beginning of a packet that is too long (chunks of %i bytes)", (step) => {
  const [short, longest, ping] = [publish(200), publish(69_995), generate({ cmd: "pingresp" })];
  const stream = Buffer.concat([short, publish(69_996), ping, longest]);
  const splitter = new PacketSplitter(70_000);
  const packets = [];
  for (let at = 0; at < stream.length; at += step) packets.push(...splitter.split(stream.subarray(at, at + step)));
  expect(packets.map(({ bytes }) => bytes?.length)).toEqual([short.length, undefined, ping.length, longest.length]);
  expect(packets[1]?.body.subarray(0, 5)).toEqual(Buffer.of(0, 1, 0x74, 0, 7));
});

it("reports a packet that is too long before its end, which a slow link may never reach", () => {
  expect([...new PacketSplitter(1_024).split(publish(1e6).subarray(0, 70_000))]).toMatchObject([{ bytes: undefined }]);
});
