/** Fetches a loaded build to a storing board: all its blobs, for every architecture. */
import { isReleaseImage } from "../../contract/release-image.ts";
import type { BoardBlobs } from "../board-blobs.ts";
import { readLayerContents } from "../manifests.ts";
import type { Blob } from "../ports.ts";
import { listBuildBlobs } from "../store/build-blobs.ts";
import { BuildTransfer, type LayerToFetch } from "./build-transfer.ts";
import { requireSpace } from "./require-space.ts";

/** `image` is absent during an upload, whose layers the sender has compared already. */
export type BuildToStore = Blob & { readonly image?: string };

/**
 * Returns the digests of the build's known blobs. It `isWhole` if the board has all original blobs, and `isUsable` also
 * with stand-ins, where those are enough. Writes nothing.
 */
export async function checkStoredBuild({ store, catalogue }: BoardBlobs, root: BuildToStore) {
  const { documents, layers } = await listBuildBlobs(root, ({ digest }) => store.readDocument(digest));
  const originals = [...documents, ...layers].map(({ digest }) => digest);
  const standIns = takesStandIns(root) ? layers.flatMap(({ digest }) => catalogue.findStandIn(digest) ?? []) : [];
  const digests = [...originals, ...standIns.map(({ digest }) => digest)];
  const blobs = await Promise.all(digests.map((digest) => store.statBlob(digest)));
  const present = new Set(blobs.filter(({ isWhole }) => isWhole).map(({ digest }) => digest));
  const replaced = standIns.filter(({ digest }) => present.has(digest)).map(({ layer }) => layer);
  return {
    digests,
    isWhole: originals.every((digest) => present.has(digest)),
    isUsable: originals.every((digest) => present.has(digest) || replaced.includes(digest)),
  };
}

/** A board stores a release for itself. Other images it stores for the fleet, and only the original layers count as a copy. */
const takesStandIns = ({ image }: BuildToStore) => image !== undefined && isReleaseImage(image);

/** Fetches the missing blobs from the boards in `holders`. */
export async function fetchWholeBuild(
  board: BoardBlobs,
  root: BuildToStore,
  holders: () => readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const { digest, image } = root;
  const origin = { type: "holders", names: holders } as const;
  const options = { digest, image, origin, isCopy: true, takesStandIns: takesStandIns(root) };
  using transfer = new BuildTransfer(board, options, signal);
  const { documents, images } = await listBuildBlobs(root, (blob) => transfer.readDocument(blob));
  for (const document of documents) await transfer.readDocument(document);
  const layers: LayerToFetch[] = [];
  for (const each of images) {
    const { architecture, diffIDs } = readLayerContents(await transfer.readDocument(each.config));
    for (const [at, layer] of each.layers.entries())
      layers.push({ ...layer, architecture: layer.architecture ?? architecture, diffID: diffIDs[at] });
  }
  await requireSpace(board, { spoolBytes: await transfer.missingBytes(layers), layers: [], makeSpace: async () => {} });
  await Promise.all(await transfer.fetchLayers(layers));
}
