/** Serves blobs to the other boards of the fleet, read-only. */
import { repositoryOf } from "#api/rules/images/image-name.ts";
import { delay } from "#lib/clock.ts";
import { Lazy } from "#lib/lazy.ts";
import {
  type DifferenceAnswer,
  differenceRequestSchema,
  holdAnswerMs,
  requestLineBytesMax,
} from "../../contract/difference-requests.ts";
import type { BoardBlobs } from "../board-blobs.ts";
import { ByteReader } from "../bytes.ts";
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
  readonly #differences = new Lazy(
    async () => new (await import("./serve-differences.ts")).DifferenceServer(this.#board),
  );

  constructor(board: BoardBlobs) {
    this.#board = board;
    this.#pace = new RateLimiter(board.clock, () => board.view().settings.sharingRate);
  }

  async offer(address: string, question: BlobQuestion, isReserving: boolean): Promise<Offer | undefined> {
    const { catalogue } = this.#board;
    const offer = await this.#offerOriginal(address, question, isReserving);
    const standIn = catalogue.findStandIn(question.digest);
    // Checked last, because a rebuild may end meanwhile.
    if (standIn === undefined || (await this.#findStoredLayer(address, question))?.digest !== standIn.digest)
      return offer;
    const idle = { bytes: 0, state: "idle", isBusy: this.#readers >= readersEnough } as const;
    return { ...(offer ?? idle), standIn: { digest: standIn.digest, size: standIn.size } };
  }

  async #offerOriginal(address: string, question: BlobQuestion, isReserving: boolean): Promise<Offer | undefined> {
    const { store, site } = this.#board;
    const { digest } = question;
    const peer = this.#findAuthorizedPeer(address, question);
    if (peer === undefined) return undefined;
    // Read the state before the blob: if its download ends in between, the blob is complete or is not offered.
    const reservation = site.recordPeerQuestion(peer, digest, isReserving);
    const isArriving = store.isDownloading(digest);
    const { bytes, isWhole } = await store.statBlob(digest);
    return isWhole || isArriving ? { bytes, ...reservation, isBusy: this.#readers >= readersEnough } : undefined;
  }

  async read(address: string, question: BlobQuestion, from: number, signal: AbortSignal): Promise<Chunks | undefined> {
    const { store } = this.#board;
    const { digest, product } = question;
    if (this.#readers >= readersMax) return undefined;
    if (product !== undefined) {
      const found = await this.#findStoredLayer(address, question);
      const chunks = found && (await this.#differences.started)?.read(found.digest, product, from);
      return found && chunks && this.#stream(found.peer, found.digest, chunks, signal);
    }
    const peer = this.#findAuthorizedPeer(address, question);
    if (peer === undefined) return undefined;
    const isThere = store.isDownloading(digest) || (await store.statBlob(digest)).isWhole;
    return isThere ? this.#stream(peer, digest, store.read(digest, from, signal), signal) : undefined;
  }

  /** A list or a difference shows what a layer contains, so only a board that may have the layer gets any answer on it. */
  async prepareDifference(
    address: string,
    question: BlobQuestion,
    body: Chunks,
  ): Promise<DifferenceAnswer | undefined> {
    const { store, clock, view } = this.#board;
    if (this.#findPeer(address) === undefined) return undefined;
    const reader = new ByteReader(body);
    const request = differenceRequestSchema.parse(JSON.parse(await reader.readLine(requestLineBytesMax)));
    const { size, source, bytes = 0 } = request;
    let found = await this.#findStoredLayer(address, question);
    if (found === undefined && store.isDownloading(question.digest) && this.#findAuthorizedPeer(address, question)) {
      await delay(clock, holdAnswerMs / 2);
      return { state: "working" };
    }
    if (found === undefined && source !== undefined && view().repositories.includes(repositoryOf(source.reference))) {
      const answer = await (await this.#differences.get()).fetch({ digest: question.digest, size }, source);
      found = await this.#findStoredLayer(address, question);
      if (found === undefined) return answer;
    }
    return found && (await this.#differences.get()).answer(found.digest, request, reader.take(bytes));
  }

  stop(): Promise<void> {
    return this.#differences.stop();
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

  async *#stream(peer: Peer, digest: string, chunks: Chunks, signal: AbortSignal): Chunks {
    const { uses, onMoved } = this.#board;
    this.#readers += 1;
    try {
      for await (const chunk of this.#pace.throttle(chunks, signal)) {
        onMoved(chunk.length, peer.isOnSite ? "site" : "otherSite");
        yield chunk;
      }
    } finally {
      this.#readers -= 1;
      uses.touch(digest);
    }
  }

  /** The layer's whole blob or its stand-in, if the asking board may have that. */
  async #findStoredLayer(address: string, question: BlobQuestion) {
    const { store, catalogue } = this.#board;
    for (const digest of [question.digest, catalogue.findStandIn(question.digest)?.digest]) {
      if (digest === undefined) continue;
      const peer = this.#findAuthorizedPeer(address, question, digest);
      if (peer !== undefined && (await store.statBlob(digest)).isWhole) return { peer, digest };
    }
    return undefined;
  }

  #findPeer(address: string): Peer | undefined {
    const { peers, shares, sharesWithOtherSites } = this.#board.view();
    return peers.find((each) => each.address === address && shares && (each.isOnSite || sharesWithOtherSites));
  }

  /** `stored` is the blob whose keys count. */
  #findAuthorizedPeer(address: string, { digest, proofs }: BlobQuestion, stored = digest): Peer | undefined {
    const peer = this.#findPeer(address);
    const keys = this.#board.catalogue.get(stored)?.keys;
    if (peer === undefined || keys === undefined) return undefined;
    return keys.length === 0 || keys.some((key) => proofs.includes(computeAccessProof(key, peer.name, digest)))
      ? peer
      : undefined;
  }
}
