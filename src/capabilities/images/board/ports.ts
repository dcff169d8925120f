/** The interfaces through which a board moves images: registries, other boards, and its engine. */

import { type Credentials, FetchError, type FetchedImage, type FetchFailure } from "#agent/ports/images.ts";
import type { ImageBuild } from "#api/rules/images/image-build.ts";
import type { DifferenceAnswer, DifferenceRequest } from "../contract/difference-requests.ts";

/** A layer, a configuration, a manifest or an index, named by its content. */
export interface Blob {
  readonly digest: string;
  readonly size: number;
  readonly mediaType?: string | undefined;
  /** Whether the blob is a manifest or an index, which registries serve at a different path. */
  readonly isManifest?: boolean | undefined;
}

/** A stream of bytes. A chunk's buffer may be reused as soon as the next chunk is requested. */
export type Chunks = AsyncIterable<Uint8Array>;

export function isFetchFailure(thrown: unknown, failure: FetchFailure): thrown is FetchError {
  return thrown instanceof FetchError && thrown.failure === failure;
}

/** One image repository, read from its mirrors or its registry. Both methods throw `FetchError`. */
export interface Repository {
  /** Resolves a tag or digest to its manifest or index. Registries do not count this as a pull. */
  resolve(version: string, signal: AbortSignal): Promise<Blob>;
  /** Reads the blob from offset `from`, without verifying it. The stream may end early. */
  read(blob: Blob, from: number, signal: AbortSignal): Chunks;
}

export interface Peer {
  readonly name: string;
  /** The board's mesh address. WireGuard authenticates packets from it. */
  readonly address: string;
  /** Whether the peer uses the same internet connection as this board. */
  readonly isOnSite: boolean;
}

/** A board's answer about how much of a blob it has. */
export interface Offer {
  readonly bytes: number;
  /** `fetching`: the board downloads the blob for the site. `claiming`: it is reserving that download. */
  readonly state: "fetching" | "claiming" | "idle";
  /** Whether the board already serves its maximum number of readers. */
  readonly isBusy: boolean;
  /** Whether it fetches the blob as a difference. It then has no bytes to give until it has all. */
  readonly isRebuilding?: boolean | undefined;
  /** The same layer in another compression; see `fetch/stand-ins.ts`. */
  readonly standIn?: Blob | undefined;
}

export interface BlobQuestion {
  readonly digest: string;
  /** Proofs that the asking board has credentials for a private blob; see `store/access.ts`. */
  readonly proofs: readonly string[];
  /** For `read`: the digest of a file list or a difference that was made from the blob, to read in its place. */
  readonly product?: string | undefined;
}

/** Client for the blob service of other boards. */
export interface Neighbours {
  /** Asks how much of a blob the peer offers: undefined for nothing. Rejects if the peer does not answer. */
  ask(peer: Peer, question: BlobQuestion, isReserving: boolean, signal: AbortSignal): Promise<Offer | undefined>;
  /** Streams the blob, even while the peer is still downloading it. May end early. Throws `FetchError`. */
  read(peer: Peer, question: BlobQuestion, from: number, signal: AbortSignal): Chunks;
  /** Reports wrong bytes to the peer, which then verifies its blob. Never rejects. */
  reportWrongBytes(peer: Peer, question: BlobQuestion): Promise<void>;
  /** Undefined if the peer lacks the blob, or refuses. Throws `FetchError`. */
  askForDifference(
    peer: Peer,
    question: BlobQuestion,
    request: Omit<DifferenceRequest, "bytes">,
    description: Uint8Array | undefined,
    signal: AbortSignal,
  ): Promise<DifferenceAnswer | undefined>;
}

/** Serves blobs to other boards, identified by address. Methods return undefined if a blob is absent or refused. */
export interface BlobService {
  offer(address: string, question: BlobQuestion, isReserving: boolean): Promise<Offer | undefined>;
  read(address: string, question: BlobQuestion, from: number, signal: AbortSignal): Promise<Chunks | undefined>;
  reportWrongBytes(address: string, question: BlobQuestion): Promise<void>;
  /** `body` is a request of `contract/difference-requests.ts`. */
  prepareDifference(address: string, question: BlobQuestion, body: Chunks): Promise<DifferenceAnswer | undefined>;
}

/** The image store of the board's engine. */
export interface ImageStore {
  names(): Promise<readonly string[]>;
  /** For each image, the digests of its unpacked layers, the lowest first. */
  layerChains(): Promise<readonly (readonly string[])[]>;
  listNewestFirst(): Promise<readonly { readonly names: readonly string[]; readonly sizeBytes: number }[]>;
  /** The image's files as one tar archive, whose chunks share no buffer. The caller must untag `name` later. */
  readFiles(name: string, signal: AbortSignal): Chunks;
  unpacksZstd(): Promise<boolean>;
  /** Loads an image archive into the engine. Throws `ImageRefusedError`. */
  load(archive: Chunks, signal: AbortSignal): Promise<void>;
  /** Throws `ImageRefusedError` if no container can be created from the image. The caller must untag `name` later. */
  check(name: string): Promise<void>;
  /** Resolves when all loaded images are flushed to disk. */
  flush(): Promise<void>;
  tag(image: string, name: string): Promise<void>;
  /** Removes the name. Removing an image's last name deletes the image. */
  untag(name: string): Promise<void>;
  space(): Promise<{ readonly device?: number; readonly freeBytes: number }>;
}

/** Decompresses a format that Node lacks, with an external program. Throws `UsageError` if that is not installed. */
export type UnpackWith = (
  program: "zstd" | "xz" | "bzip2",
  packed: AsyncIterable<Uint8Array>,
) => AsyncIterable<Uint8Array>;

export interface FetchProgress {
  readonly bytes: number;
  /** Total size of the layers that the engine lacks. */
  readonly totalBytes: number;
  /** A registry, or the name of a board. */
  readonly source: string;
  /** Why no bytes arrive at the moment. */
  readonly problem?: string | undefined;
}

/** An image that a pod needs in the engine. */
export interface ImageRequest {
  readonly reference: string;
  /** The exact build to fetch. If undefined, the registry resolves the tag. */
  readonly build: ImageBuild | undefined;
  /** For a loaded build, returns the boards that have it. */
  readonly holders: () => readonly string[];
  readonly credentials: Credentials;
  readonly takesAnyArchitecture: boolean;
  /** Removes unused images until this many more bytes fit, and then empties the trash, unless it is to be kept. */
  readonly makeSpace: (bytes: number, options?: { readonly keepsTrash: boolean }) => Promise<void>;
  /** Called when a download begins, and with each chunk. */
  readonly onProgress: (progress: FetchProgress) => void;
}

/** Gets an image into the engine. Throws `FetchError`, or an error of the disk or the engine. */
export type FetchImage = (request: ImageRequest, signal: AbortSignal) => Promise<FetchedImage>;
