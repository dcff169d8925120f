/** Layers that cross a site's uplink as differences. The sender stands at one site, and two boards at another. */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { gunzipSync, gzipSync, zstdCompressSync } from "node:zlib";
import { afterEach, beforeEach, expect, it } from "vitest";
import { ownArchitecture } from "#scripts/write-image.ts";
import {
  dockerArchive,
  file,
  type MadeImage,
  makeImage,
  noise,
} from "#test/support/capabilities/images/board/made-image.ts";
import { TestRegistry } from "#test/support/capabilities/images/board/test-registry.ts";
import {
  createUploadClient,
  pull,
  type TestBoard,
  TestSite,
} from "#test/support/capabilities/images/board/test-site.ts";
import { releaseImageName } from "../../contract/release-image.ts";
import { unpackWith } from "../../linux/unpack-with.ts";
import { openArchive } from "../archive/open-archive.ts";
import { readImages } from "../archive/read-images.ts";
import { collectBytes, describeBlob } from "../bytes.ts";
import { encodeInstruction, instruction } from "../delta/difference-format.ts";
import type { BlobService } from "../ports.ts";
import { sendFile } from "../upload/send-file.ts";
import { sendImage } from "../upload/send-image.ts";

/** Compressible, so that each level of gzip gives other bytes. */
const text = (seed: string, bytes: number) => noise(seed, bytes / 2).toString("hex");
const libraries = Array.from({ length: 100 }, (_, at) => file(`lib/${at}`, text(`${at}`, 20_000)));
const version = (change: string, files = libraries) =>
  makeImage([[file("system", "1")], [...files, file("main", text("main", 100_000) + change)]], undefined, 9);
const [one, two, three] = await Promise.all([version("1"), version("2"), version("3")]);
const wholeBytes = two.layers[1]?.size ?? 0;
const fewBytes = wholeBytes / 50;

let site: TestSite;
let registry: TestRegistry;
let sender: TestBoard;
let first: TestBoard;
let second: TestBoard;

beforeEach(async () => {
  site = new TestSite();
  site.speed = 5;
  registry = await TestRegistry.start();
  sender = await site.add();
  sender.fetching.repositories = [`${registry.host}/shop`];
  first = await addMetered("barn");
  second = await addMetered("barn");
});
afterEach(async () => {
  registry[Symbol.dispose]();
  await site[Symbol.asyncDispose]();
});

async function addMetered(name: string, directory?: string): Promise<TestBoard> {
  const fetching = { fetchers: [{ name: sender.name, isVoter: true }], repositories: [] };
  return Object.assign(await site.add(directory), { site: name, fetching });
}

/** Returns the bytes that cross these boards' uplink, after they have dropped all their blobs. */
async function measureCost(
  boards: readonly TestBoard[],
  work: (board: TestBoard) => Promise<unknown>,
): Promise<number> {
  for (const board of boards) {
    await board.images.removeExpiredBlobs({ isAsked: false, isInStep: true, isDiskShort: true });
    board.costs.length = 0;
  }
  await Promise.all(boards.map(work));
  return boards.flatMap(({ costs }) => costs).reduce((sum, { bytes }) => sum + bytes, 0);
}

async function run(board: TestBoard, image: MadeImage, more = {}, signal?: AbortSignal) {
  registry.put("1", image);
  const build = { origin: "pulled", ...image.root } as const;
  const fetched = await pull(board, `${registry.host}/shop:1`, { build, ...more }, signal);
  expect(fetched.digest).toBe(image.root.digest);
  expect(board.engine.images.get(fetched.tag)).toEqual(image.plainLayers.map((layer) => describeBlob(layer).digest));
}

const update = (boards: readonly TestBoard[], image: MadeImage, more = {}) =>
  measureCost(boards, (board) => run(board, image, more));

function changeSender(change: (real: BlobService) => Partial<BlobService>): void {
  const real = sender.images.service;
  sender.service = {
    offer: real.offer.bind(real),
    read: real.read.bind(real),
    reportWrongBytes: real.reportWrongBytes.bind(real),
    prepareDifference: real.prepareDifference.bind(real),
    ...change(real),
  };
}

