/** What all of a board's work with images shares. */

import type { Credentials } from "../../../agent/ports/images.ts";
import type { Clock } from "../../../lib/clock.ts";
import type { Logger } from "../../../lib/logger.ts";
import type { ImageSettings } from "../contract/image-settings.ts";
import type { Pace } from "./pace.ts";
import type { ImageStore, Neighbours, Peer, Repository } from "./ports.ts";
import type { Site } from "./site/site.ts";
import type { BlobStore } from "./store/blob-store.ts";
import type { BlobUses } from "./store/blob-uses.ts";
import type { Catalogue } from "./store/catalogue.ts";

/** The board as its slice describes it. */
export interface BoardView {
  readonly peers: readonly Peer[];
  readonly shares: boolean;
  readonly settings: ImageSettings;
}

/** A registry, a board of another site or of this one, `bramble image load`, or the board's own disk. */
export type Counterpart = "registry" | "otherSite" | "site" | "upload" | "disk";

export interface BoardImagesOptions {
  readonly node: string;
  readonly architecture: string;
  /** `<data directory>/images` */
  readonly directory: string;
  readonly clock: Clock;
  readonly log: Logger;
  readonly engine: ImageStore;
  readonly neighbours: Neighbours;
  readonly openRepository: (reference: string, credentials: Credentials) => Promise<Repository>;
  readonly view: () => BoardView;
  /** Removes as much of the board's trash as these bytes need. */
  readonly emptyTrash?: (bytes: number) => Promise<void>;
  /** Called for each chunk that comes or goes. */
  readonly onMoved: (bytes: number, counterpart: Counterpart) => void;
  /** Blobs have come or gone, or are no longer in use. */
  readonly onChange: () => void;
}

export interface BoardBlobs extends BoardImagesOptions {
  readonly store: BlobStore;
  readonly catalogue: Catalogue;
  readonly uses: BlobUses;
  readonly site: Site;
  readonly downloadPace: Pace;
}
