/**
 * Gets a layer as a difference from a board of another site, and rebuilds it. Nothing of the result is stored or served
 * before it has the `diffID` of the image's configuration.
 */
import { mkdir, mkdtemp, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { doublingMs } from "#lib/backoff.ts";
import { delay } from "#lib/clock.ts";
import { countBytes } from "#lib/counted.ts";
import { messageOf } from "#lib/errors.ts";
import type { DifferenceAnswer, DifferenceRequest } from "../../contract/difference-requests.ts";
import { gzipChunks } from "../archive/compression.ts";
import type { BoardBlobs } from "../board-blobs.ts";
import { describeBlob, hashChunks, readRange, writeAndHashFile } from "../bytes.ts";
import { type BaseSource, type CollectedBase, collectBase } from "../delta/collect-base.ts";
import { decodeFileList, fileListBytesMax } from "../delta/file-list.ts";
import { type Blob, isFetchFailure, type Peer } from "../ports.ts";
import { hasSpareSpace } from "../store/unpack-blob.ts";
import { findBase } from "./find-base.ts";
import { downloadFromPeer, keepStandIn, type LayerTransfer, questionFor } from "./stand-ins.ts";

interface Sender {
  readonly peer: Peer;
  readonly source?: DifferenceRequest["source"];
}

/** Senders that are out of reach are asked again for this long, so that a short cut does not cost the whole layer. */
const unreachableMsMax = 60_000;
const retries = { delayMsMin: 3_000, delayMsMax: 30_000 };
/** How long a sender may answer without giving a byte. It may have to fetch the layer, and to serve other sites first. */
const workingMsMax = 25 * 60_000;
/** How often one sender gets the description of the base, which costs the uplink up to some MB. */
const descriptionsMax = 3;
/** No real layer grows more by unpacking. This bounds the work on a wrong difference. */
const growthMax = 100;

/**
 * Returns whether the board now has the layer, or a stand-in for it. Throws the signal's reason, and `FetchError` if the
 * whole layer is out of reach too.
 */
export async function rebuildLayer(transfer: LayerTransfer): Promise<boolean> {
  const { board, layer, signal } = transfer;
  if (listSenders(transfer).length === 0) return false;
  try {
    // A layer without a base must not wait for its turn. The base may be gone by then, so it is looked up again.
    if ((await findBase(board, layer, signal)) === undefined) return false;
    return await board.rebuilds.run("", async () => {
      const source = await findBase(board, layer, signal);
      if (source === undefined) return false;
      await using rebuild = new LayerRebuild(transfer, source, await makeScratch(board));
      return await rebuild.run();
    });
  } catch (thrown) {
    signal.throwIfAborted();
    // Otherwise the whole layer would begin to travel at the moment when the uplink returns.
    if (isFetchFailure(thrown, "unreachable") && !(await mayComeWhole(transfer))) throw thrown;
    const { image, digest } = layer;
    board.log.warn("cannot get a layer as a difference, fetching it whole", { image, digest, why: messageOf(thrown) });
    return false;
  }
}

/** A registry may answer while no sender does. A loaded layer comes only from its senders. */
async function mayComeWhole(transfer: LayerTransfer): Promise<boolean> {
  const { board, layer, origin, signal } = transfer;
  if (origin.type === "registry") return true;
  for (const { peer } of listSenders(transfer)) {
    const offer = board.neighbours.ask(peer, questionFor(transfer, layer.digest), false, signal);
    if ((await offer.catch(() => undefined)) !== undefined) return true;
  }
  return false;
}

function listSenders({ board, origin }: LayerTransfer): readonly Sender[] {
  const { peers, fetchers } = board.view();
  const findPeer = (name: string) => peers.filter((peer) => peer.name === name && !peer.isOnSite);
  if (origin.type === "holders") return origin.names().flatMap((name) => findPeer(name).map((peer) => ({ peer })));
  const { source } = origin;
  return fetchers.flatMap(({ name, isVoter }) =>
    findPeer(name).map((peer) => ({ peer, source: isVoter ? source : { ...source, credentials: [] } })),
  );
}

async function makeScratch({ directory }: BoardBlobs): Promise<string> {
  await mkdir(join(directory, "scratch"), { recursive: true, mode: 0o700 });
  return mkdtemp(join(directory, "scratch/rebuild-"));
}

/** A sender cannot or will not help. */
class SenderRefusal extends Error {}

class LayerRebuild implements AsyncDisposable {
  readonly #transfer: LayerTransfer;
  readonly #source: BaseSource;
  readonly #scratch: string;
  /** The list and the difference. They stay on disk if the transfer is interrupted, so that it can resume. */
  readonly #downloads: Set<string> & Disposable;
  #collected: { readonly list: string; readonly base: CollectedBase | undefined } | undefined;
  /** How often each sender was sent the description of the base. */
  readonly #descriptions = new Map<string, number>();
  #movedAtMs: number;
  /** The time of the first failure since a sender's last answer or byte. */
  #silentSinceMs: number | undefined;

  constructor(transfer: LayerTransfer, source: BaseSource, scratch: string) {
    this.#transfer = transfer;
    this.#source = source;
    this.#scratch = scratch;
    this.#movedAtMs = transfer.board.clock.monotonicMs();
    this.#downloads = transfer.board.uses.protectBlobs();
  }

  async run(): Promise<boolean> {
    const { board, stats, signal } = this.#transfer;
    const { clock } = board;
    const refused = new Set<string>();
    const listWilling = () => listSenders(this.#transfer).filter(({ peer }) => !refused.has(peer.name));
    let refusal = new SenderRefusal("no board of another site has the layer");
    let interruption: unknown;
    for (let round = 0; ; round += 1) {
      for (const sender of listWilling()) {
        try {
          const isRebuilt = await this.#rebuildFrom(sender);
          for (const digest of this.#downloads) await board.store.remove(digest);
          return isRebuilt;
        } catch (thrown) {
          if (thrown instanceof SenderRefusal) {
            refused.add(sender.peer.name);
            refusal = thrown;
          } else if (isFetchFailure(thrown, "unreachable")) {
            stats.reportInterruption(thrown.message);
            interruption = thrown;
            this.#silentSinceMs ??= clock.monotonicMs();
          } else throw thrown;
        }
      }
      if (listWilling().length === 0) throw refusal;
      if (this.#hasWaitedEnough()) throw interruption;
      await delay(clock, doublingMs(retries, round), signal);
    }
  }

  #hasWaitedEnough(): boolean {
    const nowMs = this.#transfer.board.clock.monotonicMs();
    return nowMs - (this.#silentSinceMs ?? nowMs) > unreachableMsMax || nowMs - this.#movedAtMs > workingMsMax;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#downloads[Symbol.dispose]();
    await rm(this.#scratch, { recursive: true, force: true });
  }

  /** Returns false if the whole layer is the better way. */
  async #rebuildFrom(sender: Sender): Promise<boolean> {
    const { board, layer, stats } = this.#transfer;
    const list = await this.#request(sender);
    if (list === undefined || list.product.size > Math.min(fileListBytesMax, layer.size / 4)) return false;
    const plainBytes = Math.min(list.plainBytes, layer.size * growthMax);
    if (this.#collected?.list !== list.product.digest) {
      if (!(await hasSpareSpace(board, 2 * (plainBytes + layer.size))))
        throw new Error("the disk has too little space");
      const files = decodeFileList(await readFile(await this.#download(sender, list.product)));
      const onRead = (bytes: number) => board.onMoved(bytes, "disk");
      const place = { path: join(this.#scratch, "base"), bytesMax: 2 * plainBytes, onRead };
      this.#collected = { list: list.product.digest, base: await collectBase(files, this.#source, place) };
    }
    const { base } = this.#collected;
    const difference = base && (await this.#request(sender, base.description));
    if (base === undefined || difference === undefined || difference.product.size >= layer.size) return false;
    const file = { path: await this.#download(sender, difference.product), start: 0, size: difference.product.size };
    const apply = () =>
      countBytes(base.layer.apply(readRange(file), plainBytes), (_, chunk) => {
        this.#transfer.signal.throwIfAborted();
        board.onMoved(chunk.length, "disk");
      });
    // The first pass writes nothing. So a wrong difference costs the disk only its own size, which is below the layer's.
    if ((await hashChunks(apply())) !== layer.diffID) throw new Error("the rebuilt layer has a wrong digest");
    // A loaded layer usually gets its original bytes back. A registry's never does, so it gets the quickest level.
    const level = this.#transfer.origin.type === "registry" ? 1 : undefined;
    const path = join(this.#scratch, "layer");
    const blob = await writeAndHashFile(path, gzipChunks(apply(), level));
    if (blob.digest !== layer.digest && !this.#transfer.takesStandIns)
      throw new Error("the rebuilt layer compresses differently, and a storing board needs the original");
    board.catalogue.markFetchedOverUplink(layer.digest);
    if (blob.digest !== layer.digest) await keepStandIn(this.#transfer, blob);
    await board.store.adopt(path, blob.digest);
    stats.recordDifference(list.product.size + difference.product.size, layer.size);
    return true;
  }

  /** Asks for the list, or with a description for the difference. Returns undefined if the whole layer is smaller. */
  async #request({ peer, source }: Sender, description?: Buffer) {
    const { board, layer, signal } = this.#transfer;
    const base = description && describeBlob(description).digest;
    const question = questionFor(this.#transfer, layer.digest);
    const request = { size: layer.size, diffID: layer.diffID, source, base };
    const startMs = board.clock.monotonicMs();
    let answer: DifferenceAnswer | undefined;
    do {
      const body = answer?.state === "undescribed" ? description : undefined;
      if (answer?.state === "undescribed") this.#countDescription(peer, body?.length ?? 0);
      answer = await board.neighbours.askForDifference(peer, question, request, body, signal);
      this.#silentSinceMs = undefined;
      if (answer?.state === "ready") return answer;
      if (answer?.state === "whole") return undefined;
      if (answer === undefined) throw new SenderRefusal(`${peer.name} makes no difference for this layer`);
      if (answer.state === "failed") throw new SenderRefusal(`${peer.name}: ${answer.why}`);
      if (answer.state === "working") await delay(board.clock, 500, signal);
    } while (board.clock.monotonicMs() - startMs < workingMsMax);
    throw new SenderRefusal(`${peer.name} takes too long`);
  }

  /** Throws if the sender has had its share of descriptions. */
  #countDescription(peer: Peer, bytes: number): void {
    const count = this.#descriptions.get(peer.name) ?? 0;
    if (count === descriptionsMax) throw new SenderRefusal(`${peer.name} loses the description of the base`);
    this.#descriptions.set(peer.name, count + 1);
    this.#transfer.board.onMoved(bytes, "otherSite");
    this.#transfer.stats.recordBytes(bytes, peer.name, "otherSite");
  }

  async #download({ peer }: Sender, product: Blob): Promise<string> {
    const { board, layer } = this.#transfer;
    if (board.catalogue.get(product.digest) !== undefined)
      throw new SenderRefusal(`${peer.name} names another blob as its answer`);
    this.#downloads.add(product.digest);
    const question = { ...questionFor(this.#transfer, layer.digest), product: product.digest };
    await downloadFromPeer(this.#transfer, peer, question, product, () => {
      this.#movedAtMs = board.clock.monotonicMs();
      this.#silentSinceMs = undefined;
    });
    return board.store.pathOf(product.digest);
  }
}
