/** Boards on loopback addresses with real disks and real HTTP between them. Their engines only read and check archives. */
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough, Readable } from "node:stream";
import { gunzipSync } from "node:zlib";
import { ImageRefusedError } from "#agent/ports/images.ts";
import { type HashedEntry, scanTar } from "#capabilities/images/board/archive/scan-tar.ts";
import type { BuildCost } from "#capabilities/images/board/board-blobs.ts";
import { BoardImages } from "#capabilities/images/board/board-images.ts";
import { collectBytes, describeBlob, digestHex } from "#capabilities/images/board/bytes.ts";
import { parseConfig } from "#capabilities/images/board/manifests.ts";
import type { BlobService, Chunks, ImageRequest, ImageStore } from "#capabilities/images/board/ports.ts";
import { UploadClient } from "#capabilities/images/board/upload/upload-client.ts";
import { encodeJsonLine } from "#capabilities/images/board/upload/upload-link.ts";
import type { ImageFetchers } from "#capabilities/images/contract/image-fetchers.ts";
import type { ImageSettings } from "#capabilities/images/contract/image-settings.ts";
import type { EngineNetwork } from "#capabilities/images/linux/engine-network.ts";
import { meshNeighbours, serveBlobs } from "#capabilities/images/linux/mesh-blobs.ts";
import { registryRepository } from "#capabilities/images/linux/registry-repository.ts";
import { unpackWith } from "#capabilities/images/linux/unpack-with.ts";
import type { Clock } from "#lib/clock.ts";
import { fleetDate } from "#lib/dates.ts";
import { silentLogger } from "#lib/logger.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { ownArchitecture, tar } from "#scripts/write-image.ts";
import { listen } from "./test-registry.ts";

export const plainNetwork: EngineNetwork = {
  mirrors: [],
  insecure: ["127.0.0.0/8"],
  certificates: "/nonexistent",
  proxies: { http: "", https: "", exceptions: "" },
};

/** Like Docker's classic store, accepts an omitted layer only on top of the same parent layers. */
class TestEngine implements ImageStore {
  readonly images = new Map<string, readonly string[]>();
  /** The unpacked layers, by their digests. */
  readonly layers = new Map<string, Buffer>();
  freeBytes = 1e12;
  /** The names that existed at the last flush. */
  flushed: readonly string[] = [];

  names = async () => [...this.images.keys()];
  layerChains = async () => [...this.images.values()];
  listNewestFirst = async () => Array.from(this.images.keys(), (name) => ({ names: [name], sizeBytes: 0 })).reverse();
  check = async () => {};
  unpacksZstd = async () => false;
  space = async () => ({ freeBytes: this.freeBytes });
  untag = async (name: string) => void this.images.delete(name);
  tag = async (image: string, name: string) => void this.images.set(name, this.images.get(image) ?? []);

  async flush(): Promise<void> {
    this.flushed = [...this.images.keys()];
  }

  async *readFiles(name: string): Chunks {
    const files = [];
    for (const id of this.images.get(name) ?? []) {
      const layer = this.layers.get(id) ?? Buffer.alloc(0);
      for await (const { name, start, size } of scanTar(Readable.from([layer])))
        files.push({ name, content: layer.subarray(start, start + size), mode: 0o644 });
    }
    yield await tar(files);
  }

  async load(archive: Chunks): Promise<void> {
    const bytes = await collectBytes(archive);
    const files = new Map<string, HashedEntry>();
    for await (const entry of scanTar(Readable.from([bytes]))) files.set(entry.name, entry);
    const read = (path: string) => bytes.subarray(files.get(path)?.start).subarray(0, files.get(path)?.size);
    const [{ Config, Layers, RepoTags }] = JSON.parse(read("manifest.json").toString());
    const ids = parseConfig(read(Config)).rootfs.diff_ids;
    for (const [at, path] of (Layers as string[]).entries()) {
      const isThere = this.images
        .values()
        .some((chain) => ids.slice(0, at + 1).every((id, each) => chain[each] === id));
      if (isThere) continue;
      if (!path.endsWith(digestHex(files.get(path)?.digest ?? "sha256:none")))
        throw new ImageRefusedError(`${path} is wrong`);
      const layer = gunzipSync(read(path));
      if (describeBlob(layer).digest !== ids[at]) throw new ImageRefusedError(`${path} has another diff_id`);
      this.layers.set(describeBlob(layer).digest, layer);
    }
    this.images.set(RepoTags[0], ids);
  }
}

