/** Downloads one blob: from a neighbour that has more of it, or else from its origin, on behalf of the whole site. */

import { FetchError, trickleBytes } from "#agent/ports/images.ts";
import { shortDigest } from "#api/rules/images/image-name.ts";
import { doublingMs } from "#lib/backoff.ts";
import { delay } from "#lib/clock.ts";
import type { RegistrySource } from "../../contract/difference-requests.ts";
import type { BoardBlobs, TransferEndpoint } from "../board-blobs.ts";
import { type Blob, type BlobQuestion, type Chunks, isFetchFailure, type Peer, type Repository } from "../ports.ts";
import type { Step } from "../site/plan.ts";
import { computeAccessProof } from "../store/access.ts";
import type { Spool } from "../store/spool.ts";

/** Where a site gets a build from. */
export type Origin =
  | {
      readonly type: "registry";
      readonly name: string;
      readonly repository: Repository;
      readonly keys: string[];
      readonly source: RegistrySource;
    }
  | { readonly type: "holders"; readonly names: () => readonly string[] };

/** Download statistics, shared by all blob transfers of one build. */
export interface TransferStats {
  /** Monotonic time of the last received byte; undefined before the first. */
  readonly movedAtMs: number | undefined;
  recordBytes(bytes: number, source: string, counterpart: TransferEndpoint): void;
  /** A layer of `wholeBytes` was rebuilt from downloads of `bytes`, in this attempt and earlier ones. */
  recordDifference(bytes: number, wholeBytes: number): void;
  reportInterruption(problem: string): void;
}

/** The ways to get a layer without its original bytes. Each returns whether it has succeeded. */
export interface LayerShortcuts {
  readonly rebuild: (() => Promise<boolean>) | undefined;
  readonly takeStandIn: ((peer: Peer, blob: Blob) => Promise<boolean>) | undefined;
}

/** The download fails if the uplink is down for longer than this. The pod then shows the error and retries. */
const retryTimeoutMs = 90_000;
/** A peer that holds a download's reservation this long without progress counts as stalled. */
const reservationMsMax = 45_000;
/** A slow board may need minutes for a large layer, after its sender has needed as long. */
const rebuildMsMax = 30 * 60_000;
const retries = { delayMsMin: 1_000, delayMsMax: 4_000 };

export class BlobTransfer {
  readonly #board: BoardBlobs;
  readonly #spool: Spool;
  readonly #origin: Origin;
  readonly #stats: TransferStats;
  readonly #signal: AbortSignal;
  readonly #question: BlobQuestion;
  readonly #startMs: number;
  /** Boards that sent wrong bytes or stalled. */
  readonly #excludedPeers = new Set<string>();
  /** The boards that sent bytes of the partial file. All those bytes lie after offset `#ownBytes`. */
  readonly #suppliers = new Set<Peer>();
  #ownBytes = 0;
  /** Whether the partial file contains bytes from an earlier attempt. */
  #isResumed: boolean;
  #awaited: { readonly name: string; readonly sinceMs: number } | undefined;
  #rebuildAwaitedSinceMs: number | undefined;
  #failures = 0;
  /** Dropped at the first original byte, which the engine may have read. */
  #shortcuts: LayerShortcuts | undefined;

  constructor(board: BoardBlobs, spool: Spool, origin: Origin, tally: TransferStats, signal: AbortSignal) {
    const { digest } = spool.blob;
    const keys = origin.type === "registry" ? origin.keys : [];
    this.#board = board;
    this.#spool = spool;
    this.#origin = origin;
    this.#stats = tally;
    this.#signal = signal;
    this.#question = { digest, proofs: keys.map((key) => computeAccessProof(key, board.node, digest)) };
    this.#startMs = board.clock.monotonicMs();
    this.#isResumed = spool.bytes > 0;
  }

