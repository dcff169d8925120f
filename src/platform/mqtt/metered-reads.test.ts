import { PassThrough } from "node:stream";
import { expect, it } from "vitest";
import { limitPacketSize } from "./metered-reads.ts";
import { PacketMeter } from "./packet-meter.ts";

it("gives the reader a chunk that waits behind chunks which are taken whole", () => {
  const [taken, ping] = [Buffer.of(0x30, 1, 7), Buffer.of(0xc0, 0)];
  const stream = new PassThrough();
  for (const chunk of [taken, taken, ping]) stream.push(chunk);
  limitPacketSize(stream, new PacketMeter(100), (chunk) => (chunk.equals(taken) ? undefined : chunk));
  expect(stream.read()).toEqual(ping);
  expect(stream.read()).toBeNull();
});
