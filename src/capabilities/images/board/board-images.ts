/** Pulls images for a board's pods, stores loaded images for the fleet, and serves blobs to other boards. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { readBuildTag, repositoryOf } from "#api/rules/images/image-name.ts";
import { delay } from "#lib/clock.ts";
import { withDiskRemedy } from "#lib/disk-faults.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";
import type { SliceBuild } from "../contract/slice-images.ts";
import type { BoardBlobs, BoardImagesOptions } from "./board-blobs.ts";
import { checkStoredBuild, fetchWholeBuild } from "./fetch/copy-build.ts";
import { ImagePuller } from "./fetch/pull-image.ts";
import { RateLimiter } from "./pace.ts";
import type { FetchImage } from "./ports.ts";
import { BlobServer } from "./site/serve-blobs.ts";
import { Site } from "./site/site.ts";
import { BlobStore } from "./store/blob-store.ts";
import { BlobUses } from "./store/blob-uses.ts";
import { Catalogue } from "./store/catalogue.ts";
import { type BoardFacts, remainingRetentionMs } from "./store/plan.ts";
import type { UploadLink } from "./upload/upload-link.ts";

export interface StoredBuilds {
  /** The builds of which the board has all original blobs. */
  readonly whole: readonly string[];
  /** Why the other builds are incomplete, by digest. */
  readonly failures: ReadonlyMap<string, string>;
}

type NamedBuild = SliceBuild & { readonly image: string };

const fetchRetryMs = 15_000;

export class BoardImages {
  readonly service: BlobServer;
  readonly #board: BoardBlobs;
  readonly #puller: ImagePuller;
  /** Builds that are being downloaded, or waiting for a retry. */
  readonly #fetching = new Map<string, AbortController>();
  readonly #failures = new Map<string, string>();
  #builds: readonly SliceBuild[] = [];
  #storedBlobs: ReadonlySet<string> = new Set();

  private constructor(options: BoardImagesOptions) {
    const { node, directory, clock, view } = options;
    this.#board = {
      ...options,
      store: new BlobStore(join(directory, "blobs")),
      catalogue: new Catalogue(join(directory, "catalogue.json")),
      uses: new BlobUses(clock),
      site: new Site({ ...options, self: node, peers: () => view().peers, shares: () => view().shares }),
      downloadPace: new RateLimiter(clock, () => view().settings.downloadRate),
      rebuilds: new KeyedMutex(),
    };
    this.#puller = new ImagePuller(this.#board);
    this.service = new BlobServer(this.#board);
  }

  static async open(options: BoardImagesOptions): Promise<BoardImages> {
    const images = new BoardImages(options);
    await images.#board.catalogue.load(options.log);
    await rm(join(options.directory, "scratch"), { recursive: true, force: true }).catch(() => {});
    return images;
  }

  readonly pull: FetchImage = (request, signal) => this.#puller.pull(request, signal);

