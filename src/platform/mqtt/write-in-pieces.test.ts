import { randomBytes } from "node:crypto";
import { Writable } from "node:stream";
import { expect, it } from "vitest";
import { pieceBytesMax, writeAtOnce, writeInPieces } from "./write-in-pieces.ts";

/** Like a socket, it takes strings as they are. */
class Wire extends Writable {
  readonly writes: Buffer[] = [];
  failure: Error | undefined;

  constructor() {
    super({ decodeStrings: false });
    writeInPieces(this);
  }

  override _write(chunk: Buffer, _: BufferEncoding, done: (error?: Error) => void): void {
    this.writes.push(chunk);
    setImmediate(done, this.failure);
  }

  send(chunk: Buffer | string): Promise<unknown> {
    return new Promise((resolve) => this.write(chunk, resolve));
  }
}

const large = randomBytes(100_000);

it("passes all bytes on in their order, in pieces", async () => {
  const wire = new Wire();
  const chunks = [large, "Grüße", large.subarray(0, pieceBytesMax), "!"];
  await Promise.all(chunks.map((chunk) => wire.send(chunk)));
  expect(Buffer.concat(wire.writes).equals(Buffer.concat(chunks.map((chunk) => Buffer.from(chunk))))).toBe(true);
  expect(Math.max(...wire.writes.map(({ length }) => length))).toBe(pieceBytesMax);
  writeAtOnce(wire);
  await wire.send(large);
  expect(wire.writes.at(-1)).toBe(large);
});

it("stops at the first piece that fails", async () => {
  const wire = new Wire().on("error", () => {});
  wire.failure = new Error("reset");
  expect(await wire.send(large)).toBe(wire.failure);
  expect(wire.writes).toHaveLength(1);
});
