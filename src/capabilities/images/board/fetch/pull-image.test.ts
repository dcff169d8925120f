/** One board and a registry. */
import { readdirSync, writeFileSync } from "node:fs";
import { createServer, request as forward } from "node:http";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { ownArchitecture } from "#scripts/write-image.ts";
import { dockerFormat, file, makeImage, noise } from "#test/support/capabilities/images/board/made-image.ts";
import { listen, TestRegistry } from "#test/support/capabilities/images/board/test-registry.ts";
import { plainNetwork, pull, type TestBoard, TestSite } from "#test/support/capabilities/images/board/test-site.ts";
import { registryRepository } from "../../linux/registry-repository.ts";
import { digestHex } from "../bytes.ts";
import { describeImage } from "../describe-image.ts";

const base = [file("base", noise("base", 600_000))];
const image = await makeImage([base, [file("version", "1")]]);
const wholeBytes = image.blobs.values().reduce((sum, { bytes }) => sum + bytes.length, 0);
/** Layers travel side by side, so a cut of one leaves it to chance how far another has come. */
const oneLayer = await makeImage([base]);
const largest = image.layers[0]?.digest ?? "";
let site: TestSite;
let board: TestBoard;
let registry: TestRegistry;
let reference: string;

beforeEach(async () => {
  site = new TestSite();
  board = await site.add();
  registry = await TestRegistry.start();
  registry.put("1", image);
  reference = `${registry.host}/shop:1`;
});
afterEach(async () => {
  registry[Symbol.dispose]();
  await site[Symbol.asyncDispose]();
});

