/** The real restic with an S3 server that refuses requests. restic 0.14 repeats a refused request for most of a minute. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { type S3Server, startS3Server } from "#test/support/s3-server.ts";
import { checkRepository, forgetSnapshots, listSnapshots, openRepository } from "./repository-work.ts";
import { Restic, removeScratchDirectories } from "./restic.ts";
import { saveVolume } from "./save-volume.ts";
import { SharedCache } from "./shared-cache.ts";

const source = mkdtempSync(join(tmpdir(), "bramble-s3-test-"));
const user = `test-${process.pid}`;
const credentials = { password: "pw", "access-key-id": "key-id", "secret-access-key": "secret", region: "local" };
const labels = { host: "home", timeMs: Date.UTC(2026, 0, 1), tags: ["test"] };
let s3: S3Server;
let intact: ReadonlyMap<string, Buffer>;
let snapshot: string;

function open(cache?: string): Promise<Restic> {
  const repository = { address: s3.address, place: "s3:bucket", allowSystemDisk: false, credentials };
  return Restic.open(repository, user, new AbortController().signal, cache);
}

async function save(parent: string | null, cache?: string): Promise<string> {
  const request = { labels, parent, mayBeEmpty: false, pauseMsMax: 0, whilePaused: () => Promise.reject() };
  return (await saveVolume(await open(cache), source, request)).snapshot;
}

function refuse(start: string, message = "Access Denied."): void {
  s3.refuse = (request) => (request.startsWith(start) ? message : undefined);
}

beforeAll(async () => {
  s3 = await startS3Server();
  writeFileSync(join(source, "db"), "data");
  await openRepository(await open(), true);
  snapshot = await save(null);
  intact = new Map(s3.files);
}, 120_000);

beforeEach(() => {
  s3.refuse = () => undefined;
  s3.files.clear();
  for (const [key, file] of intact) s3.files.set(key, Buffer.from(file));
});

afterAll(async () => {
  s3[Symbol.dispose]();
  await removeScratchDirectories(user);
  rmSync(source, { recursive: true });
});

it("tells of a snapshot that is damaged, and does not leave it out silently", async () => {
  for (const [key, file] of s3.files) if (key.startsWith("snapshots/")) file.writeUInt8(file.readUInt8(20) ^ 1, 20);
  expect(await listSnapshots(await open())).toEqual({ snapshots: [], unreadable: [snapshot] });
});

describe("with bad input", { tags: ["long"], timeout: 300_000 }, () => {
  it("takes a refused listing for no empty repository", async () => {
    refuse("LIST snapshots");
    await expect(openRepository(await open(), true)).rejects.toMatchObject({ reason: "AccessDenied" });
  });

  it("takes refused downloads for no damage", async () => {
    refuse("GET data/", "Cannot download file, download bandwidth or transaction (Class B) cap exceeded.");
    await expect(checkRepository(await open(), true)).rejects.toMatchObject({ reason: "CapExceeded" });
    refuse("GET index/");
    await expect(checkRepository(await open(), true)).rejects.toMatchObject({ reason: "AccessDenied" });
  });

  it("takes a missing pack for damage", async () => {
    s3.files.delete(Array.from(s3.files.keys()).find((key) => key.startsWith("data/")) ?? "");
    await expect(checkRepository(await open(), false)).rejects.toMatchObject({ reason: "CheckFailed" });
  });

  it("tells of a refused deletion", async () => {
    refuse("DELETE snapshots/");
    await expect(forgetSnapshots(await open(), [snapshot])).rejects.toMatchObject({ reason: "DeletionRefused" });
  });

  it("knows Backblaze's words for a full bucket", async () => {
    refuse("PUT ", "Cannot upload files, storage cap exceeded. See the Caps and Alerts page to increase your cap.");
    await expect(save(snapshot)).rejects.toMatchObject({ reason: "DiskFull" });
  });

  it("fetches only the parent snapshot, and the index once for all jobs of a board", async () => {
    await save(null);
    const shared = new SharedCache(user);
    const fetchedByJob = async () => {
      using cache = await shared.use();
      s3.requests.length = 0;
      await save(snapshot, cache.path);
      return s3.requests.flatMap((request) => /^GET (snapshots|index)/.exec(request)?.[1] ?? []);
    };
    expect((await fetchedByJob()).filter((type) => type === "snapshots")).toHaveLength(1);
    expect(await fetchedByJob()).toEqual([]);
  });
});
