/** Damaged archives for `bramble image load`. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { gzipSync } from "node:zlib";
import { afterAll, expect, it } from "vitest";
import { openArchive } from "#capabilities/images/board/archive/open-archive.ts";
import { readImages } from "#capabilities/images/board/archive/read-images.ts";
import { describeBlob, digestHex } from "#capabilities/images/board/bytes.ts";
import { unpackWith } from "#capabilities/images/linux/unpack-with.ts";
import { UsageError } from "#lib/errors.ts";
import type { Random } from "#lib/random.ts";
import { tar } from "#scripts/write-image.ts";
import { dockerArchive, file, makeImage, ociArchive } from "#test/support/capabilities/images/board/made-image.ts";
import { fuzz, fuzzTimeout, inChunks, mutateBytes, mutateValue, outcomeOf, pick } from "#test/support/fuzz.ts";

const directory = mkdtempSync(join(tmpdir(), "bramble-fuzz-"));
const unpacked = join(directory, "scratch/unpacked");
mkdirSync(join(directory, "scratch"));
afterAll(() => rmSync(directory, { recursive: true }));

const image = await makeImage([[file("a", "a")]], ["amd64", "arm64"]);
const archives = [await dockerArchive(image, "shop:1"), await ociArchive(image)];
const blockBytes = 512;

async function read(bytes: Buffer, random: Random) {
  const source = { name: "app.tar", chunks: Readable.from(inChunks(random, bytes)) };
  const outcome = await outcomeOf(async () => readImages(await openArchive(source, unpacked, unpackWith)), UsageError);
  rmSync(unpacked, { force: true });
  expect(readdirSync(directory, { recursive: true })).toEqual(["scratch"]);
  return outcome;
}

/** Damages one field of a tar header, and corrects the header's checksum so that it is read. */
function withDamagedHeader(random: Random, sample: Buffer): Buffer {
  const bytes = Buffer.from(sample);
  const starts = Array.from(bytes.toString("latin1").matchAll(/ustar/g), ({ index }) => index - 257);
  const header = bytes.subarray(pick(random, starts)).subarray(0, blockBytes);
  const [at, length, words] = pick<[number, number, string[]]>(random, [
    [0, 100, ["../", "./", "\0"]],
    [124, 12, ["77777777777", "-1", "9", " "]],
    [156, 1, [..."1235xgLKS"]],
    [345, 155, ["..", "a"]],
  ]);
  const field = header.subarray(at, at + length);
  pick(random, [mutateBytes(random, field, words), Buffer.from(pick(random, words))]).copy(field);
  const sum = header.fill(" ", 148, 156).reduce((total, byte) => total + byte, 0);
  header.write(`${sum.toString(8).padStart(6, "0")}\0`, 148);
  return bytes;
}

/** An archive in either format, in which one document is damaged. The digests that lead to it are correct. */
function withDamagedDocument(random: Random): Promise<Buffer> {
  const chosen = pick(random, ["config", "manifest", "index", "list"]);
  const document = (name: string, value: unknown) =>
    Buffer.from(JSON.stringify(name === chosen ? mutateValue(random, value) : value));
  const describe = (bytes: Buffer) => ({ ...describeBlob(bytes), mediaType: "application/json" });
  const pathOf = (bytes: Buffer) => `blobs/sha256/${digestHex(describeBlob(bytes).digest)}`;
  const layer = Buffer.from("layer");
  const config = document("config", JSON.parse(image.config.toString()));
  const manifest = document("manifest", { schemaVersion: 2, config: describe(config), layers: [describe(layer)] });
  const listed = { ...describe(manifest), annotations: { "io.containerd.image.name": "shop:1" } };
  const list = [{ Config: pathOf(config), RepoTags: ["shop:1"], Layers: [pathOf(layer)] }];
  return tar([
    ...[layer, config, manifest].map((bytes) => file(pathOf(bytes), bytes)),
    chosen === "list"
      ? file("manifest.json", document("list", list))
      : file("index.json", document("index", { schemaVersion: 2, manifests: [listed] })),
  ]);
}

it.each<[string, (random: Random) => Buffer | Promise<Buffer>]>([
  ["bytes", (random) => mutateBytes(random, pick(random, [...archives, gzipSync(pick(random, archives))]))],
  ["headers", (random) => withDamagedHeader(random, pick(random, archives))],
  ["documents", withDamagedDocument],
])("an archive with damaged %s is read or refused", fuzzTimeout, (_, generate) => fuzz({ seeds: 150, generate, read }));