  /** Receives an image upload. Resolves when the client has ended the session. */
  async receive(link: UploadLink, signal: AbortSignal): Promise<void> {
    await (await import("./upload/receive-upload.ts")).receiveUpload(this.#board, link, signal);
  }

  /** The path of a complete blob, or of its stand-in. The file exists only while the board stores its build. */
  async findBlob(digest: string): Promise<string | undefined> {
    const { store, catalogue } = this.#board;
    for (const each of [digest, catalogue.findStandIn(digest)?.digest])
      if (each !== undefined && (await store.statBlob(each)).isWhole) return store.pathOf(each);
    return undefined;
  }

  /** Sets the builds that the board stores. Missing ones are fetched in the background; then `onChange` is called. */
  async setStoredBuilds(builds: readonly NamedBuild[]): Promise<StoredBuilds> {
    const { catalogue, uses } = this.#board;
    this.#builds = builds;
    const isWanted = (digest: string) => builds.some((build) => build.digest === digest);
    for (const [digest, fetching] of this.#fetching) if (!isWanted(digest)) fetching.abort(new Error("no longer kept"));
    for (const digest of this.#failures.keys()) if (!isWanted(digest)) this.#failures.delete(digest);
    const whole = [] as string[];
    const blobs = new Set<string>();
    for (const build of builds) {
      const { digests, isWhole, isUsable } = await checkStoredBuild(this.#board, build);
      for (const digest of digests) {
        blobs.add(digest);
        uses.uploaded.delete(digest);
        const root = digest === build.digest && { repository: repositoryOf(build.image) };
        if (isWhole) catalogue.addEntry(digest, { keys: [], builds: [build.digest], isCopy: true, ...root }, false);
      }
      if (isWhole) whole.push(build.digest);
      if (isUsable) this.#failures.delete(build.digest);
      else if (!this.#fetching.has(build.digest)) void this.#fetchBuild(build);
    }
    this.#storedBlobs = blobs;
    return { whole, failures: this.#failures };
  }

  /** Removes expired blobs. Call `setStoredBuilds` first. Returns the time to the next expiry, and whether no blobs are left. */
  async removeExpiredBlobs(facts: BoardFacts): Promise<{ readonly nextMs: number; readonly isEmpty: boolean }> {
    const { store, catalogue, uses, engine, clock } = this.#board;
    const startMs = clock.monotonicMs();
    await this.#puller.removeLeftovers();
    const inEngine = new Set((await engine.names()).map((name) => readBuildTag(name)?.digest));
    const left = new Set<string>();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const { digest, isWhole } of await store.list()) {
      const { builds = [], hasCrossed = false, isCopy = false } = catalogue.get(digest) ?? {};
      const isInEngine = builds.some((build) => inEngine.has(build));
      const mayBeBase = isCopy && this.#fetching.size > 0 && !facts.isDiskShort;
      const waitMs = remainingRetentionMs(
        {
          isWhole,
          isCopy,
          isUploaded: uses.uploaded.has(digest),
          idleMs: uses.idleMs(digest),
          isUnknown: catalogue.get(digest) === undefined,
          isNeeded: this.#storedBlobs.has(digest) || uses.isProtected(digest) || mayBeBase,
          isAwaited: !isCopy && !isInEngine,
          isCached: hasCrossed && isInEngine,
        },
        facts,
      );
      if (waitMs > 0) {
        left.add(digest);
        nextMs = Math.min(nextMs, waitMs);
        continue;
      }
      await store.remove(digest);
      uses.forget(digest);
    }
    const wasUsedDuringSweep = (digest: string) => uses.idleMs(digest) < clock.monotonicMs() - startMs;
    catalogue.keepOnly((digest) => left.has(digest) || uses.isProtected(digest) || wasUsedDuringSweep(digest));
    await catalogue.save();
    return { nextMs, isEmpty: left.size === 0 && uses.isIdle };
  }

  stop(): void {
    for (const fetching of this.#fetching.values()) fetching.abort(new Error("the board is stopping"));
    void this.service.stop();
  }

  async #fetchBuild(build: NamedBuild): Promise<void> {
    const { clock, onChange } = this.#board;
    const { digest } = build;
    const fetching = new AbortController();
    this.#fetching.set(digest, fetching);
    const holders = () => this.#builds.find((each) => each.digest === digest)?.holders ?? [];
    try {
      // A difference may need a temporary name in the engine, which the first cleanup would remove.
      await this.#puller.removeLeftovers().catch(() => {});
      await fetchWholeBuild(this.#board, build, holders, fetching.signal);
    } catch (thrown) {
      if (!fetching.signal.aborted) {
        this.#failures.set(digest, withDiskRemedy(thrown));
        onChange();
        await delay(clock, fetchRetryMs, fetching.signal).catch(() => {});
      }
    }
    this.#fetching.delete(digest);
    onChange();
  }
}
