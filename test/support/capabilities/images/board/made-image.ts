/** Images of several layers for tests and benchmarks, as registries serve them and as archives. Equal inputs give equal bytes. */
import { createCipheriv, hash } from "node:crypto";
import { gzipSync } from "node:zlib";
import { describeBlob, digestHex } from "#capabilities/images/board/bytes.ts";
import { mediaTypes, serializeIndex } from "#capabilities/images/board/manifests.ts";
import type { Blob } from "#capabilities/images/board/ports.ts";
import { busyboxFiles, type ImageFile, ownArchitecture, tar } from "#scripts/write-image.ts";

export interface MadeImage {
  /** The manifest, or the index. */
  readonly root: Blob & { readonly mediaType: string };
  /** By digest. Each blob comes after the blobs that it refers to. */
  readonly blobs: ReadonlyMap<string, { readonly bytes: Buffer; readonly mediaType: string }>;
  /** The first architecture's layers, compressed and uncompressed. */
  readonly layers: readonly Blob[];
  readonly plainLayers: readonly Buffer[];
  readonly config: Buffer;
}

/** Incompressible bytes. */
export function noise(seed: string, bytes: number): Buffer {
  const key = hash("sha256", seed, "buffer");
  return createCipheriv("aes-256-ctr", key, key.subarray(0, 16)).update(Buffer.alloc(bytes));
}

export const file = (name: string, content: string | Buffer): ImageFile => ({ name, content, mode: 0o644 });

/** A shell, for the lowest layer of an image that is to run. */
export const shellLayer = () => busyboxFiles(["sh", "sleep", "cat", "sha256sum", "wget"]);

type ImageFormat = Readonly<Record<"index" | "manifest" | "config" | "gzipLayer", string>>;

/** The media types that `docker push` writes with the classic image store. */
export const dockerFormat: ImageFormat = {
  index: mediaTypes.dockerIndex,
  manifest: mediaTypes.dockerManifest,
  config: "application/vnd.docker.container.image.v1+json",
  gzipLayer: "application/vnd.docker.image.rootfs.diff.tar.gzip",
};

type ImageOptions = Parameters<typeof makeImageOfLayers> extends [unknown, ...infer Rest] ? Rest : never;

export async function makeImage(
  files: readonly (readonly ImageFile[])[],
  ...options: ImageOptions
): Promise<MadeImage> {
  return makeImageOfLayers(await Promise.all(files.map(tar)), ...options);
}

/** Makes an image whose containers sleep; with an index for several architectures. `gzipLevel` 0 is fastest. */
export function makeImageOfLayers(
  plainLayers: readonly Buffer[],
  architectures: readonly string[] = [ownArchitecture],
  gzipLevel = 1,
  format: ImageFormat = mediaTypes,
  created?: string,
): MadeImage {
  const blobs = new Map<string, { bytes: Buffer; mediaType: string }>();
  const add = (content: string | Buffer, mediaType: string) => {
    const bytes = Buffer.from(content);
    const blob = { ...describeBlob(bytes), mediaType };
    blobs.set(blob.digest, { bytes, mediaType });
    return blob;
  };
  const addDocument = (mediaType: string, content: object) =>
    add(JSON.stringify({ schemaVersion: 2, mediaType, ...content }), mediaType);
  const layers = plainLayers.map((layer) => add(gzipSync(layer, { level: gzipLevel }), format.gzipLayer));
  const rootfs = { type: "layers", diff_ids: plainLayers.map((layer) => describeBlob(layer).digest) };
  const settings = { Env: ["PATH=/bin"], Cmd: ["sh", "-c", "trap exit TERM; sleep 86400 & wait"] };
  const configOf = (architecture = "") =>
    Buffer.from(JSON.stringify({ architecture, os: "linux", config: settings, rootfs, created }));
  const manifests = architectures.map((architecture) => ({
    ...addDocument(format.manifest, { config: add(configOf(architecture), format.config), layers }),
    platform: { os: "linux", architecture },
  }));
  const [only, ...more] = manifests;
  const { digest, size, mediaType } =
    only !== undefined && more.length === 0 ? only : addDocument(format.index, { manifests });
  return { root: { digest, size, mediaType }, blobs, layers, plainLayers, config: configOf(architectures[0]) };
}

/** Builds an archive in the format of Podman, and of `docker save` before Docker 25. */
export function dockerArchive({ plainLayers, config }: MadeImage, ...names: readonly string[]): Promise<Buffer> {
  const paths = plainLayers.map((_, at) => `layer-${at}/layer.tar`);
  return tar([
    ...plainLayers.map((layer, at) => file(paths[at] ?? "", layer)),
    file("config.json", config),
    file("manifest.json", JSON.stringify([{ Config: "config.json", RepoTags: names, Layers: paths }])),
  ]);
}

export function ociArchive(
  { root, blobs }: MadeImage,
  annotations: Readonly<Record<string, string>> = {},
): Promise<Buffer> {
  return tar([
    file("oci-layout", '{"imageLayoutVersion":"1.0.0"}'),
    ...Array.from(blobs, ([digest, { bytes }]) => file(`blobs/sha256/${digestHex(digest)}`, bytes)),
    file("index.json", serializeIndex([{ ...root, annotations }])),
  ]);
}