async function load(image: MadeImage) {
  const source = { name: "shop.tar", chunks: Readable.from([await dockerArchive(image, "shop:1")]) };
  const images = await readImages(await openArchive(source, join(sender.directory, "archive"), unpackWith));
  using client = createUploadClient(sender);
  const quiet = { onProgress: () => {}, onWarning: () => {} };
  const options = { client, scratch: sender.directory, unpackWith, former: [], holders: [], known: new Map() };
  const { index } = await sendImage(images, { ...options, ...quiet });
  return { ...index, image: "shop:1", holders: [sender.name] };
}

async function runLoaded(boards: readonly TestBoard[], image: MadeImage, holders = [sender.name]) {
  const request = { build: { origin: "loaded", ...(await load(image)) } as const, holders: () => holders };
  return measureCost(boards, (board) => pull(board, "shop:1", request));
}

/** Fails like a connection that has been silent for two minutes. */
async function cut(): Promise<never> {
  site.skippedMs += 120_000;
  throw new Error("cut");
}

const store = (board: TestBoard, build: Awaited<ReturnType<typeof load>>) =>
  expect.poll(async () => (await board.images.setStoredBuilds([build])).whole).toHaveLength(1);

it("a metered site gets a registry's next versions as one difference each, from a board that runs neither", async () => {
  expect(await update([first, second], one)).toBeGreaterThan(wholeBytes);
  const newcomer = await addMetered("barn");
  for (const image of [two, three]) {
    expect(await update([first, second], image)).toBeLessThan(fewBytes);
    const savings = [...first.costs, ...second.costs].filter(({ savedBytes }) => savedBytes > 0);
    expect(savings.map(({ savedBytes }) => savedBytes > wholeBytes - fewBytes)).toEqual([true]);
  }
  for (const board of [first, second])
    await board.images.removeExpiredBlobs({ isAsked: true, isInStep: true, isDiskShort: false });
  expect(await measureCost([newcomer], (board) => run(board, three))).toBeLessThan(fewBytes);
  expect(sender.engine.images.size).toBe(0);
});

it("many sites with the same base cost the sender one download and one difference", async () => {
  const boards = [first];
  while (boards.length < 4) boards.push(await addMetered(`shop ${boards.length}`));
  await update(boards, one);
  const before = registry.sentBytes;
  expect(await update(boards, two)).toBeLessThan(boards.length * fewBytes);
  expect(registry.sentBytes - before).toBeLessThan(1.1 * wholeBytes);
  expect(readdirSync(join(sender.directory, "scratch/differences"))).toHaveLength(2);
});

it("a loaded image reaches a site as a difference to the engine's, and a storing board gets the original blob", async () => {
  await runLoaded([first, second], one);
  expect(await runLoaded([first, second], two)).toBeLessThan(fewBytes);
  const keeper = await addMetered("attic");
  await store(keeper, await load(two));
  const build = await load(three);
  expect(await measureCost([keeper], (board) => store(board, build))).toBeLessThan(fewBytes);
});

it("a release reaches a site as a difference to the running program", async () => {
  const program = Buffer.from(text("program", 3_000_000));
  const next = Buffer.concat([program.subarray(0, 1e6), Buffer.from("a fix"), program.subarray(1e6)]);
  const packed = gzipSync(next, { level: 9 });
  const path = join(sender.directory, "release");
  writeFileSync(path, packed);
  using client = createUploadClient(sender);
  const contents = { architecture: ownArchitecture, diffID: describeBlob(next).digest };
  const root = await sendFile(client, { ...describeBlob(packed), path }, () => {}, contents);
  const builds = [{ ...root, image: releaseImageName(root), holders: [sender.name] }];
  const bytes = await measureCost([first, second], async (board) => {
    writeFileSync(join(board.directory, "program"), program);
    await board.images.setStoredBuilds(builds);
    const find = () => board.images.findBlob(describeBlob(packed).digest);
    await expect.poll(find).toBeDefined();
    expect(gunzipSync(readFileSync((await find()) ?? "")).equals(next)).toBe(true);
  });
  expect(bytes).toBeLessThan(packed.length / 20);
  // Boards of earlier releases must not be sent to a board that has only a stand-in.
  expect(await first.images.setStoredBuilds(builds)).toEqual({ whole: [], failures: new Map() });
});

