/** Finds the files on this board from which a new layer may be rebuilt: those of an earlier build of the same repository. */
import { isUnfinished, repositoryOf, unfinishedRepository } from "#api/rules/images/image-name.ts";
import { countBytes } from "#lib/counted.ts";
import { runnableArchitectures } from "../../contract/architectures.ts";
import { isReleaseImage } from "../../contract/release-image.ts";
import type { BoardBlobs } from "../board-blobs.ts";
import type { BaseSource } from "../delta/collect-base.ts";
import type { Chunks } from "../ports.ts";
import { type BuildLayer, listBuildBlobs } from "../store/build-blobs.ts";
import { unpackBlob } from "../store/unpack-blob.ts";

export interface WantedLayer extends BuildLayer {
  readonly diffID: string;
  /** The image, the build and all the build's layers. */
  readonly image: string;
  readonly build: string;
  readonly siblings: readonly BuildLayer[];
}

/** The engine reads a whole image for each layer. That is not worth it for a layer below this share of the image. */
const layerShareMin = 1 / 500;

export async function findBase(
  board: BoardBlobs,
  layer: WantedLayer,
  signal: AbortSignal,
): Promise<BaseSource | undefined> {
  if (isReleaseImage(layer.image))
    return layer.architecture === board.architecture ? { path: board.programPath } : undefined;
  const stored = await findStoredLayers(board, layer);
  if (stored.length > 0) return { archives: stored.map((digest) => () => unpackBlob(board, digest)) };
  if (!runnableArchitectures(board.architecture).includes(layer.architecture ?? board.architecture)) return undefined;
  const isRelated = (name: string) => !isUnfinished(name) && repositoryOf(name) === repositoryOf(layer.image);
  const former = (await board.engine.listNewestFirst()).find(({ names }) => names.some(isRelated));
  const name = former?.names.find(isRelated);
  if (former === undefined || name === undefined || layer.size < former.sizeBytes * layerShareMin) return undefined;
  return { archives: [() => readFromEngine(board, name, signal)] };
}

/** The layers of the latest stored build that the new build has replaced. */
async function findStoredLayers({ catalogue, store }: BoardBlobs, layer: WantedLayer): Promise<readonly string[]> {
  const root = catalogue.listStoredBuilds(repositoryOf(layer.image)).findLast((digest) => digest !== layer.build);
  if (root === undefined) return [];
  const { layers } = await listBuildBlobs({ digest: root, size: 0 }, ({ digest }) => store.readDocument(digest));
  const replaced = layers
    .filter(({ architecture }) => architecture === layer.architecture)
    .filter(({ digest }) => !layer.siblings.some((sibling) => sibling.digest === digest));
  const blobs = await Promise.all(replaced.map(({ digest }) => store.statBlob(digest)));
  return blobs.every(({ isWhole }) => isWhole) ? blobs.map(({ digest }) => digest) : [];
}

/** The temporary name keeps the image meanwhile. After a power cut, it is removed like any unfinished image. */
async function* readFromEngine({ engine, onMoved }: BoardBlobs, image: string, signal: AbortSignal): Chunks {
  const name = `${unfinishedRepository}:base`;
  await engine.untag(name);
  await engine.tag(image, name);
  try {
    yield* countBytes(engine.readFiles(name, signal), (_, chunk) => onMoved(chunk.length, "disk"));
  } finally {
    await engine.untag(name);
  }
}
