/** Downloads the blobs of one build to this board, and counts the bytes from each source. */

import { FetchError } from "#agent/ports/images.ts";
import { differenceBytesMin } from "../../contract/difference-requests.ts";
import type { BoardBlobs, TransferEndpoint } from "../board-blobs.ts";
import { documentBytesMax, mediaTypes } from "../manifests.ts";
import type { Blob, FetchProgress } from "../ports.ts";
import type { BuildLayer } from "../store/build-blobs.ts";
import type { Spool } from "../store/spool.ts";
import { BlobTransfer, type LayerShortcuts, type Origin, type TransferStats } from "./blob-transfer.ts";

export interface BuildTransferOptions {
  readonly digest: string;
  /** The image's name, by which a base for differences is found. */
  readonly image: string | undefined;
  readonly origin: Origin;
  /** Whether a layer may have another compression than the original. */
  readonly takesStandIns: boolean;
  /** Whether the board stores the build for the fleet. */
  readonly isCopy?: boolean;
  readonly onProgress?: (progress: FetchProgress) => void;
}

/** Only a layer with a `diffID` can be rebuilt from a difference. */
export type LayerToFetch = BuildLayer & { readonly diffID: string | undefined };

/**
 * The next layer starts when this many bytes of the earlier ones remain. So small layers download in parallel, and
 * large ones in sequence, which lets the engine unpack one layer while the next downloads.
 */
const overlapBytes = 4 * 2 ** 20;
const layersAtOnce = 3;

/** The download of one build. Disposing of it cancels all transfers; until then its blobs stay on disk. */
export class BuildTransfer implements TransferStats, Disposable {
  /** Bytes received, by source name. */
  readonly bytesFrom = new Map<string, number>();
  movedAtMs: number | undefined;
  readonly #board: BoardBlobs;
  readonly #options: BuildTransferOptions;
  readonly #protectedBlobs: Set<string> & Disposable;
  readonly #ending = new AbortController();
  readonly #signal: AbortSignal;
  #progress: FetchProgress | undefined;
  #onMoved = () => {};
  readonly #cost = { bytes: 0, differenceBytes: 0, savedBytes: 0 };

  constructor(board: BoardBlobs, options: BuildTransferOptions, signal: AbortSignal) {
    this.#board = board;
    this.#options = options;
    this.#protectedBlobs = board.uses.protectBlobs();
    this.#signal = AbortSignal.any([signal, this.#ending.signal]);
  }

  /** The download progress; undefined until the layer downloads start. */
  get progress(): FetchProgress | undefined {
    return this.#progress;
  }

  /** Fetches a manifest, an index or a configuration. */
  async readDocument(blob: Blob): Promise<Buffer> {
    if (blob.size > documentBytesMax)
      throw new FetchError("unsupported", `a document of the image has more than ${documentBytesMax} bytes`);
    const { store } = this.#board;
    await this.#addToCatalogue([blob]);
    const known = await store.readDocument(blob.digest);
    if (known !== undefined) return known;
    await this.#downloadBlob(blob);
    const bytes = await store.readDocument(blob.digest);
    if (bytes === undefined) throw new FetchError("final", "the board's disk does not keep what is written to it");
    return bytes;
  }

