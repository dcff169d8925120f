/** Checks the free disk space before a download begins. */

import { FetchError } from "../../../../agent/ports/images.ts";
import { byteText } from "../../../../lib/byte-text.ts";
import type { BoardBlobs } from "../board-blobs.ts";
import type { Blob } from "../ports.ts";

/** Typical ratio of unpacked to compressed layer size. Manifests do not give the unpacked size. */
const usualGrowth = 3;
/** Space kept free for the fleet's state and the pods' logs. */
const reserveBytes = 32 * 2 ** 20;

export interface SpaceRequest {
  /** Bytes still to download. */
  readonly spoolBytes: number;
  /** The layers that the engine will unpack. */
  readonly layers: readonly Blob[];
  readonly makeSpace: (bytes: number) => Promise<void>;
}

/** Frees space for the image's typical size. Throws `FetchError` only if even its minimum size does not fit. */
export async function requireSpace({ store, engine, emptyTrash }: BoardBlobs, request: SpaceRequest): Promise<void> {
  const { spoolBytes, layers, makeSpace } = request;
  const sizes = layers.map(({ size }) => size);
  const packedBytes = sizes.reduce((sum, size) => sum + size, 0);
  const findShortage = async (growth: number) => {
    // Add the size of the largest layer, because the engine copies a layer before it unpacks it.
    const engineBytes = packedBytes * growth + Math.max(0, ...sizes);
    const own = await store.readFreeSpace();
    const engines = engineBytes === 0 ? own : await engine.space();
    const isOneDisk = own.device === engines.device;
    return [
      { freeBytes: own.freeBytes, bytes: spoolBytes + (isOneDisk ? engineBytes : 0) },
      { freeBytes: engines.freeBytes, bytes: engineBytes },
    ].find(({ freeBytes, bytes }) => bytes > 0 && freeBytes < bytes + reserveBytes);
  };
  const usual = await findShortage(usualGrowth);
  if (usual === undefined) return;
  await makeSpace(usual.bytes);
  const least = await findShortage(1);
  if (least !== undefined) await emptyTrash?.(least.bytes + reserveBytes);
  const certain = await findShortage(1);
  if (certain === undefined) return;
  throw new FetchError(
    "final",
    `the board's disk has no space for it: it needs at least ${byteText(certain.bytes + reserveBytes)}; delete files or volumes on the board, or use a larger disk`,
  );
}
