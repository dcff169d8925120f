/** Serves blobs to the other boards of the fleet, read-only. */
import type { BoardBlobs } from "../board-blobs.ts";
import { RateLimiter } from "../pace.ts";
import type { BlobQuestion, BlobService, Chunks, Offer, Peer } from "../ports.ts";
import { computeAccessProof } from "../store/access.ts";

/** With this many readers the board reports that it is busy. New readers then download from the existing readers. */
const readersEnough = 4;
const readersMax = 32;
/** Minimum time between verifications, because each one reads the whole blob. */
const checkEveryMs = 60_000;

export class BlobServer implements BlobService {
  readonly #board: BoardBlobs;
  readonly #pace: RateLimiter;
  #readers = 0;
  readonly #checked = new Set<string>();

  constructor(board: BoardBlobs) {
    this.#board = board;
    this.#pace = new RateLimiter(board.clock, () => board.view().settings.sharingRate);
  }

  async offer(address: string, question: BlobQuestion, isReserving: boolean): Promise<Offer | undefined> {
    const { store, site } = this.#board;
    const { digest } = question;
    const peer = this.#findAuthorizedPeer(address, question);
    if (peer === undefined) return undefined;
    // Read the state before the blob: if its download ends in between, the blob is complete or is not offered.
    const state = site.recordPeerQuestion(peer, digest, isReserving);
    const isArriving = store.isDownloading(digest);
    const { bytes, isWhole } = await store.statBlob(digest);
    return isWhole || isArriving ? { bytes, state, isBusy: this.#readers >= readersEnough } : undefined;
  }

  async read(address: string, question: BlobQuestion, from: number, signal: AbortSignal): Promise<Chunks | undefined> {
    const { store } = this.#board;
    const { digest } = question;
    const peer = this.#findAuthorizedPeer(address, question);
    if (peer === undefined || this.#readers >= readersMax) return undefined;
    const isThere = store.isDownloading(digest) || (await store.statBlob(digest)).isWhole;
    return isThere ? this.#streamBlob(peer, digest, from, signal) : undefined;
  }

  async reportWrongBytes(address: string, question: BlobQuestion): Promise<void> {
    const { store, clock, log, onChange } = this.#board;
    const { digest } = question;
    if (this.#findAuthorizedPeer(address, question) === undefined || this.#checked.has(digest)) return;
    this.#checked.add(digest);
    clock.after(checkEveryMs, () => this.#checked.delete(digest));
    if (!(await store.dropIfDamaged(digest, new AbortController().signal))) return;
    log.warn("a blob is damaged on the disk, and is removed", { digest });
    onChange();
  }

  async *#streamBlob(peer: Peer, digest: string, from: number, signal: AbortSignal): Chunks {
    const { store, uses, onMoved } = this.#board;
    this.#readers += 1;
    try {
      for await (const chunk of this.#pace.throttle(store.read(digest, from, signal), signal)) {
        onMoved(chunk.length, peer.isOnSite ? "site" : "otherSite");
        yield chunk;
      }
    } finally {
      this.#readers -= 1;
      uses.touch(digest);
    }
  }

  #findAuthorizedPeer(address: string, { digest, proofs }: BlobQuestion): Peer | undefined {
    const { peers, shares } = this.#board.view();
    const peer = peers.find((each) => each.address === address);
    const keys = this.#board.catalogue.get(digest)?.keys;
    if (!shares || peer === undefined || keys === undefined) return undefined;
    return keys.length === 0 || keys.some((key) => proofs.includes(computeAccessProof(key, peer.name, digest)))
      ? peer
      : undefined;
  }
}