it("a difference that a power cut has interrupted goes on from its last byte", async () => {
  await update([first], one);
  const larger = await version(text("more", 600_000));
  const power = new AbortController();
  const starts: number[] = [];
  changeSender((real) => ({
    async read(address, question, from, signal) {
      const bytes = await collectBytes((await real.read(address, question, from, signal)) ?? Readable.from([]));
      if (bytes.length > 100_000) starts.push(from);
      return Readable.from([power.signal.aborted ? bytes : bytes.subarray(0, 100_000)]);
    },
  }));
  const onProgress = ({ problem }: { problem?: string }) => problem !== undefined && power.abort();
  await expect(run(first, larger, { onProgress }, power.signal)).rejects.toThrow();
  const restarted = await addMetered("another barn", first.directory);
  Object.assign(restarted.engine, { images: first.engine.images, layers: first.engine.layers });
  await run(restarted, larger);
  expect(starts).toEqual([0, 100_000]);
  const { bytes = 0, differenceBytes = 0, savedBytes = 0 } = restarted.costs[0] ?? {};
  expect(differenceBytes).toBeGreaterThan(bytes + 50_000);
  expect(differenceBytes + savedBytes).toBe(larger.layers[1]?.size);
});

it("one lost connection after a long wait for the sender does not cost the whole layer", async () => {
  await update([first], one);
  const answers = [async () => ({ state: "working" }) as const, cut];
  changeSender((real) => ({ prepareDifference: (...args) => answers.shift()?.() ?? real.prepareDifference(...args) }));
  expect(await update([first], two)).toBeLessThan(fewBytes);
});

it("a site waits its turn at a sender that has too many readers", async () => {
  await update([first], one);
  const refusals = [cut, cut];
  changeSender((real) => ({ read: (...args) => refusals.shift()?.() ?? real.read(...args) }));
  expect(await update([first], two)).toBeLessThan(fewBytes);
});

it("a loaded layer is not begun whole while its holders are out of reach, but if only differences fail", async () => {
  await runLoaded([first], one);
  changeSender(() => ({ prepareDifference: cut, offer: cut }));
  await expect(runLoaded([first], two)).rejects.toMatchObject({ failure: "unreachable" });
  changeSender(() => ({}));
  expect(await runLoaded([first], two)).toBeLessThan(fewBytes);
  changeSender(() => ({ prepareDifference: cut }));
  expect(await runLoaded([first], three)).toBeGreaterThan(wholeBytes);
});

it("a site finds the one sender among many holders that make no difference", async () => {
  await runLoaded([first], one);
  changeSender(() => ({}));
  const service = { ...sender.service, prepareDifference: async () => undefined };
  const holders = [];
  while (holders.length < 17) holders.push(Object.assign(await addMetered("field"), { service }).name);
  expect(await runLoaded([first], two, [...holders, sender.name])).toBeLessThan(fewBytes);
});

it("a sender that loses the description of the base is sent it only three times", async () => {
  await update([first], one);
  let descriptions = 0;
  changeSender((real) => ({
    async prepareDifference(address, question, body) {
      const request = await collectBytes(body);
      if (request.includes('"bytes"')) descriptions += 1;
      if (request.includes('"base"')) return { state: "undescribed" };
      return real.prepareDifference(address, question, Readable.from([request]));
    },
  }));
  expect(await update([first], two)).toBeGreaterThan(wholeBytes);
  expect(descriptions).toBe(3);
});

it("an image without a base does not wait for another's difference", async () => {
  await update([first], one);
  const asked = Promise.withResolvers<void>();
  changeSender(() => ({
    async prepareDifference() {
      asked.resolve();
      return { state: "working" };
    },
  }));
  const updated = run(first, two);
  await asked.promise;
  registry.put("other", three);
  await pull(first, `${registry.host}/other:other`);
  changeSender(() => ({}));
  await updated;
});

it("a layer with little in common is sent whole", async () => {
  await update([first], one);
  const other = await version("2", [file("other", text("other", 2_000_000))]);
  expect((await update([first], other)) - (other.layers[1]?.size ?? 0)).toBeLessThan(fewBytes);
  expect(first.costs).toMatchObject([{ savedBytes: 0 }]);
});

