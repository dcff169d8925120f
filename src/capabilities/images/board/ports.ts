/** The interfaces through which a board moves images: registries, other boards, and its engine. */

import { type Credentials, FetchError, type FetchedImage, type FetchFailure } from "../../../agent/ports/images.ts";
import type { ImageBuild } from "../../../api/rules/images/image-build.ts";

/** A layer, a configuration, a manifest or an index, named by its content. */
export interface Blob {
  readonly digest: string;
  readonly size: number;
  readonly mediaType?: string | undefined;
  /** Registries serve manifests and indexes at another path. */
  readonly isManifest?: boolean | undefined;
}

/** Chunks of bytes. A chunk may be overwritten as soon as the next one is asked for. */
export type Chunks = AsyncIterable<Uint8Array>;

export function isFailure(thrown: unknown, failure: FetchFailure): thrown is FetchError {
  return thrown instanceof FetchError && thrown.failure === failure;
}

/** One repository, at its mirrors and its registry. Both functions throw `FetchError`. */
export interface Repository {
  /** The manifest or index that a tag or digest stands for. Does not count as a pull. */
  resolve(version: string, signal: AbortSignal): Promise<Blob>;
  /** The blob from the byte `from` on, unchecked. May end early. */
  read(blob: Blob, from: number, signal: AbortSignal): Chunks;
}

/** Another board. */
export interface Peer {
  readonly name: string;
  /** On the mesh, where WireGuard proves who sends from it. */
  readonly address: string;
  /** It shares this board's uplink. */
  readonly isOnSite: boolean;
}

/** What a board has of a blob. */
export interface Offer {
  readonly bytes: number;
  /** `fetching` it for the site, or `claiming` to do so. */
  readonly state: "fetching" | "claiming" | "idle";
  /** It serves as many boards as it should. */
  readonly isBusy: boolean;
}

export interface BlobQuestion {
  readonly digest: string;
  /** That the asking board has credentials for a private blob; see `store/access.ts`. */
  readonly proofs: readonly string[];
}

/** Asks other boards. */
export interface Neighbours {
  /** Undefined if the board has nothing of it, or gives nothing away. Rejects if it does not answer. */
  ask(peer: Peer, question: BlobQuestion, isClaim: boolean, signal: AbortSignal): Promise<Offer | undefined>;
  /** Goes on while the blob arrives there, and may end early. Throws `FetchError`. */
  read(peer: Peer, question: BlobQuestion, from: number, signal: AbortSignal): Chunks;
  /** Tells the board that its bytes were wrong, so that it checks them. Never rejects. */
  doubt(peer: Peer, question: BlobQuestion): Promise<void>;
}

/** Answers other boards, by their addresses. Undefined where there is nothing for this asker. */
export interface BlobService {
  offer(address: string, question: BlobQuestion, isClaim: boolean): Promise<Offer | undefined>;
  read(address: string, question: BlobQuestion, from: number, signal: AbortSignal): Promise<Chunks | undefined>;
  doubt(address: string, question: BlobQuestion): Promise<void>;
}

/** The image store of the board's engine. */
export interface ImageStore {
  /** The names of all images. */
  names(): Promise<readonly string[]>;
  /** For each image, the digests of its unpacked layers, the lowest first. */
  layerChains(): Promise<readonly (readonly string[])[]>;
  unpacksZstd(): Promise<boolean>;
  /** Throws `ImageRefusedError`. */
  load(archive: Chunks, signal: AbortSignal): Promise<void>;
  /** Throws `ImageRefusedError` unless containers can be made from the image. Remove that name afterwards. */
  check(name: string): Promise<void>;
  /** Resolves when all that was loaded survives a power cut. */
  flush(): Promise<void>;
  tag(image: string, name: string): Promise<void>;
  /** Removes the name, and the image with its last one. */
  untag(name: string): Promise<void>;
  space(): Promise<{ readonly device?: number; readonly freeBytes: number }>;
}

/** Unpacks what Node cannot, with the program of that name. Throws `UsageError` where that is missing. */
export type UnpackWith = (
  program: "zstd" | "xz" | "bzip2",
  packed: AsyncIterable<Uint8Array>,
) => AsyncIterable<Uint8Array>;

export interface FetchProgress {
  readonly bytes: number;
  /** Of the layers that the engine lacks. */
  readonly totalBytes: number;
  /** A registry, or the name of a board. */
  readonly source: string;
  /** Why no bytes arrive at the moment. */
  readonly problem?: string | undefined;
}

/** An image that a pod needs in the engine. */
export interface ImageRequest {
  readonly reference: string;
  /** Without it, the registry says what the tag means. */
  readonly build: ImageBuild | undefined;
  /** Of a loaded build: the boards that have it. */
  readonly holders: () => readonly string[];
  readonly credentials: Credentials;
  readonly takesAnyArchitecture: boolean;
  /** Removes unused images, so that these many further bytes fit. */
  readonly makeSpace: (bytes: number) => Promise<void>;
  /** Called when a download begins, and with each chunk. */
  readonly onProgress: (progress: FetchProgress) => void;
}

/** Throws `FetchError`, or the error of a disk or of the engine. */
export type FetchImage = (request: ImageRequest, signal: AbortSignal) => Promise<FetchedImage>;
