/** The other board is played by the test, and sends what no release does. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { zstdCompressSync } from "node:zlib";
import { expect, it } from "vitest";
import { copyFixture, describeTree } from "#test/support/capabilities/volumes/linux/copier/copy-fixture.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { MessageWriter } from "../../board/transfer/frames.ts";
import type { Message } from "../../board/transfer/messages.ts";
import type { CopyLink } from "../../board/transfer/ports.ts";

const greeting = Buffer.from("bramble-copy\x01");
const attributes = { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0, permissions: 0o700 };
const plain = { ...attributes, modifiedNs: "0", extended: "" };
const commit: Message = { type: "commit", record: { time: 1, files: 1, bytes: 1, pages: [] } };
const { signal } = new AbortController();

/** Says these bytes, and ends. */
function saying(...chunks: readonly Uint8Array[]): CopyLink {
  return {
    async *[Symbol.asyncIterator]() {
      yield* chunks;
    },
    write: async () => {},
    close() {},
  };
}

async function framesOf(...messages: readonly (Message | readonly [Message, string])[]): Promise<readonly Buffer[]> {
  const frames = [greeting];
  const writer = new MessageWriter(async (frame) => void frames.push(Buffer.from(frame)));
  for (const each of messages) await ("type" in each ? writer.put(each) : writer.put(each[0], Buffer.from(each[1])));
  await writer.flush();
  return frames;
}

function frameOf(batch: Buffer): Buffer {
  const frame = Buffer.concat([Buffer.alloc(4), zstdCompressSync(batch)]);
  frame.writeUInt32BE(frame.length - 4);
  return frame;
}

const fileAt = (path: string, isWhole: boolean) =>
  [
    { type: "file", path, isWhole },
    [{ type: "blocks", at: 0 }, "wrong"],
    { type: "fileEnd", size: 5, attributes: plain },
  ] as const;

it("nonsense from a source is named, and the last copy stays", async () => {
  const { run, copy, copier, place, directory } = copyFixture();
  await run("echo 1 >file");
  await copy();
  const before = await describeTree(join(place, "files"));
  const outside = ["../x", "a/../../x", join(directory, "x"), "a//b", "a\0b", "\u012e\u012e/x", "x".repeat(256)];
  const remove: Message = { type: "remove", path: "file" };
  const cases: (readonly [string, readonly Buffer[]])[] = [
    ["not a copy of a volume", [Buffer.from("GET / HTTP/1.1\r\n\r\n")]],
    ["version 2 of the copy format", [Buffer.from("bramble-copy\x02")]],
    ["a frame of 4294967295 bytes", [greeting, Buffer.alloc(4, 0xff)]],
    ["a damaged frame", [greeting, Buffer.from("\0\0\0\x04abcd")]],
    ["a damaged frame", [greeting, frameOf(Buffer.alloc(9e6))]],
    ["an incomplete message", [greeting, frameOf(Buffer.alloc(8, 1))]],
    ["not JSON", [greeting, frameOf(Buffer.alloc(8))]],
    ["is the volume itself", await framesOf({ type: "remove", path: "" })],
    ["inode", await framesOf({ type: "file", path: "a", inode: "../x", isWhole: true })],
    ["the message staged", await framesOf({ type: "staged", path: "a", name: 1 })],
    ["the message commit in place of blocks", await framesOf({ type: "file", path: "file", isWhole: false }, commit)],
    ["nothing has changed", await framesOf(remove, { type: "unchanged", time: 1 })],
    ["incomplete list", await framesOf(remove, { ...commit, record: { ...commit.record, pages: ["0".repeat(32)] } })],
    [
      'cannot store the copy: ".": ENOTSUP',
      await framesOf({ type: "directory", path: "", attributes: { ...plain, extended: "000000017800000000" } }, commit),
    ],
  ];
  for (const path of outside) cases.push(["leads outside the volume", await framesOf(...fileAt(path, true), commit)]);
  for (const [words, chunks] of cases)
    await expect(copier.receive(place, saying(...chunks), signal), words).rejects.toThrow(words);
  expect(await describeTree(join(place, "files"))).toBe(before);
  expect(readdirSync(directory).sort()).toEqual(["place", "scratch", "volume"]);
});

it("links in the copy lead neither reads nor writes outside", async () => {
  const { run, copy, copier, place, directory } = copyFixture();
  const outside = join(directory, "outside");
  await run(`mkdir ${outside}; echo secret >${outside}/file
    for name in a b c d e; do ln -s ${outside} $name; done; ln -s ${outside}/file f`);
  await copy();
  const before = await describeTree(outside);
  const frames = await framesOf(
    { type: "askHashes", path: "a/file" },
    { type: "askHashes", path: "f" },
    ...fileAt("a/file", true),
    ...fileAt("b/file", false),
    { type: "remove", path: "c/file" },
    { type: "directory", path: "d", attributes: plain },
    { type: "directoryTime", path: "e", modifiedNs: "0" },
    ...fileAt("f", false),
    commit,
  );
  let answers = "";
  const link = saying(...frames);
  const write = async (bytes: Uint8Array) => {
    answers += Buffer.from(bytes).toString("latin1");
  };
  await copier.receive(place, { ...link, write }, signal);
  expect(await describeTree(outside)).toBe(before);
  expect(readFileSync(join(place, "files/b/file"), "utf8")).toBe("wrong");
  expect(answers).toContain("done");
  expect(answers).not.toContain("hashes");
});

it("nonsense from a target is named", async () => {
  const { copier, volume } = copyFixture();
  const link = saying(...(await framesOf({ type: "remove", path: "file" })));
  const sending = copier.send(volume, link, { whilePaused: (lastPass) => lastPass(), mayBeEmpty: false, signal });
  await expect(sending).rejects.toThrow("the other board sent the message remove in place of copy");
});

it("a board that vanishes without a word is given up after 45 s", async () => {
  const clock = new VirtualClock();
  const { copier, volume } = copyFixture({ clock });
  const never = new Promise<never>(() => {});
  const link = { [Symbol.asyncIterator]: () => ({ next: () => never }), write: () => never, close() {} };
  let failure: unknown;
  copier.send(volume, link, { whilePaused: (lastPass) => lastPass(), mayBeEmpty: false, signal }).catch((thrown) => {
    failure = thrown;
  });
  await expect.poll(() => clock.advance(5_000) ?? failure, { interval: 1 }).toMatchObject({ reason: "LinkLost" });
  expect(String(failure)).toContain("nothing has arrived for 45 s");
  expect(clock.pending).toBe(0);
});
