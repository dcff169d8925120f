/** The parts of the agent that streams use. */

import type { Clock } from "#lib/clock.ts";
import type { Logger } from "#lib/logger.ts";
import type { PausedContainers } from "../pod/paused-containers.ts";
import type { PodDialler } from "../ports/network.ts";
import type { Runtime } from "../ports/runtime.ts";
import type { SliceView } from "../slice/slice-view.ts";
import type { UsageMeter } from "../usage/usage-meter.ts";
import type { StreamServers } from "./stream-servers.ts";

export interface StreamContext {
  readonly node: string;
  readonly runtime: Runtime;
  readonly dialler: PodDialler;
  /** Loaded with the first request for it. */
  readonly usage: () => Promise<UsageMeter>;
  readonly servers: StreamServers;
  /** The directory with the logs of removed containers; undefined if none are kept. */
  readonly keptLogs?: () => Promise<string>;
  readonly slice: () => SliceView;
  /** The board's own address, for pods on the host network. */
  readonly hostAddress: string | undefined;
  readonly paused?: PausedContainers;
  readonly clock: Clock;
  readonly log: Logger;
}
