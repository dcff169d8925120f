/**
 * Writes and reads QoS 0 PUBLISH packets (MQTT 3.1.1 §3.3) directly, for speed. Each commit waits for two of them, and
 * mqtt.js and Aedes take 0.1 ms for each on a mostly idle board.
 */

/** The first byte of a PUBLISH packet with QoS 0 that is neither retained nor a duplicate. */
const publishType = 0x30;

/** Longer messages are not copied into one packet. */
export const shortMessageBytesMax = 16 * 1_024;

export function encodePublishPacket(topic: string, payload: Uint8Array): Buffer {
  const topicBytes = Buffer.byteLength(topic);
  const bodyBytes = 2 + topicBytes + payload.byteLength;
  const lengthBytes = bodyBytes < 0x80 ? 1 : bodyBytes < 0x4000 ? 2 : bodyBytes < 0x20_0000 ? 3 : 4;
  const packet = Buffer.allocUnsafe(1 + lengthBytes + bodyBytes);
  packet[0] = publishType;
  let rest = bodyBytes;
  for (let at = 1; at <= lengthBytes; at += 1) {
    packet[at] = (rest & 0x7f) | (at < lengthBytes ? 0x80 : 0);
    rest >>>= 7;
  }
  const topicAt = 1 + lengthBytes;
  packet.writeUInt16BE(topicBytes, topicAt);
  packet.write(topic, topicAt + 2);
  packet.set(payload, topicAt + 2 + topicBytes);
  return packet;
}

/**
 * Passes each message for `topic` in `chunk` to `take`, and returns the remaining bytes, if any. `chunk` must begin
 * with a packet; its last packet may be incomplete.
 */
export function takeMessages(chunk: Buffer, topic: Buffer, take: (payload: Buffer) => void): Buffer | undefined {
  const others: Buffer[] = [];
  let othersFrom = 0;
  for (let at = 0; at < chunk.byteLength;) {
    const packet = findPacketBounds(chunk, at);
    if (packet === undefined) break;
    const { bodyAt, end } = packet;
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

/** Finds the start of a packet's body and the packet's end; undefined if the packet is incomplete. */
function findPacketBounds(chunk: Buffer, at: number): { readonly bodyAt: number; readonly end: number } | undefined {
  let bodyBytes = 0;
  for (let place = 0; place < 4; place += 1) {
    const byte = chunk[at + 1 + place];
    if (byte === undefined) return undefined;
    bodyBytes += (byte & 0x7f) * 0x80 ** place;
    if (byte >= 0x80) continue;
    const bodyAt = at + 2 + place;
    const end = bodyAt + bodyBytes;
    return end <= chunk.byteLength ? { bodyAt, end } : undefined;
  }
  return undefined;
}
