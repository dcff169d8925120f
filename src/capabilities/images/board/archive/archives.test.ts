import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { gzipSync, zstdCompressSync } from "node:zlib";
import { afterAll, describe, expect, it } from "vitest";
import { ownArchitecture, tar } from "#scripts/write-image.ts";
import {
  dockerArchive,
  file,
  makeImage,
  noise,
  ociArchive,
} from "#test/support/capabilities/images/board/made-image.ts";
import { unpackWith } from "../../linux/unpack-with.ts";
import { collectBytes, describeBlob, readRange } from "../bytes.ts";
import { writeTar } from "../engine/write-tar.ts";
import { openArchive } from "./open-archive.ts";
import { readImages } from "./read-images.ts";

const directory = mkdtempSync(join(tmpdir(), "archives-"));
afterAll(() => rmSync(directory, { recursive: true }));
const image = await makeImage([[file("a", noise("a", 30_000))], [file("b", "b")]]);
const saved = await dockerArchive(image, "shop:1");
const copy = join(directory, "copy");

async function read(bytes: Buffer | AsyncIterable<Uint8Array>) {
  const chunks = Buffer.isBuffer(bytes) ? Readable.from([bytes]) : bytes;
  return readImages(await openArchive({ name: "app.tar", chunks }, copy, unpackWith));
}

/** Overwrites the size in the first header, and corrects its checksum. */
function withSize(size: string, archive: Buffer): Buffer {
  archive.write(size, 124, "latin1");
  const sum = archive
    .fill(" ", 148, 156)
    .subarray(0, 512)
    .reduce((total, byte) => total + byte, 0);
  archive.write(`${sum.toString(8).padStart(6, "0")}\0`, 148);
  return archive;
}

describe("an archive is read", () => {
  it.each<[string, () => Buffer]>([
    ["plain", () => saved],
    ["with gzip", () => gzipSync(saved)],
    [
      "with gzip in two members",
      () => Buffer.concat([gzipSync(saved.subarray(0, 999)), gzipSync(saved.subarray(999))]),
    ],
    [
      "with zstd in two frames",
      () => Buffer.concat([zstdCompressSync(saved.subarray(0, 999)), zstdCompressSync(saved.subarray(999))]),
    ],
    ["with xz", () => execFileSync("xz", ["-0"], { input: saved })],
  ])("%s", async (_, bytes) => {
    const [found] = await read(bytes());
    expect(found).toMatchObject({
      names: ["shop:1"],
      platform: { architecture: ownArchitecture },
      config: image.config,
    });
    expect(await Promise.all((found?.layers ?? []).map((layer) => collectBytes(readRange(layer.file))))).toEqual(
      image.plainLayers,
    );
  });

  it("with the links that Docker makes for equal layers, and names that begin with ./", async () => {
    const listed = [{ Config: "c.json", RepoTags: null, Layers: ["x/layer.tar", "y/layer.tar"] }];
    const [found] = await read(
      await tar([
        file("./manifest.json", JSON.stringify(listed)),
        { name: "./y/layer.tar", linkname: "../x/layer.tar", mode: 0o777 },
        ...[file("./x/layer.tar", "layer"), file("./c.json", image.config)],
      ]),
    );
    expect(found?.layers.map((layer) => layer.file.digest)).toEqual(
      Array(2).fill(describeBlob(Buffer.from("layer")).digest),
    );
  });

  it("for several architectures, without those whose blobs it lacks", async () => {
    const several = await makeImage([[file("a", "a")]], ["amd64", "arm64", "s390x"]);
    const blobs = new Map(
      [...several.blobs].filter(([, { bytes }]) => !bytes.includes('{"architecture":"s390x","os"')),
    );
    const found = await read(
      await ociArchive({ ...several, blobs }, { "org.opencontainers.image.ref.name": "localhost/shop:1" }),
    );
    expect(found.map(({ names, platform }) => `${names} ${platform.architecture}`)).toEqual([
      "localhost/shop:1 amd64",
      "localhost/shop:1 arm64",
    ]);
  });

  it("without a name where it has only a tag", async () => {
    expect(await read(await ociArchive(image, { "org.opencontainers.image.ref.name": "latest" }))).toMatchObject([
      { names: [] },
    ]);
  });
});

describe("an archive is refused with the cause:", async () => {
  const changed = await ociArchive(image);
  changed[changed.indexOf('"linux"')] = 0;
  it.each<[string, Buffer]>([
    ["is empty", Buffer.alloc(0)],
    ["is cut short", saved.subarray(0, 20_000)],
    ["is cut short", gzipSync(saved).subarray(0, 20_000)],
    ["is cut short", zstdCompressSync(saved).subarray(0, 20_000)],
    ["it is cut short", saved.subarray(0, saved.indexOf("config.json"))],
    ["saved as text, as > does in PowerShell", Buffer.from(`\ufeff${saved.toString("latin1")}`, "utf16le")],
    ["is a zip file", Buffer.from("PK\x03\x04 and more")],
    ["not a tar archive", Buffer.from("FROM debian\n".repeat(100))],
    ["docker export writes only files", await tar([file("etc/passwd", "root")])],
    ["../x, which leads outside", await tar([file("../x", "x")])],
    ["/etc/x, which leads outside", await tar([file("/etc/x", "x")])],
    ["a/b, which leads outside", await tar([{ name: "a/b", linkname: "../../etc", mode: 0o777 }])],
    ["has another digest", changed],
    ["neither manifest.json nor index.json", withSize("00000000001", await tar([{ name: "folder", mode: 0o755 }]))],
    ["a header has an invalid size", withSize("\xa9", await tar([file("a", "a")]))],
    ["manifest.json has an unknown form", await tar([file("manifest.json", "{}")])],
  ])("%s", async (cause, bytes) => {
    await expect(read(bytes)).rejects.toMatchObject({ name: "UsageError", message: expect.stringContaining(cause) });
  });

  function* zeros() {
    for (;;) yield Buffer.alloc(2 ** 20);
  }

  it("more than the limit, before that is unpacked", async () => {
    await expect(read(writeTar([{ name: "bomb", size: 33 * 2 ** 30, content: zeros }]))).rejects.toThrow(
      "more than 32 GiB",
    );
    expect(statSync(copy).size).toBeLessThan(2 ** 24);
  });

  it("zeros without an end", async () => {
    await expect(read(Readable.from(zeros()))).rejects.toThrow("goes on far beyond its last file");
  });
});
