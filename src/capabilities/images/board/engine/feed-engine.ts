/**
 * Loads an image into the engine during the download, as several archives. Each archive is an image of the lowest
 * layers, and omits the layers of earlier archives. An engine buffers a whole archive before unpacking it. So bytes are
 * passed on as they arrive, but the end marker is sent only after their digests are verified and the previous archive
 * is loaded. The image gets its real names only after it is flushed to disk. An image that a power cut interrupted
 * still has its temporary name, and is removed.
 */

import { ImageRefusedError } from "#agent/ports/images.ts";
import { isUnfinished, shortDigest, unfinishedRepository } from "#api/rules/images/image-name.ts";
import { delay } from "#lib/clock.ts";
import { Lazy } from "#lib/lazy.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import type { BoardBlobs } from "../board-blobs.ts";
import { describeBlob, digestHex } from "../bytes.ts";
import { type ImageConfig, type Manifest, mediaTypes, serializeIndex, serializeManifest } from "../manifests.ts";
import type { Blob, Chunks, ImageStore } from "../ports.ts";
import { endMark, type TarFile, textFile, writeTar } from "./write-tar.ts";

/** The image for one platform. */
export interface PlatformImage {
  readonly manifest: Manifest;
  readonly manifestBytes: Uint8Array;
  readonly config: ImageConfig;
  readonly configBytes: Uint8Array;
}

/** Minimum size of an archive; a smaller one is not worth a separate request. */
const batchBytesMin = 8 * 2 ** 20;
/** The polling intervals while waiting for a layer: before its first byte, and after it. */
const firstCheckMs = 50;
const checkMs = 250;

export async function removeUnfinishedImages(engine: ImageStore): Promise<void> {
  for (const name of await engine.names()) if (isUnfinished(name)) await engine.untag(name);
}

/** Counts the lowest layers that the engine has. The engine reuses a layer only on top of the same parent layers. */
export async function countPresentLayers(engine: ImageStore, { rootfs }: ImageConfig): Promise<number> {
  const countSharedLayers = (chain: readonly string[]) => {
    const first = rootfs.diff_ids.findIndex((id, at) => chain[at] !== id);
    return first < 0 ? rootfs.diff_ids.length : first;
  };
  return Math.max(0, ...(await engine.layerChains()).map(countSharedLayers));
}

/** Loads each missing layer as its `arrivals` promise resolves. Throws `ImageRefusedError` if a retry may help. */
export async function streamImageToEngine(
  board: BoardBlobs,
  image: PlatformImage,
  { arrivals, names }: { readonly arrivals: readonly Promise<Blob>[]; readonly names: readonly string[] },
  stopping: AbortSignal,
): Promise<void> {
  const { engine } = board;
  const { layers } = image.manifest;
  const present = layers.length - arrivals.length;
  const temporaryName = (count: number) =>
    `${unfinishedRepository}:${shortDigest(describeBlob(Buffer.from(names.join())).digest)}-${count}`;
  const failed = new AbortController();
  const signal = AbortSignal.any([stopping, failed.signal]);
  const ends = planBatchEnds(layers, present);
  const loads: Promise<void>[] = [];
  /** The blobs that the engine gets: for a layer that was rebuilt, its stand-in. */
  const blobs = layers.map((layer, at) => {
    const arrival = arrivals[at - present];
    return new Lazy(async () => (arrival === undefined ? layer : awaitStoredForm(board, layer, arrival, signal)));
  });
  async function* listArchiveFiles(start: number, end: number): AsyncIterable<TarFile> {
    const listed: Blob[] = [];
    for (const [at, lazy] of blobs.slice(0, end).entries()) {
      const blob = await lazy.get();
      const isRepeated = listed.slice(start).some(({ digest }) => digest === blob.digest);
      if (at >= start && !isRepeated) yield streamedLayerFile(board, blob, arrivals[at - present], signal);
      listed.push(blob);
    }
    yield* listDocumentFiles(imageOfLayers(image, listed), temporaryName(end));
  }
  const removals = new Map<number, Promise<void>>();
  // Temporary images left by a failure are removed when the process next starts.
  const remove = (end: number) =>
    removals.set(end, removals.get(end) ?? engine.untag(temporaryName(end)).catch(() => {}));
  /** Flushes loaded layers and removes older temporary tags during the download, to shorten the final step. */
  const cleanUpAfterBatch = (at: number) => {
    if (at < ends.length - 1) engine.flush().catch(() => {});
    for (const end of ends.slice(0, at)) remove(end);
  };
  try {
    for (const [at, end] of ends.entries()) {
      const start = ends[at - 1] ?? present;
      // The engine buffers at most two archives, and an archive is sent only once its download has begun.
      await Promise.all([loads[at - 2], untilAborted(Promise.resolve(arrivals[start - present - 1]), signal)]);
      const load = engine.load(delayEndMark(loads[at - 1], writeTar(listArchiveFiles(start, end))), signal);
      load.then(
        () => cleanUpAfterBatch(at),
        (thrown: unknown) => failed.abort(thrown),
      );
      loads.push(load);
    }
    await Promise.all(loads);
    await Promise.all([engine.check(temporaryName(layers.length)), engine.flush()]);
    for (const name of names) await engine.tag(temporaryName(layers.length), name);
  } catch (thrown) {
    failed.abort(thrown);
    await Promise.allSettled(loads);
    throw signal.reason;
  } finally {
    for (const end of ends) remove(end);
    await Promise.all(removals.values());
  }
}

