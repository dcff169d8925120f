/** Lists the blobs of a build, for all its architectures. */
import { parseManifest } from "../manifests.ts";
import type { Blob } from "../ports.ts";

export interface BuildLayer extends Blob {
  readonly architecture?: string | undefined;
}

interface BuildBlobs {
  readonly documents: readonly Blob[];
  readonly layers: readonly BuildLayer[];
  /** Each configuration, with the layers that it describes. */
  readonly images: readonly { readonly config: Blob; readonly layers: readonly BuildLayer[] }[];
}

/** The list is incomplete if `read` lacks a manifest. */
export async function listBuildBlobs(
  root: Blob,
  read: (blob: Blob) => Promise<Buffer | undefined>,
  architecture?: string,
): Promise<BuildBlobs> {
  const bytes = await read(root);
  const document = bytes && parseManifest(bytes);
  if (document === undefined) return { documents: [root], layers: [], images: [] };
  if (!("manifests" in document)) {
    const { config } = document;
    const layers = document.layers.map((layer) => ({ ...layer, architecture }));
    return { documents: [root, config], layers, images: [{ config, layers }] };
  }
  const parts: BuildBlobs[] = [];
  for (const manifest of document.manifests)
    parts.push(await listBuildBlobs(manifest, read, manifest.platform?.architecture));
  return {
    documents: [root, ...parts.flatMap(({ documents }) => documents)],
    layers: parts.flatMap(({ layers }) => layers),
    images: parts.flatMap(({ images }) => images),
  };
}
