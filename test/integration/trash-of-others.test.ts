/** Data arrives for the claim `shop/data` on a disk of 2 MB, whose trash has the data of other claims. */

import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { join } from "node:path";
import { afterAll, beforeEach, describe, expect, it } from "vitest";
import { needsSpace } from "#agent/disk/disk-pressure.ts";
import { restorePaths } from "#capabilities/backups/linux/backup-groups.ts";
import { VolumeArchives } from "#capabilities/volumes/board/archives/volume-archives.ts";
import { cloneVolumeOnce } from "#capabilities/volumes/board/clone-volume.ts";
import { ClaimFiles } from "#capabilities/volumes/contract/files/claim-files.ts";
import { BlockCopier } from "#capabilities/volumes/linux/copier/block-copier.ts";
import { makeSpaceForCopies } from "#capabilities/volumes/linux/copy-work.ts";
import { filesSocketOpener } from "#capabilities/volumes/linux/files/client-ends.ts";
import { MetricRegistry } from "#lib/metrics.ts";
import { tarArchiver } from "#platform/host/volumes/tar-archiver.ts";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import { TestHttps } from "#test/support/apiserver/test-https.ts";
import { ageTrash } from "#test/support/capabilities/volumes/board/age-trash.ts";
import { volumeName } from "#test/support/capabilities/volumes/board/volume-bench.ts";
import { laterClock } from "#test/support/capabilities/volumes/linux/copier/copy-fixture.ts";
import { tryCopy } from "#test/support/capabilities/volumes/linux/copier/loopback-copy.ts";
import { benchClaim, FilesBench } from "#test/support/capabilities/volumes/linux/files-bench.ts";

const bench = await FilesBench.open();
const https = await TestHttps.open(0, new MetricRegistry(), bench);
await bench.install(https);
afterAll(async () => {
  await https.server.close();
  await bench[Symbol.asyncDispose]();
});

const { signal } = new AbortController();
const { cert, key } = https.administrator;
const server = { server: `https://127.0.0.1:${https.server.port}`, fleet: "test", otherServers: [] };
const user = { ...server, caPem: https.authority.caPem, certificatePem: cert, keyPem: key };
const files = new ClaimFiles(filesSocketOpener(user, signal), benchClaim);
const { directories } = bench;
const { trash } = directories;
const kB = 1_000;
const sizeBytes = 2_000 * kB;
const refusal = "the trash has the only data of another namespace";
const source = join(bench.scratch, "source");

function bytesIn(directory: string): number {
  const entries = fs.readdirSync(directory, { recursive: true, withFileTypes: true });
  const sizeOf = (each: fs.Dirent) => fs.statSync(join(each.parentPath, each.name), { throwIfNoEntry: false })?.size;
  return entries.reduce((sum, each) => sum + (each.isFile() ? (sizeOf(each) ?? 0) : 0), 0);
}

function fill(directory: string, bytes: number): void {
  fs.mkdirSync(directory, { recursive: true });
  fs.writeFileSync(join(directory, "content"), Buffer.alloc(bytes, 1));
}

async function putInTrash(namespace: string | undefined, bytes: number, reason = "deleted"): Promise<void> {
  const directory = join(bench.disk, "former");
  fill(directory, bytes);
  const origin = namespace === undefined ? undefined : { namespace, claim: "former" };
  await trash.put(directory, { name: "former", origin, reason, keepMs: 30 * 24 * 3_600_000 });
  ageTrash(trash);
}

/** The namespaces that have data in the trash after the board's next check of its disk, the newest first. */
async function listAfterDiskCheck() {
  await Promise.all(bench.serving);
  await trash.removeWhile(1, (space) => needsSpace(space, false));
  return trash.entries.map(({ note }) => note.origin?.namespace);
}

const chunksOf = (bytes: number) => Array.from({ length: bytes / (50 * kB) }, () => Buffer.alloc(50 * kB, 1));
const put = (bytes: number, path = "upload") => files.put({ path, bytes }, chunksOf(bytes));

beforeEach(async () => {
  await Promise.all(bench.serving);
  for (const { id } of trash.entriesAndFiles) await trash.remove(id, "emptied");
  for (const name of fs.readdirSync(bench.directory)) fs.rmSync(join(bench.directory, name));
  bench.calls.space = async () => ({ device: 1, sizeBytes, freeBytes: sizeBytes - bytesIn(bench.disk) });
  bench.calls.bytesIn = async (directory) => bytesIn(directory);
});

