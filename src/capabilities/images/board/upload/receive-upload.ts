/** The board's end of `bramble image load`. */
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { shortDigest } from "#api/rules/images/image-name.ts";
import { unreachable } from "#lib/assert.ts";
import {
  imageBytesMax,
  type UploadRequest,
  uploadLineBytesMax,
  uploadRequestSchema,
} from "../../contract/image-upload.ts";
import { gunzipChunks, gzipChunks } from "../archive/compression.ts";
import type { BoardBlobs } from "../board-blobs.ts";
import { ByteReader, finishDigest, newHash, readRange, writeAndHashFile } from "../bytes.ts";
import { BaseLayer } from "../delta/base-layer.ts";
import { fetchWholeBuild } from "../fetch/copy-build.ts";
import { requireSpace } from "../fetch/require-space.ts";
import type { Blob } from "../ports.ts";
import { encodeJsonLine, type UploadLink } from "./upload-link.ts";

type Request<Type> = Extract<UploadRequest, { readonly type: Type }>;

/** Space needed to unpack a layer, as a multiple of its compressed size. */
const unpackedGrowth = 5;

/** Serves one upload until the client ends it. Errors are worded for the client; received data is kept. */
export async function receiveUpload(board: BoardBlobs, link: UploadLink, signal: AbortSignal): Promise<void> {
  await using session = new UploadSession(board, link, signal);
  await session.serve();
}

class UploadSession implements AsyncDisposable {
  readonly #board: BoardBlobs;
  readonly #link: UploadLink;
  readonly #signal: AbortSignal;
  readonly #reader: ByteReader;
  readonly #protectedBlobs: Set<string> & Disposable;
  #scratch: string | undefined;
  #base: BaseLayer | undefined;

  constructor(board: BoardBlobs, link: UploadLink, signal: AbortSignal) {
    this.#board = board;
    this.#link = link;
    this.#signal = signal;
    this.#reader = new ByteReader(link.input);
    this.#protectedBlobs = board.uses.protectBlobs();
  }

  async serve(): Promise<void> {
    while (!(await this.#reader.hasEnded())) {
      const request = uploadRequestSchema.parse(JSON.parse(await this.#reader.readLine(uploadLineBytesMax)));
      await this.#link.write(encodeJsonLine(await this.#handleRequest(request)));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#protectedBlobs[Symbol.dispose]();
    if (this.#scratch !== undefined) await rm(this.#scratch, { recursive: true, force: true });
    this.#board.onChange();
  }

  async #handleRequest(request: UploadRequest): Promise<object> {
    switch (request.type) {
      case "held":
        return this.#countStoredBytes(request.blob);
      case "blob":
        return this.#receiveBlob(request);
      case "base":
        return { hashes: (await this.#unpackBase(request.blob)).toString("base64") };
      case "pieces":
        return { hashes: (await this.#requireBase().pieceHashes(request.names)).toString("base64") };
      case "difference":
        return this.#rebuildLayer(request);
      case "complete":
        await fetchWholeBuild(this.#board, request.blob, () => request.holders, this.#signal);
        return {};
      default:
        return unreachable(request);
    }
  }

  /** How many bytes of the blob the board has. The full size is reported only for a verified blob. */
  async #countStoredBytes(blob: Blob): Promise<{ bytes: number }> {
    const { store } = this.#board;
    this.#protectedBlobs.add(blob.digest);
    const { bytes, isWhole } = await store.statBlob(blob.digest);
    if (isWhole || bytes === 0) return { bytes: Math.min(bytes, blob.size) };
    return { bytes: Math.max(0, Math.min(await store.intactBytes(blob), blob.size - 1)) };
  }

  async #receiveBlob({ blob, bytes }: Request<"blob">): Promise<object> {
    const { store, onMoved } = this.#board;
    await this.#requireSpace(bytes);
    this.#recordUploadedBlob(blob.digest);
    const chunks = this.#reader.take(bytes);
    await store.ensureDownloaded(
      blob,
      async (spool) => {
        const from = blob.size - bytes;
        if (from < 0 || from > spool.bytes)
          throw new Error("the board has lost a part of the layer: run the command again");
        if (from < spool.bytes) await spool.truncateTo(from);
        await spool.append(chunks, (count) => onMoved(count, "upload"));
        if (await spool.verifyAndFlush()) return;
        await spool.truncateTo(0);
        throw new Error(`the layer ${shortDigest(blob.digest)} has arrived with a wrong digest: run the command again`);
      },
      this.#signal,
    );
    // Discard any unread bytes: another client may have completed the blob meanwhile.
    for await (const _ of chunks);
    return {};
  }

  async #unpackBase(blob: Blob): Promise<Buffer> {
    const { store, directory, onMoved } = this.#board;
    this.#protectedBlobs.add(blob.digest);
    await this.#requireSpace(blob.size * (unpackedGrowth + 1));
    await mkdir(join(directory, "scratch"), { recursive: true, mode: 0o700 });
    this.#scratch ??= await mkdtemp(join(directory, "scratch/upload-"));
    const path = join(this.#scratch, "base");
    const counted = async function* (chunks: AsyncIterable<Uint8Array>) {
      let bytes = 0;
      for await (const chunk of chunks) {
        bytes += chunk.length;
        if (bytes > imageBytesMax) throw new Error("the base layer on the board is too large for a delta");
        onMoved(chunk.length, "disk");
        yield chunk;
      }
    };
    const packed = readRange({ path: store.pathOf(blob.digest), start: 0, size: blob.size });
    const { size } = await writeAndHashFile(path, counted(gunzipChunks(packed)));
    this.#base = new BaseLayer(path);
    return this.#base.indexChunks(counted(readRange({ path, start: 0, size })));
  }

  async #rebuildLayer({ diffID, size, bytes }: Request<"difference">): Promise<Blob> {
    const { store, onMoved } = this.#board;
    const base = this.#requireBase();
    const hash = newHash();
    const difference = this.#reader.take(bytes);
    async function* hashedChunks() {
      for await (const chunk of base.apply(difference, size)) {
        hash.update(chunk);
        onMoved(chunk.length, "disk");
        yield chunk;
      }
    }
    const path = join(this.#scratch ?? "", "layer");
    const blob = await writeAndHashFile(path, gzipChunks(hashedChunks()));
    onMoved(bytes, "upload");
    if (finishDigest(hash) !== diffID) throw new Error("the layer that was rebuilt from the delta has a wrong digest");
    this.#recordUploadedBlob(blob.digest);
    await store.adopt(path, blob.digest);
    return blob;
  }

  #recordUploadedBlob(digest: string): void {
    const { catalogue, uses } = this.#board;
    this.#protectedBlobs.add(digest);
    uses.uploaded.add(digest);
    catalogue.addEntry(digest, { keys: [], builds: [], isCopy: true }, false);
  }

  #requireBase(): BaseLayer {
    if (this.#base === undefined) throw new Error("the delta names no base layer");
    return this.#base;
  }

  #requireSpace(spoolBytes: number): Promise<void> {
    return requireSpace(this.#board, { spoolBytes, layers: [], makeSpace: async () => {} });
  }
}
