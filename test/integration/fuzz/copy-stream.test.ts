/** Damaged streams of a volume's copy, as its target receives them. */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { expect, it } from "vitest";
import { CopyError } from "#capabilities/volumes/board/transfer/copy-error.ts";
import { ByteReader, MessageWriter, readMessages } from "#capabilities/volumes/board/transfer/frames.ts";
import type { Message } from "#capabilities/volumes/board/transfer/messages.ts";
import { copyFixture } from "#test/support/capabilities/volumes/linux/copier/copy-fixture.ts";
import { fuzz, fuzzTimeout, inChunks, mutateBytes, mutateValue, outcomeOf, pick } from "#test/support/fuzz.ts";

const greeting = Buffer.from("bramble-copy\x01");
const owner = { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 };
const attributes = { ...owner, permissions: 0o700, modifiedNs: "0", extended: "" };
const sample: readonly Message[] = [
  { type: "askPages" },
  { type: "directory", path: "a", attributes },
  { type: "symlink", path: "link", attributes },
  { type: "file", path: "a/new", isWhole: true },
  { type: "blocks", at: 0 },
  { type: "fileEnd", size: 5, attributes },
  { type: "passEnd" },
  { type: "file", path: "link/kept", inode: "7", isWhole: false },
  { type: "hole", at: 0, length: 4_096 },
  { type: "blocks", at: 4_096 },
  { type: "fileEnd", size: 4_101, attributes },
  { type: "remove", path: "a/new" },
  { type: "directoryTime", path: "a", modifiedNs: "1" },
  { type: "commit", record: { time: 1, files: 1, bytes: 1, pages: [] } },
];

/** `payload` is the content of every block, and the target of every link. */
async function frameOf(messages: readonly unknown[], payload: string): Promise<Buffer> {
  const frames: Buffer[] = [];
  const writer = new MessageWriter(async (frame) => void frames.push(frame));
  for (const message of messages) await writer.put(message as Message, Buffer.from(payload));
  await writer.flush();
  return Buffer.concat(frames);
}

it("damaged frames are read or refused", fuzzTimeout, async () => {
  const frame = await frameOf(sample, "hello");
  const batch = zstdDecompressSync(frame.subarray(4));
  return fuzz({
    seeds: 400,
    generate(random) {
      const repacked = Buffer.concat([Buffer.alloc(4), zstdCompressSync(mutateBytes(random, batch))]);
      repacked.writeUInt32BE(repacked.length - 4);
      return pick(random, [repacked, mutateBytes(random, frame)]);
    },
    read(bytes, random) {
      const chunks = inChunks(random, bytes).values();
      return outcomeOf(
        () => Readable.from(readMessages(new ByteReader(async () => chunks.next()))).toArray(),
        CopyError,
      );
    },
  });
});

it("wrong messages are stored or refused, and change nothing outside the copy", fuzzTimeout, () => {
  const { copier, directory } = copyFixture();
  const home = join(directory, "board/copies");
  const place = join(home, "place");
  const outside = join(home, "outside");
  mkdirSync(outside, { recursive: true });
  writeFileSync(join(outside, "kept"), "kept");
  const { signal } = new AbortController();
  const words = ["link", "link/kept", "a", "a/new/b", "../../outside/kept", ...sample.map(({ type }) => type)];
  return fuzz({
    seeds: 30,
    generate: (random) => frameOf([mutateValue(random, sample, words)].flat(), outside),
    async read(frame) {
      const link = {
        async *[Symbol.asyncIterator]() {
          yield* [greeting, frame];
        },
        write: async () => {},
        close() {},
      };
      const outcome = await outcomeOf(() => copier.receive(place, link, signal), CopyError);
      // This applies a committed journal. One that cannot be applied would block the copy for good.
      await copier.open(place);
      rmSync(place, { recursive: true, force: true });
      expect(readdirSync(home, { recursive: true })).toEqual(["outside", "outside/kept"]);
      expect(readFileSync(join(outside, "kept"), "utf8")).toBe("kept");
      return outcome;
    },
  });
});