describe("a pull", () => {
  it("names the image only when it is on the disk, and leaves nothing unfinished", async () => {
    board.engine.images.set("bramble/unfinished:before-a-power-cut", []);
    const { tag, digest, bytesFrom } = await pull(board, reference);
    expect([digest, [...bytesFrom]]).toEqual([image.root.digest, [[registry.host, wholeBytes]]]);
    expect(await board.engine.names()).toEqual([reference, tag]);
    expect(board.engine.flushed).toEqual([expect.stringMatching(/^bramble\/unfinished:\w{12}-2$/)]);
  });

  it("is one for all pods that wait for it", async () => {
    await Promise.all([pull(board, reference), pull(board, reference), pull(board, reference)]);
    expect(registry.sentBytes).toBe(wholeBytes);
  });

  it("leaves out layers that the engine has, although their blobs are gone", async () => {
    await pull(board, reference);
    expect(await board.images.removeExpiredBlobs({ isAsked: false, isInStep: true, isDiskShort: false })).toMatchObject(
      {
        isEmpty: true,
      },
    );
    registry.put("2", await makeImage([base, [file("version", "2")]]));
    await pull(board, `${registry.host}/shop:2`);
    expect(registry.sentBytes - wholeBytes).toBeLessThan(2_000);
  });

  it("gives large layers to the engine one by one", async () => {
    const layers = ["a", "b", "c"].map((name) => [file(name, noise(name, 8_500_000))]);
    registry.put("large", await makeImage(layers, undefined, 0));
    const { tag } = await pull(board, `${registry.host}/shop:large`);
    expect(board.engine.images.get(tag)).toHaveLength(3);
    expect(await board.engine.names()).toHaveLength(2);
  });

  it("goes on where each cut has stopped it, with a new token each time", async () => {
    Object.assign(registry, { cutAfter: 100_000, tokens: {} });
    await pull(board, reference);
    expect(registry.sentBytes).toBe(wholeBytes);
    const last = registry.asked.findLast(({ url }) => url.endsWith(largest));
    expect(last?.range).toBe(`bytes=600000-${(image.layers[0]?.size ?? 0) - 1}`);
  });

  it("goes on after a restart, also at a registry that ignores ranges", async () => {
    const stop = new AbortController();
    registry.put("1", oneLayer);
    registry.cutAfter = 300_000;
    const onProgress = ({ problem }: { problem?: string | undefined }) => problem && stop.abort(new Error("power"));
    await expect(pull(board, reference, { onProgress }, stop.signal)).rejects.toThrow("power");
    Object.assign(registry, { cutAfter: Number.POSITIVE_INFINITY, ignoresRanges: true });
    const { bytesFrom } = await pull(await site.add(board.directory), reference);
    expect(bytesFrom.get(registry.host)).toBe((oneLayer.layers[0]?.size ?? 0) - 300_000);
  });

  it("says so if such a registry never gets as far as the board is, and keeps what has come", async () => {
    site.speed = 1_000;
    Object.assign(registry, { cutAfter: 300_000, ignoresRanges: true });
    await expect(pull(board, reference)).rejects.toThrow("it ignores ranges");
    expect(readdirSync(join(board.directory, "blobs"))).toContain(`${digestHex(largest)}.part`);
  });

  it("tries each credential, and gives neither it nor the token to a redirect's target", async () => {
    using storage = await TestRegistry.start();
    storage.put("1", image);
    Object.assign(registry, { tokens: { password: "right" }, redirectsTo: storage.host });
    await pull(board, reference, {
      credentials: () => ["wrong", "right"].map((password) => ({ username: "farm", password })),
    });
    expect(storage.asked.map(({ authorization }) => authorization)).toEqual([undefined, undefined, undefined]);
  });

  it("takes the fleet's mirrors in turn, and gives them no credentials of the registry", async () => {
    using empty = await TestRegistry.start();
    site.settings = { mirrors: new Map([["docker.io", [`http://${empty.host}`, `http://${registry.host}/hub`]]]) };
    registry.tokens = {};
    const credentials = (name: string) => (name === "shop:1" ? [{ username: "farm", password: "secret" }] : []);
    await pull(board, "shop:1", { credentials });
    expect(registry.asked[0]?.url).toBe("/v2/hub/library/shop/manifests/1?ns=docker.io");
    expect(registry.asked.filter(({ authorization }) => authorization?.startsWith("Basic"))).toEqual([]);
    expect(empty.asked).toHaveLength(1);
  });

  it("goes through the engine's proxy", async () => {
    const passed: unknown[] = [];
    const proxy = createServer(({ url = "", method, headers }, response) => {
      passed.push(headers["proxy-authorization"]);
      forward(url.replace("mirror.invalid", registry.host), { method }, (answer) =>
        answer.pipe(response.writeHead(answer.statusCode ?? 0, answer.headers)),
      ).end();
    });
    site.network = {
      ...plainNetwork,
      proxies: { http: `http://me:word@${await listen(proxy)}`, https: "", exceptions: "" },
    };
    site.settings = { mirrors: new Map([[registry.host, ["http://mirror.invalid"]]]) };
    await pull(board, reference).finally(() => proxy.close().closeAllConnections());
    expect(passed).toEqual(Array(5).fill(`Basic ${btoa("me:word")}`));
  });

  it.each([[[ownArchitecture]], [["s390x", ownArchitecture]]])(
    "reads Docker's own manifests for %j",
    async (architectures) => {
      const made = await makeImage([base], architectures, 1, dockerFormat);
      registry.put("1", made);
      expect(await pull(board, reference)).toMatchObject({ digest: made.root.digest });
    },
  );

  it("holds a rate", async () => {
    site.settings = { ...site.settings, downloadRate: 50_000 };
    const startMs = performance.now();
    await pull(board, reference);
    expect((performance.now() - startMs) * site.speed).toBeGreaterThan(11_000);
  });

  it("takes the tag's build if the registry has deleted the pinned one", async () => {
    const build = { origin: "pulled", digest: `sha256:${"0".repeat(64)}`, size: 500 } as const;
    expect(await pull(board, reference, { build })).toMatchObject({ digest: image.root.digest });
  });

  it("fetches a blob again that the disk has damaged", async () => {
    const { tag } = await pull(board, reference);
    board.engine.images.clear();
    writeFileSync(join(board.directory, "blobs", digestHex(largest)), Buffer.alloc(image.layers[0]?.size ?? 0));
    await pull(board, reference);
    expect(board.engine.images.get(tag)).toHaveLength(2);
  });
});

