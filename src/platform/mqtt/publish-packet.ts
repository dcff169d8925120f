/** The QoS 0 PUBLISH packets (MQTT 3.1.1 §3.3) of the links. Each commit waits for two of them. */
import "./packet-numbers.ts";
import { generate } from "mqtt-packet";
import { PacketMeter } from "./packet-meter.ts";

/** The first byte of a PUBLISH packet with QoS 0 that is neither retained nor a duplicate. */
const publishType = 0x30;

/** Returns the packet in one piece. mqtt.js and Aedes write five, which is slower. */
export function encodePublishPacket(topic: string, { buffer, byteOffset, byteLength }: Uint8Array): Buffer {
  const payload = Buffer.from(buffer, byteOffset, byteLength);
  return generate({ cmd: "publish", topic, payload, qos: 0, dup: false, retain: false });
}

/**
 * Passes each message for `topic` in `chunk` to `take`, and returns the remaining bytes, if any. `chunk` must begin
 * with a packet; its last packet may be incomplete.
 */
export function takeMessages(chunk: Buffer, topic: Buffer, take: (payload: Buffer) => void): Buffer | undefined {
  const meter = new PacketMeter();
  const others: Buffer[] = [];
  let othersFrom = 0;
  for (let at = 0; at < chunk.byteLength;) {
    const end = meter.acceptPacket(chunk, at);
    if (end === undefined || !meter.isBetweenPackets) break;
    const bodyAt = at + meter.headerBytes;
    const payloadAt = bodyAt + 2 + topic.byteLength;
    const isOurs =
      chunk[at] === publishType &&
      payloadAt <= end &&
      chunk.readUInt16BE(bodyAt) === topic.byteLength &&
      topic.equals(chunk.subarray(bodyAt + 2, payloadAt));
    if (isOurs) {
      if (othersFrom < at) others.push(chunk.subarray(othersFrom, at));
      othersFrom = end;
      take(chunk.subarray(payloadAt, end));
    }
    at = end;
  }
  if (othersFrom === 0) return chunk;
  if (othersFrom < chunk.byteLength) others.push(chunk.subarray(othersFrom));
  return others.length > 1 ? Buffer.concat(others) : others[0];
}
