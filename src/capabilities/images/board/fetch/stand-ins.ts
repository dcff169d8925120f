/**
 * A stand-in is a layer that a board has rebuilt from a difference, and whose compression differs from the original's. It
 * is a blob under its own digest. The engine and the site's other boards take it in the original's place.
 */
import { FetchError } from "#agent/ports/images.ts";
import { messageOf } from "#lib/errors.ts";
import type { BoardBlobs } from "../board-blobs.ts";
import { hashChunks } from "../bytes.ts";
import type { Blob, BlobQuestion, Peer } from "../ports.ts";
import { computeAccessProof } from "../store/access.ts";
import { unpackBlob } from "../store/unpack-blob.ts";
import type { Origin, TransferStats } from "./blob-transfer.ts";
import type { WantedLayer } from "./find-base.ts";

export interface LayerTransfer {
  readonly board: BoardBlobs;
  readonly layer: WantedLayer;
  readonly origin: Origin;
  readonly takesStandIns: boolean;
  readonly stats: TransferStats;
  /** Blobs that stay until the build's transfer ends. */
  readonly protectedBlobs: Set<string>;
  readonly signal: AbortSignal;
}

/** Quick gzip is less than this many times as large as any original. */
const standInGrowthMax = 2;

/** Takes a neighbour's stand-in, and checks it. Returns false if that fails. Throws only the signal's reason. */
export async function takeStandIn(transfer: LayerTransfer, peer: Peer, blob: Blob): Promise<boolean> {
  const { board, layer, signal } = transfer;
  if (blob.size > layer.size * standInGrowthMax || blob.digest === layer.digest) return false;
  const question = questionFor(transfer, blob.digest);
  transfer.protectedBlobs.add(blob.digest);
  try {
    await downloadFromPeer(transfer, peer, question, blob);
    if ((await hashChunks(unpackBlob(board, blob.digest))) !== layer.diffID) throw new Error("it has another content");
    await keepStandIn(transfer, blob);
    return true;
  } catch (thrown) {
    signal.throwIfAborted();
    board.log.warn("cannot take a rebuilt layer from a neighbour", { board: peer.name, why: messageOf(thrown) });
    if (board.catalogue.get(blob.digest) === undefined) await board.store.remove(blob.digest).catch(() => {});
    void board.neighbours.reportWrongBytes(peer, question);
    return false;
  }
}

/** Records a checked stand-in. It is as private as its layer, and stays as long. */
export async function keepStandIn({ board, layer, protectedBlobs }: LayerTransfer, { digest, size }: Blob) {
  protectedBlobs.add(digest);
  board.catalogue.addStandIn({ digest, size, layer: layer.digest, diffID: layer.diffID });
  await board.catalogue.save();
}

export function questionFor({ board, origin }: LayerTransfer, digest: string): BlobQuestion {
  const keys = origin.type === "registry" ? origin.keys : [];
  return { digest, proofs: keys.map((key) => computeAccessProof(key, board.node, digest)) };
}

/** Downloads a blob that only this peer has. Throws `FetchError` if it ends early; a later call resumes. */
export function downloadFromPeer(
  { board, stats, signal }: LayerTransfer,
  peer: Peer,
  question: BlobQuestion,
  blob: Blob,
  onBytes: (bytes: number) => void = () => {},
): Promise<void> {
  const counterpart = peer.isOnSite ? "site" : "otherSite";
  return board.store.ensureDownloaded(
    blob,
    async (spool) => {
      for (let isResumed = spool.bytes > 0; ; isResumed = false) {
        const chunks = board.neighbours.read(peer, question, spool.bytes, signal);
        if (spool.bytes < blob.size)
          await spool.append(peer.isOnSite ? chunks : board.downloadPace.throttle(chunks, signal), (bytes) => {
            board.onMoved(bytes, counterpart);
            stats.recordBytes(bytes, peer.name, counterpart);
            onBytes(bytes);
          });
        if (spool.bytes < blob.size) throw new FetchError("unreachable", `${peer.name}: the connection was lost`);
        if (await spool.verifyAndFlush()) return;
        await spool.truncateTo(0);
        // A power cut may have damaged the earlier bytes.
        if (!isResumed) throw new Error(`${peer.name} sent wrong bytes`);
      }
    },
    signal,
  );
}