  /** The bytes of these layers that the board lacks. */
  async missingBytes(layers: readonly LayerToFetch[]): Promise<number> {
    let missing = 0;
    for (const layer of new Map(layers.map((each) => [each.digest, each])).values()) {
      const { digest, size } = await this.findStoredForm(layer);
      missing += Math.max(0, size - (await this.#board.store.statBlob(digest)).bytes);
    }
    return missing;
  }

  /** The layer's stand-in, if the board has only that; otherwise the layer itself. */
  async findStoredForm(layer: LayerToFetch): Promise<Blob> {
    const { catalogue, store } = this.#board;
    const standIn = this.#options.takesStandIns ? catalogue.findStandIn(layer.digest) : undefined;
    if (standIn === undefined || standIn.diffID !== layer.diffID) return layer;
    const { digest, size } = standIn;
    this.#protectedBlobs.add(digest);
    const [original, other] = await Promise.all([store.statBlob(layer.digest), store.statBlob(digest)]);
    return other.isWhole && !original.isWhole ? { digest, size, mediaType: mediaTypes.gzipLayer } : layer;
  }

  /**
   * Fetches the layers in order, and returns a promise of the stored blob for each. If one rejects, all remaining ones
   * reject too. `all` includes the build's layers that are not fetched.
   */
  async fetchLayers(layers: readonly LayerToFetch[], all = layers): Promise<readonly Promise<Blob>[]> {
    const { origin, onProgress } = this.#options;
    await this.#addToCatalogue(layers);
    await this.#board.catalogue.save();
    const totalBytes = new Map(layers.map(({ digest, size }) => [digest, size])).values().reduce((a, b) => a + b, 0);
    const source = origin.type === "registry" ? origin.name : "other boards";
    this.#progress = { bytes: totalBytes - (await this.missingBytes(layers)), totalBytes, source };
    onProgress?.(this.#progress);
    const arrivals = layers.map((blob) => ({ blob, ...Promise.withResolvers<Blob>() }));
    const waiting = [...arrivals];
    const moving = new Set<Blob>();
    const { store } = this.#board;
    const startNext = () => {
      const leftBytes = moving.values().reduce((sum, blob) => sum + blob.size - store.downloadedBytes(blob.digest), 0);
      const next = moving.size < layersAtOnce && leftBytes <= overlapBytes ? waiting.shift() : undefined;
      if (next === undefined) return;
      moving.add(next.blob);
      this.#downloadLayer(next.blob, all).then(
        (stored) => {
          moving.delete(next.blob);
          next.resolve(stored);
          startNext();
        },
        (thrown: unknown) => {
          waiting.length = 0;
          for (const { reject } of arrivals) reject(thrown);
        },
      );
      startNext();
    };
    this.#onMoved = startNext;
    startNext();
    // Prevent unhandled rejections: the caller may stop awaiting these promises after the first failure.
    for (const { promise } of arrivals) promise.catch(() => {});
    return arrivals.map(({ promise }) => promise);
  }

  recordDifference(bytes: number, wholeBytes: number): void {
    this.#cost.differenceBytes += bytes;
    this.#cost.savedBytes += Math.max(0, wholeBytes - bytes);
  }

  recordBytes(bytes: number, source: string, counterpart: TransferEndpoint): void {
    if (counterpart !== "site") this.#cost.bytes += bytes;
    this.movedAtMs = this.#board.clock.monotonicMs();
    this.bytesFrom.set(source, (this.bytesFrom.get(source) ?? 0) + bytes);
    this.#onMoved();
    if (this.#progress === undefined) return;
    const { bytes: before, totalBytes } = this.#progress;
    this.#progress = { bytes: Math.min(totalBytes, before + bytes), totalBytes, source };
    this.#options.onProgress?.(this.#progress);
  }

  reportInterruption(problem: string): void {
    if (this.#progress !== undefined) this.#options.onProgress?.({ ...this.#progress, problem });
  }

  [Symbol.dispose](): void {
    this.#ending.abort(new Error("the download has ended"));
    this.#protectedBlobs[Symbol.dispose]();
    if (this.#cost.bytes > 0) this.#board.onCost({ digest: this.#options.digest, ...this.#cost });
    this.#board.onChange();
  }

  /** Adds the blobs to the catalogue before their download, so that a private blob is never treated as public. */
  async #addToCatalogue(blobs: readonly Blob[]): Promise<void> {
    const { catalogue, store } = this.#board;
    const { digest: build, origin, isCopy } = this.#options;
    const entry = { keys: origin.type === "registry" ? origin.keys : [], builds: [build], ...(isCopy && { isCopy }) };
    for (const { digest } of blobs) {
      this.#protectedBlobs.add(digest);
      const isNew = !store.isDownloading(digest) && (await store.statBlob(digest)).bytes === 0;
      catalogue.addEntry(digest, entry, isNew);
    }
  }

  #downloadBlob(blob: Blob): Promise<void> {
    return this.#board.store.ensureDownloaded(blob, (spool) => this.#newTransfer(spool).run(), this.#signal);
  }

  async #downloadLayer(layer: LayerToFetch, siblings: readonly BuildLayer[]): Promise<Blob> {
    const { store, catalogue } = this.#board;
    const fill = async (spool: Spool) => {
      // Another transfer may have made the stand-in while this one waited for its turn.
      if ((await this.findStoredForm(layer)) === layer)
        await this.#newTransfer(spool).run(this.#listShortcuts(layer, siblings));
    };
    if ((await this.findStoredForm(layer)) === layer) await store.ensureDownloaded(layer, fill, this.#signal);
    const stored = await this.findStoredForm(layer);
    if (stored !== layer) catalogue.addEntry(stored.digest, { keys: [], builds: [this.#options.digest] }, false);
    return stored;
  }

  #newTransfer(spool: Spool): BlobTransfer {
    return new BlobTransfer(this.#board, spool, this.#options.origin, this, this.#signal);
  }

  #listShortcuts({ diffID, ...blob }: LayerToFetch, siblings: readonly BuildLayer[]): LayerShortcuts | undefined {
    const board = this.#board;
    const { digest: build, image, origin, takesStandIns } = this.#options;
    if (diffID === undefined || image === undefined || blob.size < differenceBytesMin) return undefined;
    const layer = { ...blob, diffID, image, build, siblings };
    const protectedBlobs = this.#protectedBlobs;
    const transfer = { board, layer, origin, takesStandIns, stats: this, protectedBlobs, signal: this.#signal };
    const { peers, fetchers } = board.view();
    const hasSenders = origin.type === "registry" ? fetchers.length > 0 : peers.some(({ isOnSite }) => !isOnSite);
    const isKnownToDiffer = !takesStandIns && board.catalogue.findStandIn(blob.digest) !== undefined;
    const rebuild = async () => (await import("./rebuild-layer.ts")).rebuildLayer(transfer);
    return {
      rebuild: hasSenders && !isKnownToDiffer ? rebuild : undefined,
      takeStandIn: takesStandIns
        ? async (peer, standIn) => (await import("./stand-ins.ts")).takeStandIn(transfer, peer, standIn)
        : undefined,
    };
  }
}
