/** The state and ports that a board's image code shares. */

import type { Credentials } from "#agent/ports/images.ts";
import type { Clock } from "#lib/clock.ts";
import type { KeyedMutex } from "#lib/keyed-mutex.ts";
import type { Logger } from "#lib/logger.ts";
import type { ImageFetchers } from "../contract/image-fetchers.ts";
import type { ImageSettings } from "../contract/image-settings.ts";
import type { RateLimiter } from "./pace.ts";
import type { ImageStore, Neighbours, Peer, Repository, UnpackWith } from "./ports.ts";
import type { Site } from "./site/site.ts";
import type { BlobStore } from "./store/blob-store.ts";
import type { BlobUses } from "./store/blob-uses.ts";
import type { Catalogue } from "./store/catalogue.ts";

/** The board's peers and image settings, read from its slice. */
export interface BoardView extends Readonly<ImageFetchers> {
  readonly peers: readonly Peer[];
  readonly shares: boolean;
  /** A metered board shares only within its site. */
  readonly sharesWithOtherSites: boolean;
  readonly settings: ImageSettings;
}

/** The other end of a transfer: a registry, another board, `bramble image load`, or the board's own disk. */
export type TransferEndpoint = "registry" | "otherSite" | "site" | "upload" | "disk";

export interface BuildCost {
  readonly digest: string;
  /** The bytes that have crossed the uplink. */
  readonly bytes: number;
  /** The size of the differences that were used. Parts of them may have come in an earlier attempt. */
  readonly differenceBytes: number;
  /** How many more the whole layers would have been. */
  readonly savedBytes: number;
}

export interface BoardImagesOptions {
  readonly node: string;
  readonly architecture: string;
  /** `<data directory>/images` */
  readonly directory: string;
  /** The running program's executable, which is the base for the next release. */
  readonly programPath: string;
  readonly unpackWith: UnpackWith;
  readonly clock: Clock;
  readonly log: Logger;
  readonly engine: ImageStore;
  readonly neighbours: Neighbours;
  readonly openRepository: (reference: string, credentials: Credentials) => Promise<Repository>;
  readonly view: () => BoardView;
  /** Empties the board's trash until this many bytes are free. */
  readonly emptyTrash?: (bytes: number) => Promise<void>;
  /** The size of the board's trash on a file system. */
  readonly countTrashBytes?: (device: number | undefined) => Promise<number>;
  /** Whether the board keeps its trash and its unused images, once these bytes are in `directory`. */
  readonly willStay: (bytes: number) => Promise<boolean>;
  /** Called for each chunk that is received or sent. */
  readonly onMoved: (bytes: number, counterpart: TransferEndpoint) => void;
  /** Called when the download of a build has ended, if it has used the uplink. */
  readonly onCost: (cost: BuildCost) => void;
  /** Called when blobs are added, removed, or no longer in use. */
  readonly onChange: () => void;
}

export interface BoardBlobs extends BoardImagesOptions {
  readonly store: BlobStore;
  readonly catalogue: Catalogue;
  readonly uses: BlobUses;
  readonly site: Site;
  readonly downloadPace: RateLimiter;
  /** Layers are rebuilt one at a time, which bounds the memory and the scratch space. */
  readonly rebuilds: KeyedMutex;
}