describe("a pull that fails says why:", () => {
  it("a wrong digest, and the other blobs are kept", async () => {
    registry.blobs.set(largest, Buffer.alloc(image.layers[0]?.size ?? 0, 1));
    await expect(pull(board, reference)).rejects.toThrow(/sent wrong bytes for \w{12}, whose digest does not match/);
    expect(await board.engine.names()).toEqual([]);
    expect(readdirSync(join(board.directory, "blobs"))).toContain(digestHex(image.root.digest));
  });

  it("a login page", async () => {
    registry.intercept = (_, response) =>
      Boolean(response.writeHead(200, { "content-type": "text/html" }).end("<html>"));
    await expect(pull(board, reference)).rejects.toMatchObject({
      failure: "final",
      message: expect.stringContaining("a login first"),
    });
  });

  it("a limit that the headers announce, before a manifest is asked for", async () => {
    registry.intercept = (_, response) =>
      !response.setHeader("ratelimit-remaining", "0;w=21600").setHeader("retry-after", "1");
    await expect(pull(board, reference)).rejects.toThrow("has reached its rate limit");
    expect(registry.asked.map(({ method }) => method)).toEqual(["HEAD"]);
    registry.intercept = () => false;
    await expect.poll(() => pull(board, reference), { timeout: 10_000 }).toBeDefined();
  });

  it("no space, before a layer is fetched and after making some", async () => {
    const asked: number[] = [];
    board.engine.freeBytes = 1_000_000;
    await expect(pull(board, reference, { makeSpace: async (bytes) => void asked.push(bytes) })).rejects.toThrow(
      /no space for it: it needs at least 34(\.\d)? MB/,
    );
    expect(asked).toEqual([expect.closeTo(2_400_000, -5)]);
    expect(registry.sentBytes).toBeLessThan(2_000);
  });

  it("layers that are announced and never come, which leave the trash as it is", async () => {
    board.engine.freeBytes = 1_000_000;
    board.trashBytes = 100e6;
    registry.intercept = ({ url }, response) => url?.endsWith(largest) === true && !!response.writeHead(404).end();
    const keepsTrashOptions: unknown[] = [];
    const makeSpace = async (_: number, options?: { keepsTrash: boolean }) =>
      void keepsTrashOptions.push(options?.keepsTrash);
    await expect(pull(board, reference, { makeSpace })).rejects.toThrow();
    expect([board.trashBytes, keepsTrashOptions]).toEqual([100e6, [true]]);
    registry.intercept = () => false;
    await pull(board, reference);
    expect(board.trashBytes).toBe(0);
  });

  it.each([[["riscv64", "s390x"]], [["riscv64"]]])(
    "no build among %j, unless the pod takes any",
    async (architectures) => {
      registry.put("1", await makeImage([base], architectures));
      await expect(pull(board, reference)).rejects.toThrow(
        `architecture, ${ownArchitecture}, only for ${architectures.join(" and ")}`,
      );
      await pull(board, reference, { takesAnyArchitecture: true });
      const repository = registryRepository(reference, () => [], site.settings, plainNetwork);
      expect(await describeImage(repository, "1", new AbortController().signal)).toMatchObject({ architectures });
    },
  );

  it("a registry that is off, at once", async () => {
    registry[Symbol.dispose]();
    await expect(pull(board, reference)).rejects.toMatchObject({
      failure: "unreachable",
      message: `${registry.host}: connection refused`,
    });
  });

  it("a refusal, which is left to the engine", async () => {
    registry.tokens = { password: "right" };
    await expect(pull(board, reference)).rejects.toMatchObject({ failure: "unsupported" });
  });
});