  /** Resolves when the blob is complete and verified, or a shortcut has succeeded. Throws `FetchError` or a disk error. */
  async run(shortcuts?: LayerShortcuts): Promise<void> {
    const spool = this.#spool;
    this.#shortcuts = shortcuts;
    for (;;) {
      while (spool.bytes < spool.blob.size) {
        if (spool.bytes > 0) this.#shortcuts = undefined;
        const step = await this.#board.site.chooseSource(
          this.#question,
          { bytes: spool.bytes, takesStandIn: this.#shortcuts?.takeStandIn !== undefined },
          this.#excludedPeers,
          this.#signal,
        );
        if (step.type === "standIn") {
          if (await this.#shortcuts?.takeStandIn?.(step.peer, step.blob)) return;
          this.#excludedPeers.add(step.peer.name);
        } else if (step.type !== "fetch") await this.#readOrAwaitPeer(step);
        else if (await this.#rebuildForSite()) return;
        else await this.#fetchForSite();
      }
      this.#shortcuts = undefined;
      if (await spool.verifyAndFlush()) return;
      await this.#discardWrongBytes();
    }
  }

  async #readOrAwaitPeer(step: Extract<Step, { type: "take" | "wait" }>): Promise<void> {
    const { clock, view } = this.#board;
    const { peer } = step;
    const nowMs = clock.monotonicMs();
    if (step.type === "wait" && step.why === "rebuild") {
      this.#awaited = undefined;
      this.#rebuildAwaitedSinceMs ??= nowMs;
      if (nowMs - this.#rebuildAwaitedSinceMs > rebuildMsMax) this.#excludedPeers.add(peer.name);
      return delay(clock, 500 + 5 * view().peers.length, this.#signal);
    }
    if (this.#awaited?.name !== peer.name) this.#awaited = { name: peer.name, sinceMs: nowMs };
    const isOverdue = nowMs - this.#awaited.sinceMs > reservationMsMax;
    const before = this.#spool.bytes;
    if (step.type === "take" || (isOverdue && step.why === "busy")) {
      await this.#downloadFromPeer(peer).catch((thrown: unknown) => {
        if (!isFetchFailure(thrown, "unreachable")) throw thrown;
      });
    }
    if (this.#spool.bytes === this.#spool.blob.size || this.#spool.bytes - before >= trickleBytes) {
      this.#awaited = undefined;
      return;
    }
    const hasFailed = step.type === "take" && step.hasMore && this.#spool.bytes === before;
    if (isOverdue || hasFailed) this.#excludedPeers.add(peer.name);
    // Poll less often in a fleet with many boards.
    await delay(clock, 100 + 5 * view().peers.length, this.#signal);
  }

  /** Keeps the site's reservation if the layer must be fetched whole. */
  async #rebuildForSite(): Promise<boolean> {
    const { site } = this.#board;
    const { digest } = this.#question;
    const rebuild = this.#shortcuts?.rebuild;
    if (rebuild === undefined) return false;
    site.setRebuilding(digest, true);
    const isRebuilt = await rebuild().catch((thrown: unknown) => {
      site.release(digest);
      throw thrown;
    });
    if (isRebuilt) site.release(digest);
    else site.setRebuilding(digest, false);
    return isRebuilt;
  }

  async #fetchForSite(): Promise<void> {
    const { site, clock } = this.#board;
    const before = this.#spool.bytes;
    this.#awaited = undefined;
    try {
      await this.#downloadFromOrigin().finally(() => site.release(this.#question.digest));
      if (this.#spool.bytes === before)
        throw new FetchError("unreachable", "the download ended before any data arrived");
    } catch (thrown) {
      if (!isFetchFailure(thrown, "unreachable")) throw thrown;
      this.#failures = this.#spool.bytes > before ? 0 : this.#failures + 1;
      const sinceMs = this.#stats.movedAtMs ?? (before > 0 ? this.#startMs : undefined);
      const hasTriedAll = this.#failures >= (this.#origin.type === "holders" ? this.#usableHolders().length : 1);
      if (hasTriedAll && (sinceMs === undefined || clock.monotonicMs() - sinceMs > retryTimeoutMs)) throw thrown;
      this.#stats.reportInterruption(thrown.message);
      await delay(clock, doublingMs(retries, this.#failures), this.#signal);
    }
  }

  async #downloadFromOrigin(): Promise<void> {
    const origin = this.#origin;
    const { blob, bytes } = this.#spool;
    if (origin.type === "registry")
      return this.#appendChunks(origin.repository.read(blob, bytes, this.#signal), origin.name, "registry");
    const holders = this.#usableHolders();
    const holder = holders[this.#failures % holders.length];
    if (holder !== undefined) return this.#downloadFromPeer(holder);
    const shunned = [...this.#excludedPeers].join(", ");
    const why = shunned === "" ? "no board stores the image" : `${shunned} sent wrong bytes, or none`;
    throw new FetchError("final", `${why}: see bramble image list, and load the image again if it is lost`);
  }

  #usableHolders(): readonly Peer[] {
    const names = this.#origin.type === "holders" ? this.#origin.names() : [];
    return this.#board
      .view()
      .peers.filter(({ name }) => names.includes(name) && !this.#excludedPeers.has(name))
      .toSorted((one, other) => names.indexOf(one.name) - names.indexOf(other.name))
      .toSorted((one, other) => Number(other.isOnSite) - Number(one.isOnSite));
  }

  async #downloadFromPeer(peer: Peer): Promise<void> {
    const before = this.#spool.bytes;
    if (this.#suppliers.size === 0) this.#ownBytes = before;
    try {
      const chunks = this.#board.neighbours.read(peer, this.#question, before, this.#signal);
      await this.#appendChunks(chunks, peer.name, peer.isOnSite ? "site" : "otherSite");
    } finally {
      if (this.#spool.bytes > before) this.#suppliers.add(peer);
    }
  }

  #appendChunks(chunks: Chunks, source: string, counterpart: TransferEndpoint): Promise<void> {
    const { downloadPace, catalogue, onMoved } = this.#board;
    const isCrossing = counterpart !== "site";
    if (isCrossing) catalogue.markFetchedOverUplink(this.#question.digest);
    return this.#spool.append(isCrossing ? downloadPace.throttle(chunks, this.#signal) : chunks, (bytes) => {
      onMoved(bytes, counterpart);
      this.#stats.recordBytes(bytes, source, counterpart);
    });
  }

  /** Drops bytes after a digest mismatch. Bytes that came over the uplink are dropped last. */
  async #discardWrongBytes(): Promise<void> {
    const { neighbours, log } = this.#board;
    const { digest } = this.#question;
    const suppliers = [...this.#suppliers];
    this.#suppliers.clear();
    const blamesDisk = this.#isResumed && (suppliers.length === 0 || this.#origin.type === "holders");
    const trustedBytes = blamesDisk || suppliers.length === 0 ? 0 : this.#ownBytes;
    await this.#spool.truncateTo(trustedBytes);
    this.#isResumed &&= trustedBytes > 0;
    if (blamesDisk) return;
    if (suppliers.length === 0) {
      const who = this.#origin.type === "registry" ? this.#origin.name : "the sender";
      throw new FetchError(
        "final",
        `${who} sent wrong bytes for ${shortDigest(digest)}, whose digest does not match: push the image again, and check proxies and mirrors`,
      );
    }
    log.warn("a blob from other boards does not match its digest", {
      digest,
      boards: suppliers.map(({ name }) => name),
    });
    for (const peer of suppliers) {
      this.#excludedPeers.add(peer.name);
      void neighbours.reportWrongBytes(peer, this.#question);
    }
  }
}
