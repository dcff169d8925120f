/** Ends a connection at its first packet that exceeds the size limit. */
import type { Duplex } from "node:stream";
import type { PacketMeter } from "./packet-meter.ts";

/** The error for a client that violates the protocol or the access rules. */
export class Refusal extends Error {
  override readonly name = "Refusal";
}

/**
 * Closes the connection at the header of the first oversized packet. `take` receives each chunk that starts at a packet
 * boundary, and returns the bytes to pass on to the reader.
 */
export function limitPacketSize(stream: Duplex, meter: PacketMeter, take: (chunk: Buffer) => Buffer | undefined): void {
  const read = stream.read.bind(stream);
  stream.read = (size?: number) => {
    // After `null`, the reader waits for an event that comes only once all buffered chunks are read.
    for (;;) {
      const chunk: unknown = read(size);
      if (!(chunk instanceof Buffer)) return chunk;
      const { isBetweenPackets } = meter;
      if (!meter.accept(chunk)) {
        stream.destroy(new Refusal(`a packet is longer than ${meter.bodyBytesMax} bytes`));
        return null;
      }
      const rest = isBetweenPackets ? take(chunk) : chunk;
      if (rest !== undefined) return rest;
    }
  };
}
