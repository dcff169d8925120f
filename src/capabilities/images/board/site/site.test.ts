/** Boards that share an uplink, without any voter. */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { file, makeImage, noise } from "#test/support/capabilities/images/board/made-image.ts";
import { TestRegistry } from "#test/support/capabilities/images/board/test-registry.ts";
import { pull, type TestBoard, TestSite } from "#test/support/capabilities/images/board/test-site.ts";
import { digestHex } from "../bytes.ts";

const image = await makeImage(["a", "b", "c"].map((name) => [file(name, noise(name, 400_000))]));
const wholeBytes = image.blobs.values().reduce((sum, { bytes }) => sum + bytes.length, 0);
const build = { origin: "pulled", ...image.root } as const;
let site: TestSite;
let registry: TestRegistry;
let first: TestBoard;
let second: TestBoard;
const fetch = (board: TestBoard, more = {}, signal?: AbortSignal) =>
  pull(board, `${registry.host}/shop:1`, { build, ...more }, signal);

beforeEach(async () => {
  site = new TestSite();
  site.speed = 5;
  registry = await TestRegistry.start();
  registry.put("1", image);
  [first, second] = [await site.add(), await site.add()];
});
afterEach(async () => {
  registry[Symbol.dispose]();
  await site[Symbol.asyncDispose]();
});

it("fourteen boards that begin together fetch each byte once, over a line that keeps breaking", async () => {
  // A board fetches by itself when its peers answer too late, and all fourteen share this process.
  site.speed = 2;
  while (site.boards.length < 14) await site.add();
  registry.cutAfter = 150_000;
  await Promise.all(site.boards.map((board) => fetch(board)));
  expect(registry.sentBytes).toBe(wholeBytes);
});

it("a board takes a blob while it still arrives, and takes over from the last byte", async () => {
  site.settings = { ...site.settings, downloadRate: 100_000 };
  const power = new AbortController();
  const begun = Promise.withResolvers<void>();
  const lost = fetch(
    first,
    { onProgress: ({ bytes }: { bytes: number }) => bytes > 0 && begun.resolve() },
    power.signal,
  );
  lost.catch(() => {});
  await begun.promise;
  const { bytesFrom } = await fetch(second, {
    onProgress: ({ bytes }: { bytes: number }) => bytes > 300_000 && power.abort(),
  });
  await expect(lost).rejects.toThrow();
  expect(bytesFrom.get("b1")).toBeGreaterThan(300_000);
  expect((bytesFrom.get("b1") ?? 0) + (bytesFrom.get(registry.host) ?? 0)).toBe(wholeBytes);
});

it("a later board needs no uplink", async () => {
  await fetch(first);
  await first.images.removeExpiredBlobs({ isAsked: true, isInStep: true, isDiskShort: false });
  registry[Symbol.dispose]();
  expect([...(await fetch(second)).bytesFrom]).toEqual([["b1", wholeBytes]]);
});

it.each([{ shares: false }, { site: "barn" }])("a board with %j gives nothing", async (difference) => {
  await fetch(Object.assign(first, difference));
  expect([...(await fetch(second)).bytesFrom.keys()]).toEqual([registry.host]);
});

it("a private image goes only to a board with the same credentials, and a pod without any does not open it", async () => {
  const withPassword = (password: string) => ({ credentials: () => [{ username: "farm", password }] });
  registry.tokens = { password: "right" };
  await fetch(first, withPassword("right"));
  first.engine.images.clear();
  await fetch(first);
  await expect(fetch(second)).rejects.toThrow("status 401");
  await expect(fetch(second, withPassword("guess"))).rejects.toThrow("status 401");
  expect([...(await fetch(second, withPassword("right"))).bytesFrom.keys()]).toEqual(["b1"]);
});

it.each(["a mirror", "a redirect"])("an image stays private if only the host behind %s has a password", async (way) => {
  using front = await TestRegistry.start();
  registry.tokens = { password: "right" };
  if (way === "a mirror") site.settings = { mirrors: new Map([[front.host, [`http://${registry.host}`]]]) };
  else
    front.intercept = ({ url }, response) =>
      Boolean(response.writeHead(307, { location: `http://${registry.host}${url}` }).end());
  const reference = `${front.host}/shop:1`;
  const credentials = (name: string) =>
    name.startsWith(`${registry.host}/`) ? [{ username: "farm", password: "right" }] : [];
  await pull(first, reference, { build, credentials });
  for (const digest of image.blobs.keys())
    expect(await first.service.offer(second.address, { digest, proofs: [] }, false)).toBeUndefined();
  await expect(pull(second, reference, { build })).rejects.toThrow("answers with status");
  const { bytesFrom } = await pull(second, reference, { build, credentials });
  expect(bytesFrom.get("b1")).toBeGreaterThanOrEqual(wholeBytes - image.root.size);
});

it("an address that is no board's gets nothing", async () => {
  await fetch(first);
  const question = { digest: image.root.digest, proofs: [] };
  expect(await first.service.offer("10.42.1.7", question, false)).toBeUndefined();
  expect(await first.service.offer(second.address, question, false)).toMatchObject({ bytes: image.root.size });
});

it("wrong bytes of a neighbour are replaced, and it drops the blob that its disk has damaged", async () => {
  await fetch(first);
  const [{ digest = "", size = 0 } = {}] = image.layers;
  const path = join(first.directory, "blobs", digestHex(digest));
  writeFileSync(path, Buffer.alloc(size, 1));
  expect((await fetch(second)).bytesFrom.get(registry.host)).toBe(size);
  await expect.poll(() => existsSync(path)).toBe(false);
});

it.each([
  ["offers bytes and sends none", { bytes: 1e9, state: "idle" }],
  ["says for ever that it fetches", { bytes: 0, state: "fetching" }],
  ["says for ever that it is about to", { bytes: 0, state: "claiming" }],
  ["is busy for ever", { bytes: 1e9, state: "idle", isBusy: true }],
] as const)("a neighbour that %s is passed over", async (_, offer) => {
  site.speed = 500;
  first.service = {
    offer: async () => ({ isBusy: false, ...offer }),
    read: async () => undefined,
    reportWrongBytes: async () => {},
    prepareDifference: async () => undefined,
  };
  expect([...(await fetch(second)).bytesFrom]).toEqual([[registry.host, wholeBytes]]);
});
