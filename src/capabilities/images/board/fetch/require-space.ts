/** Checks the free disk space before a download begins. */

import { FetchError } from "#agent/ports/images.ts";
import { byteText } from "#lib/byte-text.ts";
import type { BoardBlobs } from "../board-blobs.ts";
import type { Blob, ImageRequest } from "../ports.ts";

/** Typical ratio of unpacked to compressed layer size. Manifests do not give the unpacked size. */
const usualGrowth = 3;
/** Space kept free for the fleet's state and the pods' logs. */
const reserveBytes = 32 * 2 ** 20;

export interface SpaceRequest extends Pick<ImageRequest, "makeSpace"> {
  /** Bytes still to download. */
  readonly spoolBytes: number;
  /** The layers that the engine will unpack. */
  readonly layers: readonly Blob[];
}

/** Frees space for the image's typical size. Throws `FetchError` only if even its minimum size does not fit. */
export async function requireSpace(board: BoardBlobs, request: SpaceRequest): Promise<void> {
  const [usual] = await listShortages(board, request, usualGrowth);
  if (usual === undefined) return;
  await request.makeSpace(usual.bytes);
  const [least] = await listShortages(board, request, 1);
  if (least !== undefined) await board.emptyTrash?.(least.bytes + reserveBytes);
  const [certain] = await listShortages(board, request, 1);
  if (certain !== undefined) throw noSpaceError(certain.bytes);
}

/**
 * Like `requireSpace`, for sizes that a registry has only announced, so it leaves the trash alone. Returns true if the
 * image needs the trash's space: then the board's checks make way as the layers arrive, and `requireSpace` must follow.
 */
export async function requireAnnouncedSpace(board: BoardBlobs, request: SpaceRequest): Promise<boolean> {
  const [usual] = await listShortages(board, request, usualGrowth);
  if (usual === undefined) return false;
  await request.makeSpace(usual.bytes, { keepsTrash: true });
  const countTrashBytes = async (device: number | undefined) => (await board.countTrashBytes?.(device)) ?? 0;
  for (const { device, freeBytes, bytes } of await listShortages(board, request, 1))
    if (freeBytes + (await countTrashBytes(device)) < bytes + reserveBytes) throw noSpaceError(bytes);
  for (const { device } of await listShortages(board, request, usualGrowth))
    if ((await countTrashBytes(device)) > 0) return true;
  return false;
}

/** The disks that lack space for the image, if its layers grow by this factor. */
async function listShortages({ store, engine }: BoardBlobs, { spoolBytes, layers }: SpaceRequest, growth: number) {
  const sizes = layers.map(({ size }) => size);
  const packedBytes = sizes.reduce((sum, size) => sum + size, 0);
  // Add the size of the largest layer, because the engine copies a layer before it unpacks it.
  const engineBytes = packedBytes * growth + Math.max(0, ...sizes);
  const own = await store.readFreeSpace();
  const engines = engineBytes === 0 ? own : await engine.space();
  const isOneDisk = own.device === engines.device;
  return [
    { device: own.device, freeBytes: own.freeBytes, bytes: spoolBytes + (isOneDisk ? engineBytes : 0) },
    { device: engines.device, freeBytes: engines.freeBytes, bytes: engineBytes },
  ].filter(({ freeBytes, bytes }) => bytes > 0 && freeBytes < bytes + reserveBytes);
}

function noSpaceError(bytes: number): FetchError {
  return new FetchError(
    "final",
    `the board's disk has no space for it: it needs at least ${byteText(bytes + reserveBytes)}; delete files or volumes on the board, or use a larger disk`,
  );
}
