/** `bramble image load` and the keepers, without the voter in between. */

import { mkdtempSync, rmSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import * as fc from "fast-check";
import { afterEach, beforeEach, expect, it } from "vitest";
import { type ImageFile, tar } from "#scripts/write-image.ts";
import {
  dockerArchive,
  file,
  makeImage,
  noise,
  ociArchive,
} from "#test/support/capabilities/images/board/made-image.ts";
import {
  createUploadClient,
  pull,
  type TestBoard,
  TestSite,
} from "#test/support/capabilities/images/board/test-site.ts";
import { unpackWith } from "../../linux/unpack-with.ts";
import { openArchive } from "../archive/open-archive.ts";
import { readImages } from "../archive/read-images.ts";
import { collectBytes, readRange, writeAndHashFile } from "../bytes.ts";
import { BaseLayer } from "../delta/base-layer.ts";
import { indexLayer } from "../delta/layer-files.ts";
import { makeDifference } from "../delta/make-difference.ts";
import { numberHashes } from "../delta/pieces.ts";
import { type SentImage, sendImage } from "./send-image.ts";

let site: TestSite;
let board: TestBoard;
let scratch: string;
let warnings: string[];
beforeEach(async () => {
  site = new TestSite();
  board = await site.add();
  scratch = mkdtempSync(join(tmpdir(), "upload-"));
  warnings = [];
});
afterEach(async () => {
  rmSync(scratch, { recursive: true });
  await site[Symbol.asyncDispose]();
});

async function load(
  archive: Buffer,
  { to = board, former = undefined as SentImage | undefined, bytesMax = Number.POSITIVE_INFINITY } = {},
) {
  const source = { name: "app.tar", chunks: Readable.from([archive]) };
  const images = await readImages(await openArchive(source, join(scratch, "archive"), unpackWith));
  const platforms = former?.platforms ?? [];
  using client = createUploadClient(to, bytesMax);
  const sent = await sendImage(images, {
    client,
    scratch,
    unpackWith,
    former: platforms,
    holders: [board.name],
    onProgress: () => {},
    known: new Map(platforms.flatMap(({ layers }) => layers.map((layer) => [layer.diffID, layer]))),
    onWarning: (text) => warnings.push(text),
  });
  return { ...sent, bytes: client.bytes };
}

const base = [file("base", noise("base", 500_000))];
const shop = async (...files: readonly ImageFile[]) => dockerArchive(await makeImage([base, files]), "shop:1");
const runOn = (runner: TestBoard, { index }: SentImage, holders = [board.name]) =>
  pull(runner, "shop:1", { build: { origin: "loaded", ...index }, holders: () => holders });

it("a layer that the fleet has is not sent, although the receiving board lacks it", async () => {
  const former = await load(await shop(file("version", "1")));
  const other = await site.add();
  const sent = await load(await shop(file("version", "2")), { to: other, former });
  expect([former.bytes > 500_000, sent.bytes < 5_000]).toEqual([true, true]);
  expect((await runOn(other, sent, [])).bytesFrom.size).toBe(0);
});

it("an upload that was cut goes on where it stopped", async () => {
  const archive = await shop(file("large", noise("large", 3_000_000)));
  await expect(load(archive, { bytesMax: 2_500_000 })).rejects.toThrow("b1 has not received the image");
  expect((await load(archive)).bytes).toBeLessThan(1_400_000);
});

it("a changed layer is sent as its difference, file by file and within files", async () => {
  const files = Array.from({ length: 200 }, (_, at) => file(`lib/${at}`, noise(`${at}`, 5_000)));
  const program = noise("program", 1_000_000);
  const former = await load(await shop(...files, file("program", program)));
  const patched = Buffer.concat([program.subarray(0, 400_000), Buffer.from("a fix"), program.subarray(400_100)]);
  const moved = files.slice(3).map(({ name, content = "" }) => file(`new/${name}`, content));
  const sent = await load(await shop(file("program", patched), ...moved), { former });
  expect([warnings, sent.bytes < 2_000_000 / 50]).toEqual([[], true]);
  await runOn(await site.add(), sent);
});

it("a layer that has little in common with the former is sent whole", async () => {
  const former = await load(await shop(file("program", noise("one", 300_000))));
  const sent = await load(await shop(file("program", noise("other", 300_000))), { former });
  expect([warnings, sent.bytes > 300_000]).toEqual([[], true]);
});

it("any difference gives the new layer byte for byte", async () => {
  const part = fc.constantFrom(
    ...["a", "b", "c", "d"].map((seed, at) => noise(seed, [10, 700, 9_000, 40_000][at] ?? 0)),
  );
  const files = fc.uniqueArray(
    fc.tuple(fc.constantFrom("x", "y", "z", "w".repeat(200)), fc.array(part, { maxLength: 4 })),
    { selector: ([name]) => name },
  );
  const saved = async (name: string, content: readonly (readonly [string, Buffer[]])[]) => {
    const bytes = await tar([
      file("same", noise("same", 200_000)),
      ...content.map(([path, parts]) => file(path, Buffer.concat(parts))),
    ]);
    await writeAndHashFile(join(scratch, name), Readable.from([bytes]));
    return { bytes, range: { path: join(scratch, name), start: 0, size: bytes.length } };
  };
  const property = fc.property(files, files, async (before, after) => {
    const old = await saved("old", before);
    const next = await saved("new", after);
    const layer = new BaseLayer(old.range.path);
    const numbers = numberHashes(await layer.indexChunks(readRange(old.range)));
    const difference = await makeDifference(
      await indexLayer(() => readRange(next.range)),
      { findFile: ({ hash }) => numbers.get(hash), pieces: (names) => layer.pieceHashes(names) },
      "laptop",
    );
    return (
      difference !== undefined && (await collectBytes(layer.apply(difference, next.bytes.length))).equals(next.bytes)
    );
  });
  await fc.assert(property, { numRuns: 15 });
});

it("a layer that does not match its configuration is refused", async () => {
  const archive = await shop(file("version", "the first"));
  archive.write("the wrong", archive.indexOf("the first"));
  await expect(load(archive)).rejects.toThrow(/the layer \w{12} is damaged in the archive/);
});

it("a keeper at another site copies all architectures, and its copy stays when the disk is short", async () => {
  const sent = await load(await ociArchive(await makeImage([base], ["amd64", "arm64"])));
  const keeper = Object.assign(await site.add(), { site: "barn" });
  const builds = [{ ...sent.index, image: "shop:1", holders: [board.name] }];
  await expect.poll(async () => (await keeper.images.setStoredBuilds(builds)).whole).toEqual([sent.index.digest]);
  site.speed = 1e6;
  const short = { isAsked: true, isInStep: true, isDiskShort: true };
  await keeper.images.removeExpiredBlobs(short);
  board.shares = false;
  expect([...(await runOn(await site.add(), sent, [keeper.name])).bytesFrom.keys()]).toEqual([keeper.name]);
  await keeper.images.setStoredBuilds([]);
  expect(await keeper.images.removeExpiredBlobs({ ...short, isInStep: false })).toMatchObject({ isEmpty: false });
  expect(await keeper.images.removeExpiredBlobs(short)).toMatchObject({ isEmpty: true });
});

it("a keeper without its catalogue removes no blob before a voter says what it keeps", async () => {
  const sent = await load(await ociArchive(await makeImage([base], ["amd64"])));
  await board.images.setStoredBuilds([{ ...sent.index, image: "shop:1", holders: [board.name] }]);
  await rm(join(board.directory, "catalogue.json"), { force: true });
  const { images } = await site.add(board.directory);
  const alone = { isAsked: false, isInStep: false, isDiskShort: true };
  expect(await images.removeExpiredBlobs(alone)).toEqual({ isEmpty: false, nextMs: Number.POSITIVE_INFINITY });
  expect((await images.removeExpiredBlobs({ ...alone, isInStep: true })).nextMs).toBeLessThan(Number.POSITIVE_INFINITY);
});

it("a keeper says why it has no copy", async () => {
  const builds = [{ digest: `sha256:${"1".repeat(64)}`, size: 100, image: "shop:1", holders: [board.name] }];
  const keeper = await site.add();
  await expect
    .poll(async () => [...(await keeper.images.setStoredBuilds(builds)).failures.values()])
    .toEqual([expect.stringContaining("b1 does not give it away")]);
});
