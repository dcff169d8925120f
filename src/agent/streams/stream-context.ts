/** The parts of the agent that streams use. */

import type { UploadLink } from "../../capabilities/images/board/upload/upload-link.ts";
import type { PausedContainers } from "../../capabilities/volumes/board/paused-containers.ts";
import type { VolumeCopies } from "../../capabilities/volumes/board/volume-copies.ts";
import type { Logger } from "../../lib/logger.ts";
import type { BoardStream } from "../../protocol/board-stream.ts";
import type { PodDialler } from "../ports/network.ts";
import type { Runtime } from "../ports/runtime.ts";
import type { SliceView } from "../slice/slice-view.ts";
import type { UsageMeter } from "../usage/usage-meter.ts";

export interface StreamContext {
  readonly node: string;
  readonly runtime: Runtime;
  readonly dialler: PodDialler;
  readonly usage: UsageMeter;
  /** The board's metrics in Prometheus' format; undefined if it has none. */
  readonly metrics?: () => Promise<string>;
  /** The board's hardware, as JSON; undefined if it does not tell. */
  readonly hardware?: () => Promise<string>;
  /** What is plugged into the board, as JSON; undefined if it does not tell. */
  readonly devices?: () => Promise<string>;
  /** The board's use of its uplink, as JSON; undefined if it does not count. */
  readonly uplink?: () => Promise<string>;
  /** Serves `bramble image load`; undefined if the board takes no images. */
  readonly receiveImage?: (link: UploadLink, signal: AbortSignal) => Promise<void>;
  /** Carries out a job of `backup-jobs.ts`; undefined if the board makes no backups. */
  readonly serveBackup?: (stream: BoardStream, signal: AbortSignal) => Promise<void>;
  /** The directory with the logs of removed containers; undefined if none are kept. */
  readonly keptLogs?: () => Promise<string>;
  readonly slice: () => SliceView;
  /** The board's own address, for pods on the host network. */
  readonly hostAddress: string | undefined;
  /** Without them, the board's volumes cannot be copied. */
  readonly copies?: VolumeCopies;
  readonly paused?: PausedContainers;
  readonly log: Logger;
}