it.each<[string, () => unknown]>([
  ["the sender is of an earlier release", () => changeSender(() => ({ prepareDifference: async () => undefined }))],
  ["no pod at a metered site uses the repository", () => sender.fetching.repositories.pop()],
  ["it would cost the sender its trash or its own images", () => Object.assign(sender, { spareBytes: 1_000 })],
  ["the base is gone", () => first.engine.images.clear()],
  ["the base is damaged", () => first.engine.layers.forEach((layer) => void layer.fill(7))],
  [
    "the sender is out of reach",
    () => {
      site.speed = 200;
      changeSender(() => ({ prepareDifference: () => Promise.reject(new Error("cut")) }));
    },
  ],
])("the layer comes whole if %s", async (_, change) => {
  await update([first], one);
  change();
  expect(await update([first], two)).toBeGreaterThan(wholeBytes);
});

it.each([
  ["gives other bytes", [encodeInstruction(instruction.file, 1)]],
  [
    "repeats the base without end",
    Array.from({ length: 100_000 }, () => encodeInstruction(instruction.part, 0, 0, 20_000)),
  ],
  ["reads beyond the base", [encodeInstruction(instruction.part, 0, 1e9, 10)]],
])("a difference that %s is not used, and the layer comes whole", async (_, instructions) => {
  await update([first], one);
  const wrong = zstdCompressSync(Buffer.concat(instructions));
  const product = describeBlob(wrong);
  changeSender((real) => ({
    async prepareDifference(address, question, body) {
      const request = await collectBytes(body);
      if (request.includes('"base"')) return { state: "ready", product, plainBytes: 1e9 };
      return real.prepareDifference(address, question, Readable.from([request]));
    },
    read: async (address, question, ...rest) =>
      question.product === product.digest ? Readable.from([wrong]) : real.read(address, question, ...rest),
  }));
  expect(await update([first], two)).toBeGreaterThan(wholeBytes);
  expect(first.costs).toMatchObject([{ savedBytes: 0 }]);
});

it("a neighbour's stand-in with another content is not taken", async () => {
  await update([first, second], one);
  const wrong = gzipSync(three.plainLayers[1] ?? "");
  second.service = {
    offer: async () => ({ bytes: 0, state: "idle", isBusy: false, standIn: describeBlob(wrong) }),
    read: async () => Readable.from([wrong]),
    reportWrongBytes: async () => {},
    prepareDifference: async () => undefined,
  };
  expect(await update([first], two)).toBeLessThan(fewBytes);
});

it("a private layer's list, difference and stand-in go only to boards with its credentials", async () => {
  registry.tokens = { password: "right" };
  const right = { credentials: () => [{ username: "farm", password: "right" }] };
  await update([first], one, right);
  const products: string[] = [];
  changeSender((real) => ({
    read(address, question, ...rest) {
      products.push(question.product ?? "");
      return real.read(address, question, ...rest);
    },
  }));
  expect(await update([first], two, right)).toBeLessThan(fewBytes);

  const { digest = "", size = 0 } = two.layers[1] ?? {};
  const question = { digest, proofs: [] };
  const { service } = sender.images;
  const ask = (more: object) => {
    const request = { size, diffID: describeBlob(two.plainLayers[1] ?? Buffer.alloc(0)).digest, ...more };
    return service.prepareDifference(
      second.address,
      question,
      Readable.from([Buffer.from(`${JSON.stringify(request)}\n`)]),
    );
  };
  expect(await ask({})).toBeUndefined();
  const source = { reference: `${registry.host}/shop:1`, credentials: [{ username: "farm", password: "guess" }] };
  expect(await ask({ source })).toEqual({ state: "failed", why: expect.stringContaining("401") });
  expect(products).toHaveLength(2);
  for (const product of products)
    expect(
      await service.read(second.address, { ...question, product }, 0, new AbortController().signal),
    ).toBeUndefined();
  expect(await first.service.offer(second.address, question, false)).toBeUndefined();
});

it("a fetcher that is no voter gets no credentials", async () => {
  registry.tokens = { password: "right" };
  const right = { credentials: () => [{ username: "farm", password: "right" }] };
  first.fetching.fetchers = [{ name: sender.name, isVoter: false }];
  await update([first], one, right);
  expect(await update([first], two, right)).toBeGreaterThan(wholeBytes);
  expect(await sender.images.findBlob(two.layers[1]?.digest ?? "")).toBeUndefined();
});
