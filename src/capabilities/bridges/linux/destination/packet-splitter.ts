/**
 * Splits a broker's bytes into MQTT packets. Of a packet that is too long it keeps the beginning. That has the packet's
 * id, so it can be acknowledged; otherwise a lasting session would bring it again on each connection.
 */
import { PacketMeter } from "#platform/mqtt/packet-meter.ts";

export interface RawPacket {
  /** The type and the flags. */
  readonly firstByte: number;
  readonly body: Buffer;
  /** The whole packet; undefined if it was too long. */
  readonly bytes: Buffer | undefined;
}

/** Enough for the longest topic and an id. */
const keptBytes = 66 * 1024;

export class PacketSplitter {
  readonly #bodyBytesMax: number;
  readonly #meter = new PacketMeter();
  /** Undefined while the rest of a packet that is too long is skipped. */
  #pieces: Buffer[] | undefined = [];
  #bytesRead = 0;

  constructor(bodyBytesMax: number) {
    this.#bodyBytesMax = Math.max(bodyBytesMax, keptBytes);
  }

  /** Returns the packets that this chunk completes. Throws if the bytes are not MQTT. */
  *split(chunk: Buffer): Generator<RawPacket> {
    const meter = this.#meter;
    for (let at = 0; at < chunk.length;) {
      if (meter.isBetweenPackets) {
        this.#pieces = [];
        this.#bytesRead = 0;
      }
      const end = meter.acceptPacket(chunk, at);
      if (end === undefined) throw new Error("a packet has an invalid length");
      this.#pieces?.push(chunk.subarray(at, end));
      this.#bytesRead += end - at;
      at = end;
      const isTooLong = this.#bytesRead >= keptBytes && meter.bodyBytes > this.#bodyBytesMax;
      if (this.#pieces === undefined || !(isTooLong || meter.isBetweenPackets)) continue;
      const bytes = Buffer.concat(this.#pieces);
      this.#pieces = undefined;
      yield {
        firstByte: bytes.readUInt8(0),
        body: bytes.subarray(meter.headerBytes),
        bytes: isTooLong ? undefined : bytes,
      };
    }
  }
}