describe("an upload", () => {
  it.each(["blog", "shop"])("that ends before its first byte leaves the trash of %s", async (namespace) => {
    await putInTrash(namespace, 600 * kB);
    await expect(files.put({ path: "upload", bytes: 1_700 * kB }, [])).rejects.toThrow();
    expect(await listAfterDiskCheck()).toEqual([namespace]);
  });

  it.each([
    ["needs its space", "blog", 1_700],
    ["fits, but would make the next check remove it", "blog", 1_150],
    ["needs the space of data without a known owner", undefined, 1_700],
  ])("is refused beside another's data if it %s", async (_, namespace, size) => {
    await putInTrash(namespace, 600 * kB);
    await expect(put(size * kB)).rejects.toThrow(refusal);
    expect(await listAfterDiskCheck()).toEqual([namespace]);
  });

  it("is refused on its way if it has announced no size", async () => {
    await putInTrash("blog", 600 * kB);
    await expect(files.put({ path: "upload" }, chunksOf(1_300 * kB))).rejects.toThrow(refusal);
    expect(await listAfterDiskCheck()).toEqual(["blog"]);
  });

  it("is refused if another has taken the room meanwhile", async () => {
    await putInTrash("blog", 600 * kB);
    async function* afterAnother() {
      await put(600 * kB, "other");
      yield* chunksOf(600 * kB);
    }
    await expect(files.put({ path: "upload", bytes: 600 * kB }, afterAnother())).rejects.toThrow(refusal);
    expect(await listAfterDiskCheck()).toEqual(["blog"]);
  });

  it("takes the own namespace's data, and what a move has left", async () => {
    await putInTrash("blog", 500 * kB);
    await putInTrash("shop", 400 * kB);
    await putInTrash("wiki", 400 * kB, "moved");
    await put(1_100 * kB);
    expect(await listAfterDiskCheck()).toEqual(["blog"]);
  });

  it("takes the files that it has replaced", async () => {
    await putInTrash("blog", 600 * kB);
    for (let time = 0; time < 4; time += 1) await put(400 * kB);
    expect(await listAfterDiskCheck()).toEqual(["blog"]);
  });

  it("waits for a removal that is under way", async () => {
    await putInTrash("blog", 600 * kB);
    const { removeTree, space } = bench.calls;
    const looked = Promise.withResolvers<void>();
    const begun = Promise.withResolvers<void>();
    bench.calls.removeTree = async (path) => {
      begun.resolve();
      await looked.promise;
      await removeTree(path);
    };
    const removal = trash.remove(trash.entries[0]?.id ?? "", "emptied");
    await begun.promise;
    bench.calls.space = (path) => space(path).finally(looked.resolve);
    await Promise.all([put(1_700 * kB), removal]);
  });

  it("still mends a file on a full disk, where another's data is too small to be removed", async () => {
    fill(bench.directory, 1_850 * kB);
    await putInTrash("blog", kB);
    await files.put({ path: "config", bytes: 3 }, [Buffer.from("new")]);
    expect(await listAfterDiskCheck()).toEqual(["blog"]);
  });
});

describe("an archive", () => {
  const archives = new VolumeArchives({ directories, archiver: tarArchiver, isUsed: () => false, isHere: () => true });
  const receive = (bytes: number) => archives.receive({ volume: volumeName(1), path: volumeName(1) }, bytes, signal);

  it("that never comes leaves the trash", async () => {
    await putInTrash("shop", 600 * kB);
    await (await receive(1_700 * kB)).discard();
    expect(await listAfterDiskCheck()).toEqual(["shop"]);
  });

  it("is refused beside another's data, also if it is larger than it was announced", async () => {
    await putInTrash("blog", 600 * kB);
    await expect(receive(1_200 * kB).then(({ discard }) => discard())).rejects.toThrow(refusal);
    fill(source, 1_200 * kB);
    const { unpack, discard } = await receive(0);
    await expect(unpack(tarArchiver.pack(source, signal, undefined)).finally(discard)).rejects.toThrow(refusal);
    expect(await listAfterDiskCheck()).toEqual(["blog"]);
  });
});

it("a clone is refused beside another's data", async () => {
  await putInTrash("blog", 600 * kB);
  fill(bench.directory, 600 * kB);
  const origins = { directories, archiver: tarArchiver, directoryOf: () => bench.directory, wasCreated: () => true };
  const clone = join(bench.disk, volumeName(2));
  const cloning = cloneVolumeOnce(clone, volumeName(1), origins, signal);
  await expect(cloning.finally(() => fs.rmSync(clone, { recursive: true, force: true }))).rejects.toThrow(refusal);
  expect(await listAfterDiskCheck()).toEqual(["blog"]);
});

it("a copy from another board is refused beside another's data", async () => {
  await putInTrash("blog", 600 * kB);
  fs.mkdirSync(source, { recursive: true });
  fs.writeFileSync(join(source, "content"), randomBytes(1_300 * kB));
  const copier = new BlockCopier(laterClock, join(bench.scratch, "copier"), makeSpaceForCopies(directories));
  const place = join(bench.disk, `.copy-${volumeName(1)}`);
  const { sent } = await tryCopy(copier, source, place);
  expect(sent).toMatchObject({ reason: { reason: "TargetFull", message: expect.stringContaining(refusal) } });
  expect(await listAfterDiskCheck()).toEqual(["blog"]);
  fs.rmSync(place, { recursive: true });
});

it("a namespace that deletes claim after claim pushes out its own data, not the older data of another", async () => {
  await putInTrash("blog", 300 * kB);
  for (let time = 0; time < 8; time += 1) {
    await putInTrash("shop", 300 * kB);
    expect(await listAfterDiskCheck()).toContain("blog");
  }
});

it("the restore of a host path is refused beside a namespace's only data", async () => {
  await putInTrash("blog", 600 * kB);
  const chosen = { path: join(bench.disk, "folder"), root: "/", snapshot: "0", bytes: 1_700 * kB, isUsed: false };
  const job = { type: "restorePaths", paths: [chosen], aside: 1 };
  const volumes = { directories, holdPaths: async () => new DisposableStack() };
  await expect(restorePaths({} as Loose, job as Loose, volumes as Loose, signal)).rejects.toThrow(refusal);
  expect(await listAfterDiskCheck()).toEqual(["blog"]);
});