export interface TestBoard {
  readonly name: string;
  readonly address: string;
  readonly directory: string;
  readonly engine: TestEngine;
  readonly images: BoardImages;
  site: string;
  shares: boolean;
  /** As in the board's slice. */
  fetching: ImageFetchers;
  readonly costs: BuildCost[];
  /** The size of the trash on the engine's disk. */
  trashBytes: number;
  /** The bytes that fit on the disk before the board removes spare data. */
  spareBytes: number;
  /** The service that other boards call. A test may replace it. */
  service: BlobService;
}

export class TestSite implements AsyncDisposable {
  readonly boards: TestBoard[] = [];
  settings: ImageSettings = { mirrors: new Map() };
  network = plainNetwork;
  /** How many times faster than real time the boards' waits pass. */
  speed = 20;
  /** Time that the boards' clocks have jumped forward. */
  skippedMs = 0;
  readonly #stack = new AsyncDisposableStack();
  #port = 0;

  readonly #clock: Clock = {
    now: () => fleetDate(0),
    monotonicMs: () => performance.now() * this.speed + this.skippedMs,
    after: (delayMs, action) => systemClock.after(delayMs / this.speed, action),
  };

  /** Adds a board. With `directory`, restarts an earlier board. */
  async add(directory?: string): Promise<TestBoard> {
    if (this.#port === 0) {
      // Holds the port on another address, so that no other test gets it.
      const portHolder = createServer();
      this.#port = Number((await listen(portHolder)).split(":")[1]);
      this.#stack.defer(() => void portHolder.close());
    }
    const name = `b${this.boards.length + 1}`;
    const address = `127.0.77.${this.boards.length + 1}`;
    const place = directory ?? (await mkdtemp(join(tmpdir(), "image-blobs-")));
    this.#stack.defer(() => rm(place, { recursive: true, force: true, maxRetries: 3 }));
    const engine = new TestEngine();
    const peers = () =>
      this.boards.filter((each) => each !== board).map((each) => ({ ...each, isOnSite: each.site === board.site }));
    const images = await BoardImages.open({
      node: name,
      directory: place,
      programPath: join(place, "program"),
      unpackWith,
      engine,
      architecture: ownArchitecture,
      clock: this.#clock,
      log: silentLogger,
      neighbours: meshNeighbours(() => address, this.#port),
      openRepository: async (reference, credentials) =>
        registryRepository(reference, credentials, this.settings, this.network),
      view: () => ({
        peers: peers(),
        shares: board.shares,
        sharesWithOtherSites: true,
        ...board.fetching,
        settings: this.settings,
      }),
      countTrashBytes: async () => board.trashBytes,
      async emptyTrash() {
        engine.freeBytes += board.trashBytes;
        board.trashBytes = 0;
      },
      willStay: async (bytes) => bytes < board.spareBytes,
      onMoved: () => {},
      onCost: (cost) => board.costs.push(cost),
      onChange: () => {},
    });
    const board: TestBoard = {
      name,
      address,
      directory: place,
      engine,
      images,
      site: "",
      shares: true,
      fetching: { fetchers: [], repositories: [] },
      costs: [],
      trashBytes: 0,
      spareBytes: 1e12,
      service: images.service,
    };
    const service: BlobService = {
      offer: (...args) => board.service.offer(...args),
      read: (...args) => board.service.read(...args),
      reportWrongBytes: (...args) => board.service.reportWrongBytes(...args),
      prepareDifference: (...args) => board.service.prepareDifference(...args),
    };
    this.#stack.use(await serveBlobs(service, address, this.#port));
    this.#stack.defer(() => images.stop());
    this.boards.push(board);
    return board;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }
}

export function pull(
  { images }: Pick<TestBoard, "images">,
  reference: string,
  more: Partial<ImageRequest> = {},
  signal = new AbortController().signal,
) {
  const usual = { build: undefined, holders: () => [], credentials: () => [], takesAnyArchitecture: false };
  return images.pull({ reference, ...usual, makeSpace: async () => {}, onProgress: () => {}, ...more }, signal);
}

/** A client whose connection breaks after `bytesMax`. */
export function createUploadClient({ name, images }: TestBoard, bytesMax = Number.POSITIVE_INFINITY): UploadClient {
  return new UploadClient(name, async () => {
    const up = new PassThrough();
    const down = new PassThrough();
    let bytes = 0;
    images.receive({ input: up, write: async (answer) => void down.write(answer) }, new AbortController().signal).then(
      () => down.end(),
      (thrown: Error) => down.end(encodeJsonLine({ failure: thrown.message })),
    );
    return {
      input: down,
      async write(chunk) {
        bytes += chunk.length;
        if (bytes > bytesMax) throw new Error("cut");
        up.write(Buffer.from(chunk));
      },
      [Symbol.dispose]: () => void up.end(),
    };
  });
}
