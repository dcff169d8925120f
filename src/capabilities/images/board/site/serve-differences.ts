/**
 * Makes file lists and differences for boards of other sites. It makes one at a time, and keeps them for a while, so all
 * sites with the same base cost the work of one.
 */
import { randomUUID } from "node:crypto";
import { mkdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { endsWithin } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";
import {
  type DifferenceAnswer,
  type DifferenceRequest,
  holdAnswerMs,
  type RegistrySource,
} from "../../contract/difference-requests.ts";
import type { BoardBlobs } from "../board-blobs.ts";
import { describeBlob, limitBytes, readRange, TooManyBytesError, writeAndHashFile } from "../bytes.ts";
import { decodeDescription, descriptionBytesMax, encodeFileList } from "../delta/file-list.ts";
import { type IndexedLayer, indexLayer } from "../delta/layer-files.ts";
import { makeDifference } from "../delta/make-difference.ts";
import type { Blob, Chunks } from "../ports.ts";
import { hasSpareSpace, unpackBlob } from "../store/unpack-blob.ts";
import { fetchForOtherSite } from "./fetch-for-other-site.ts";

interface Job {
  /** The stored blob of the layer. */
  readonly layer: string;
  readonly path: string;
  readonly done: Promise<DifferenceAnswer>;
  answer?: DifferenceAnswer;
  cancelExpiry?: () => void;
}

const waitingMax = 8;
/** The least recently used results go beyond these limits. */
const keptMax = 64;
const keptBytesMax = 256 * 2 ** 20;
const keptMs = 30 * 60_000;
/** A failure is kept until the boards that wait for it have asked again. */
const failureKeptMs = 3 * holdAnswerMs;
/** The index of a layer takes memory, so it is kept only while boards are likely to describe their bases. */
const indexKeptMs = 5 * 60_000;
/** A difference is worth its work only below this share of the whole blob. */
const differenceShareMax = 0.9;

export class DifferenceServer {
  readonly #board: BoardBlobs;
  readonly #directory: string;
  /** In the order of their last use. */
  readonly #jobs = new Map<string, Job>();
  readonly #turns = new KeyedMutex();
  #indexed: { readonly digest: string; readonly layer: IndexedLayer; readonly cancel: () => void } | undefined;

  constructor(board: BoardBlobs) {
    this.#board = board;
    this.#directory = join(board.directory, "scratch/differences");
  }

  /** Answers for a stored blob. The caller has checked that the asking board may have it. */
  async answer(layer: string, request: DifferenceRequest, body: Chunks): Promise<DifferenceAnswer> {
    const { size, diffID, base, bytes } = request;
    const key = [layer, size, diffID, base].join(" ");
    this.#board.uses.touch(layer);
    if (base === undefined) return this.#join(key, layer, (path) => this.#listFiles(layer, request, path));
    if (bytes === undefined && !this.#jobs.has(key))
      return this.#isFull() ? this.#holdUntilFree() : { state: "undescribed" };
    const received = Promise.withResolvers<void>();
    const isNew = !this.#jobs.has(key) && !this.#isFull();
    const answer = this.#join(key, layer, async (path) => {
      const description = await writeAndHashFile(path, limitBytes(body, descriptionBytesMax)).catch(() => undefined);
      received.resolve();
      // This answer is not kept, so the next board with this base sends its own description.
      if (description?.digest !== base) return { state: "undescribed" };
      return this.#makeDifference(layer, request, path);
    });
    // An answer must not cut off a description that is still arriving.
    if (isNew) await Promise.race([received.promise, this.#jobs.get(key)?.done]);
    else for await (const _ of limitBytes(body, descriptionBytesMax));
    return answer;
  }

  /** Fetches a layer from its registry. Returns the answer for a board that cannot have the layer even now. */
  fetch(blob: Blob, source: RegistrySource): Promise<DifferenceAnswer> {
    const key = describeBlob(Buffer.from(JSON.stringify([blob, source]))).digest;
    return this.#join(key, blob.digest, async (path) => {
      await this.#turns.run("fetch", () => fetchForOtherSite(this.#board, blob, source, path));
      return { state: "failed", why: "the layer is private, and was pulled with other credentials" };
    });
  }

  /** Reads a list or a difference of this layer; undefined if it is gone. */
  read(layer: string, product: string, from: number): Chunks | undefined {
    for (const { layer: own, path, answer } of this.#jobs.values())
      if (own === layer && answer?.state === "ready" && answer.product.digest === product)
        return readRange({ path, start: from, size: answer.product.size - from });
    return undefined;
  }

  stop(): void {
    this.#indexed?.cancel();
    for (const [key, job] of this.#jobs) this.#drop(key, job);
  }

  #isFull(): boolean {
    return this.#listWaiting().length >= waitingMax;
  }

  #listWaiting(): readonly Job[] {
    return [...this.#jobs.values()].filter(({ answer }) => answer === undefined);
  }

  async #holdUntilFree(): Promise<DifferenceAnswer> {
    await endsWithin(this.#board.clock, holdAnswerMs, Promise.race(this.#listWaiting().map(({ done }) => done)));
    return { state: "working" };
  }

  async #join(key: string, layer: string, work: (path: string) => Promise<DifferenceAnswer>) {
    if (!this.#jobs.has(key) && this.#isFull()) return this.#holdUntilFree();
    const job = this.#jobs.get(key) ?? this.#start(key, layer, work);
    this.#jobs.delete(key);
    this.#jobs.set(key, job);
    if (job.answer?.state === "ready") this.#expireLater(key, job);
    return (await endsWithin(this.#board.clock, holdAnswerMs, job.done)) ? job.done : ({ state: "working" } as const);
  }

  #start(key: string, layer: string, work: (path: string) => Promise<DifferenceAnswer>): Job {
    const path = join(this.#directory, randomUUID());
    const run = async (): Promise<DifferenceAnswer> => {
      using protectedBlobs = this.#board.uses.protectBlobs();
      protectedBlobs.add(layer);
      try {
        await mkdir(this.#directory, { recursive: true, mode: 0o700 });
        return await work(path);
      } catch (thrown) {
        return { state: "failed", why: messageOf(thrown).slice(0, 300) };
      }
    };
    const done = run().then((answer) => {
      job.answer = answer;
      if (answer.state !== "ready") removeFile(path);
      if (answer.state === "undescribed") this.#jobs.delete(key);
      else this.#expireLater(key, job);
      this.#dropSurplus(job);
      return answer;
    });
    const job: Job = { layer, path, done };
    return job;
  }

  #expireLater(key: string, job: Job): void {
    job.cancelExpiry?.();
    const waitMs = job.answer?.state === "failed" ? failureKeptMs : keptMs;
    job.cancelExpiry = this.#board.clock.after(waitMs, () => this.#drop(key, job));
  }

  #dropSurplus(newest: Job): void {
    const sizeOf = ({ answer }: Job) => (answer?.state === "ready" ? answer.product.size : 0);
    let bytes = this.#jobs.values().reduce((sum, job) => sum + sizeOf(job), 0);
    for (const [key, job] of this.#jobs) {
      if (this.#jobs.size <= keptMax && bytes <= keptBytesMax) return;
      if (job === newest || job.answer === undefined) continue;
      bytes -= sizeOf(job);
      this.#drop(key, job);
    }
  }

  #drop(key: string, { path, cancelExpiry }: Job): void {
    cancelExpiry?.();
    this.#jobs.delete(key);
    removeFile(path);
  }

  #listFiles(digest: string, request: DifferenceRequest, path: string): Promise<DifferenceAnswer> {
    return this.#turns.run("make", async () => {
      const layer = await this.#index(digest, request);
      const product = await writeAndHashFile(path, [encodeFileList(layer.files)]);
      return { state: "ready", product, plainBytes: layer.size };
    });
  }

  /** Replaces the base's description at `path` with the difference. */
  #makeDifference(digest: string, request: DifferenceRequest, path: string): Promise<DifferenceAnswer> {
    return this.#turns.run("make", async () => {
      const layer = await this.#index(digest, request);
      const { bytes } = await this.#board.store.statBlob(digest);
      const bytesMax = Math.min(bytes, request.size) * differenceShareMax;
      if (!(await hasSpareSpace(this.#board, bytesMax))) throw new Error("its disk has too little space");
      const base = decodeDescription(await readFile(path), layer.files.length);
      const difference = await makeDifference(layer, base, "board");
      if (difference === undefined) return { state: "whole" };
      try {
        const product = await writeAndHashFile(path, limitBytes(difference, bytesMax));
        return { state: "ready", product, plainBytes: layer.size };
      } catch (thrown) {
        if (thrown instanceof TooManyBytesError) return { state: "whole" };
        throw thrown;
      }
    });
  }

  async #index(digest: string, { diffID }: DifferenceRequest): Promise<IndexedLayer> {
    const known = this.#indexed?.digest === digest ? this.#indexed.layer : undefined;
    this.#indexed?.cancel();
    this.#indexed = undefined;
    const layer = known ?? (await indexLayer(() => unpackBlob(this.#board, digest)));
    const cancel = this.#board.clock.after(indexKeptMs, () => {
      this.#indexed = undefined;
    });
    this.#indexed = { digest, layer, cancel };
    if (layer.diffID !== diffID) throw new Error("its copy of the layer has another content");
    return layer;
  }
}

/** A file that cannot be removed goes with the scratch directory, when the process next starts. */
function removeFile(path: string): void {
  rm(path, { force: true }).catch(() => {});
}
