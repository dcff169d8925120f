/** Sends one image to a board: only the layers that the fleet lacks, and each as a difference where that is smaller. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { shortDigest } from "#api/rules/images/image-name.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { differenceBytesMin } from "../../contract/difference-requests.ts";
import { blobSchema, hashesAnswerSchema, imageBytesMax, storedBytesAnswerSchema } from "../../contract/image-upload.ts";
import type { ImagePlatform } from "../../contract/loaded-image.ts";
import { type Compression, detectCompression, gzipChunks, unpackChunks } from "../archive/compression.ts";
import { tooLargeError } from "../archive/open-archive.ts";
import type { ArchiveImage, ArchiveLayer } from "../archive/read-images.ts";
import { collectBytes, type FileRange, finishDigest, newHash, readRange, writeAndHashFile } from "../bytes.ts";
import { indexLayer } from "../delta/layer-files.ts";
import { type KnownBase, makeDifference } from "../delta/make-difference.ts";
import { numberHashes } from "../delta/pieces.ts";
import { type Descriptor, mediaTypes, serializeIndex, serializeManifest } from "../manifests.ts";
import type { Blob, Chunks, UnpackWith } from "../ports.ts";
import { sendBlob, sendDocument } from "./send-file.ts";
import type { UploadClient } from "./upload-client.ts";

export interface SendProgress {
  /** A label for the progress bar, such as `layer 2 of 5`. */
  readonly what: string;
  readonly doing: "reading" | "comparing" | "compressing" | "sending";
  readonly bytes: number;
  readonly totalBytes: number;
}

export interface SendOptions {
  readonly client: UploadClient;
  /** The layers that the boards in `holders` already have, by `diffID`. */
  readonly known: ReadonlyMap<string, Blob>;
  readonly holders: readonly string[];
  /** The platforms of the build that this one replaces. */
  readonly former: readonly ImagePlatform[];
  /** An empty directory for temporary files. */
  readonly scratch: string;
  readonly unpackWith: UnpackWith;
  readonly onProgress: (progress: SendProgress) => void;
  /** Reports a problem that costs time or bandwidth, but does not stop the upload. */
  readonly onWarning: (text: string) => void;
}

export interface SentImage {
  readonly index: Blob;
  readonly platforms: ImagePlatform[];
  /** The bytes in both directions for each layer that was sent as a difference, by `diffID`. */
  readonly differenceBytes: ReadonlyMap<string, number>;
}

const anything = z.unknown();

/** Uploads the builds of one image name, one per platform. Throws `UsageError` and `ApiError`. */
export async function sendImage(images: readonly ArchiveImage[], options: SendOptions): Promise<SentImage> {
  const { client, former, holders } = options;
  const known = new Map(options.known);
  const missing = new Set(
    images.flatMap(({ layers }) => layers.map(({ diffID }) => diffID)).filter((id) => !known.has(id)),
  );
  const manifests: Descriptor[] = [];
  const platforms: ImagePlatform[] = [];
  const differenceBytes = new Map<string, number>();
  let sent = 0;
  for (const image of images) {
    const { platform, config, digests } = image;
    const layers: ImagePlatform["layers"] = [];
    for (const [at, layer] of image.layers.entries()) {
      const what = `layer ${sent + 1} of ${missing.size}`;
      if (!known.has(layer.diffID)) sent += 1;
      const sender = new LayerSender(layer, what, options);
      const { digest, size } = known.get(layer.diffID) ?? (await sender.send(chooseBaseLayer(image, at, former)));
      if (sender.differenceBytes !== undefined) differenceBytes.set(layer.diffID, sender.differenceBytes);
      known.set(layer.diffID, { digest, size });
      layers.push({ diffID: layer.diffID, digest, size });
    }
    const manifest = await sendDocument(client, serializeManifest(await sendDocument(client, config), layers));
    manifests.push({ mediaType: mediaTypes.manifest, ...manifest, platform });
    platforms.push({
      architecture: platform.architecture,
      layers,
      ...(digests.length > 0 && { sourceDigests: [...digests] }),
    });
  }
  const index = await sendDocument(client, serializeIndex(manifests));
  await client.request({ type: "complete", blob: index, holders: [...holders] }, anything);
  return { index, platforms, differenceBytes };
}

/** Chooses the base layer: the old layer at the same position, or else the largest that the new build lacks. */
function chooseBaseLayer(
  { platform, layers }: ArchiveImage,
  at: number,
  former: readonly ImagePlatform[],
): Blob | undefined {
  const before = former.find(({ architecture }) => architecture === platform.architecture)?.layers ?? [];
  const gone = before.filter(({ diffID }) => !layers.some((layer) => layer.diffID === diffID));
  const inPlace = before.length === layers.length ? gone.find((layer) => layer === before[at]) : undefined;
  return inPlace ?? gone.toSorted((one, other) => other.size - one.size)[0];
}