/** Splits the missing layers into archives. Returns the index after the last layer of each archive. */
function planBatchEnds(layers: readonly Blob[], present: number): readonly number[] {
  const ends: number[] = [];
  let bytes = 0;
  for (let end = present + 1; end < layers.length; end += 1) {
    bytes += layers[end - 1]?.size ?? 0;
    const restBytes = layers.slice(end).reduce((sum, { size }) => sum + size, 0);
    if (bytes < batchBytesMin || restBytes < batchBytesMin) continue;
    ends.push(end);
    bytes = 0;
  }
  return [...ends, layers.length];
}

/** Delays the archive's end marker (the last chunk) until `before` resolves. */
async function* delayEndMark(before: Promise<void> | undefined, archive: Chunks): Chunks {
  for await (const chunk of archive) {
    if (chunk === endMark) await before;
    yield chunk;
  }
}

const blobPath = ({ digest }: Blob) => `blobs/sha256/${digestHex(digest)}`;

/** Returns the layer itself at its first byte. A stand-in is known only when it is complete. */
async function awaitStoredForm(
  { store, clock }: BoardBlobs,
  layer: Blob,
  arrival: Promise<Blob>,
  signal: AbortSignal,
): Promise<Blob> {
  for (let waitMs = firstCheckMs; store.downloadedBytes(layer.digest) === 0; waitMs = Math.min(checkMs, waitMs + 10)) {
    const stored = await Promise.race([arrival, delay(clock, waitMs, signal)]);
    if (stored !== undefined) return stored;
  }
  return layer;
}

/** Streams a layer during its download. Throws at the end if the streamed bytes were wrong. */
function streamedLayerFile(
  { store, clock }: BoardBlobs,
  layer: Blob,
  arrival: Promise<unknown> | undefined,
  signal: AbortSignal,
): TarFile {
  const { digest, size } = layer;
  async function* streamContent(): Chunks {
    const arrived = Promise.resolve(arrival).then(() => true);
    arrived.catch(() => {});
    let at = 0;
    let cuts = 0;
    let isWhole = false;
    while (!isWhole) {
      isWhole = await Promise.race([
        arrived,
        delay(clock, at === 0 ? firstCheckMs : checkMs, signal).then(() => false),
      ]);
      if (at === 0) cuts = store.truncationCount(digest);
      if (!isWhole && !store.isDownloading(digest)) continue;
      for await (const chunk of store.read(digest, at, signal)) {
        at += chunk.length;
        yield chunk;
      }
    }
    if (store.truncationCount(digest) !== cuts)
      throw new ImageRefusedError("a damaged part of a layer was replaced while the engine was loading the layer");
  }
  return { name: blobPath(layer), size, content: streamContent };
}

/** The image of its lowest layers, or of all. A whole image keeps its configuration, which names layers by `diff_id`. */
function imageOfLayers(image: PlatformImage, layers: readonly Blob[]): PlatformImage {
  const count = layers.length;
  const isWhole = count === image.manifest.layers.length;
  if (isWhole && layers.every(({ digest }, at) => digest === image.manifest.layers[at]?.digest)) return image;
  const config = {
    ...image.config,
    rootfs: { type: "layers", diff_ids: image.config.rootfs.diff_ids.slice(0, count) },
  };
  const configBytes = isWhole ? image.configBytes : Buffer.from(JSON.stringify(config));
  const manifest = {
    mediaType: mediaTypes.manifest,
    config: describeBlob(configBytes),
    layers: [...layers],
  };
  return {
    config,
    configBytes,
    manifest,
    manifestBytes: Buffer.from(serializeManifest(manifest.config, manifest.layers)),
  };
}

/** Lists the archive's files after its layers. Docker's classic store needs `manifest.json`; containerd needs `index.json`. */
function listDocumentFiles(image: PlatformImage, name: string): readonly TarFile[] {
  const { manifest, manifestBytes, configBytes } = image;
  const annotations = { "io.containerd.image.name": `docker.io/${name}` };
  const listed = { ...describeBlob(manifestBytes), mediaType: manifest.mediaType, annotations };
  const classic = { Config: blobPath(manifest.config), RepoTags: [name], Layers: manifest.layers.map(blobPath) };
  return [
    textFile("oci-layout", '{"imageLayoutVersion":"1.0.0"}'),
    textFile("index.json", serializeIndex([listed])),
    textFile("manifest.json", JSON.stringify([classic])),
    textFile(blobPath(listed), manifestBytes),
    textFile(blobPath(manifest.config), configBytes),
  ];
}