class LayerSender {
  /** Set once the layer has been sent as a difference. */
  differenceBytes: number | undefined;
  readonly #layer: ArchiveLayer;
  readonly #what: string;
  readonly #options: SendOptions;

  constructor(layer: ArchiveLayer, what: string, options: SendOptions) {
    this.#layer = layer;
    this.#what = what;
    this.#options = options;
  }

  /** Sends the layer and returns the board's blob. That is always gzip, which every engine can unpack. */
  async send(base: Blob | undefined): Promise<Blob> {
    const { file } = this.#layer;
    const { scratch, unpackWith, onWarning } = this.#options;
    const compression = detectCompression(await collectBytes(readRange({ ...file, size: Math.min(8, file.size) })));
    const size = await this.#verifyLayer(compression);
    const plain = (doing: SendProgress["doing"]) =>
      unpackChunks(this.#readWithProgress(file, doing), compression, unpackWith);
    try {
      if (base !== undefined && size >= differenceBytesMin) {
        try {
          const blob = await this.#sendDifference(() => plain("comparing"), base);
          if (blob !== undefined) return blob;
        } catch (thrown) {
          onWarning(`${this.#what} is sent whole: ${messageOf(thrown)}`);
        }
      }
      if (compression === "gzip") return await this.#sendWhole(file, file.digest);
      const path = join(scratch, "packed");
      const packed = await writeAndHashFile(path, gzipChunks(plain("compressing")));
      return await this.#sendWhole({ path, start: 0, size: packed.size }, packed.digest);
    } finally {
      await rm(join(scratch, "packed"), { force: true });
    }
  }

  /** Rejects a layer that engines would refuse, before it is sent. Returns the layer's unpacked size. */
  async #verifyLayer(compression: Compression | undefined): Promise<number> {
    const { file, diffID } = this.#layer;
    const name = `the layer ${shortDigest(diffID)}`;
    const damaged = (cause?: unknown) =>
      new UsageError(`${name} is damaged in the archive: save the image again`, { cause });
    if (compression === undefined) {
      if (file.digest !== diffID) throw damaged();
      return file.size;
    }
    const hash = newHash();
    let size = 0;
    try {
      for await (const chunk of unpackChunks(
        this.#readWithProgress(file, "reading"),
        compression,
        this.#options.unpackWith,
      )) {
        size += chunk.length;
        if (size > imageBytesMax) throw tooLargeError(name);
        hash.update(chunk);
      }
    } catch (thrown) {
      throw thrown instanceof UsageError ? thrown : damaged(thrown);
    }
    if (finishDigest(hash) !== diffID) throw damaged();
    return size;
  }

  async #sendDifference(read: () => Chunks, base: Blob): Promise<Blob | undefined> {
    const { client, scratch } = this.#options;
    const blob = { digest: base.digest, size: base.size };
    if ((await client.request({ type: "held", blob }, storedBytesAnswerSchema)).bytes < base.size) return undefined;
    const plain = await indexLayer(read);
    const bytesBefore = client.bytes;
    const decodeHashes = ({ hashes }: { hashes: string }) => Buffer.from(hashes, "base64");
    const numbers = numberHashes(decodeHashes(await client.request({ type: "base", blob }, hashesAnswerSchema)));
    const known: KnownBase = {
      findFile: ({ hash }) => numbers.get(hash),
      pieces: async (names) =>
        decodeHashes(await client.request({ type: "pieces", names: [...names] }, hashesAnswerSchema)),
    };
    const difference = await makeDifference(plain, known, "laptop");
    if (difference === undefined) return undefined;
    const path = join(scratch, "packed");
    const { size: bytes } = await writeAndHashFile(path, difference);
    const request = { type: "difference", diffID: this.#layer.diffID, size: plain.size, bytes } as const;
    const rebuilt = await client.request(request, blobSchema, {
      chunks: readRange({ path, start: 0, size: bytes }),
      onSent: this.#progressCallback(bytes),
    });
    this.differenceBytes = client.bytes - bytesBefore;
    return rebuilt;
  }

  #sendWhole(packed: FileRange, digest: string): Promise<Blob> {
    return sendBlob(this.#options.client, packed, digest, this.#progressCallback(packed.size));
  }

  #progressCallback(totalBytes: number) {
    return (bytes: number) => this.#options.onProgress({ what: this.#what, doing: "sending", bytes, totalBytes });
  }

  async *#readWithProgress(range: FileRange, doing: SendProgress["doing"]): AsyncIterable<Uint8Array> {
    let bytes = 0;
    for await (const chunk of readRange(range)) {
      bytes += chunk.length;
      this.#options.onProgress({ what: this.#what, doing, bytes, totalBytes: range.size });
      yield chunk;
    }
  }
}
