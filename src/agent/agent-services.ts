/** The services that the agent shares with a board's other parts. */

import type { Endpoint } from "#lib/endpoint.ts";
import type { MetricFamily } from "#lib/metrics.ts";
import { defineFeed, defineLatest, defineService, defineServiceList } from "#lib/parts/part-service.ts";
import type { BoardJobSummary } from "#protocol/board-job-summary.ts";
import type { BridgeTelemetry } from "#protocol/telemetry/bridge-telemetry.ts";
import type { VolumeUse } from "#protocol/telemetry/carriers.ts";
import type { DiskWrites, UplinkUse } from "#protocol/telemetry/node-telemetry.ts";
import type { SpareSpace } from "./disk/spare-space.ts";
import type { OpenExtension } from "./extension.ts";
import type { NameResolution } from "./pod/pod-files.ts";
import type { Agent } from "./start-agent.ts";
import type { StreamServers } from "./streams/stream-servers.ts";
import type { ClaimDriver } from "./volumes/claim-driver.ts";

/**
 * The agent publishes all Services and policies once, soon after it starts, and then only changes. A subscriber must
 * therefore start first, by listing this service in `startsBefore`.
 */
export const podsService = defineService<BoardPods>("pods");
export type BoardPods = Pick<Agent, "shutDownPods" | "isPodReady" | "whenPodsStarted">;

export const claimDriverService = defineService<ClaimDriver>("claim driver");

export const spareSpaceService = defineService<SpareSpace>("spare space");

export const streamServersList = defineServiceList<StreamServers>("stream servers");

/** Provides the disk usage of volumes for the board's measurements. */
export const volumeUseService = defineService<() => Promise<readonly VolumeUse[]>>("use of volumes");
export const uplinkUseService = defineService<() => UplinkUse>("use of the uplink");
export const diskWritesService = defineService<() => DiskWrites | undefined>("writes to the disk");
export const bridgeFiguresService = defineService<() => BridgeTelemetry[]>("figures of bridges");

/** Changes whenever the board has news about its BoardJobs. Undefined while it has none. */
export const jobsMarkFeed = defineLatest<string | undefined>("mark of BoardJobs", undefined);
export const jobSummariesFeed = defineLatest<() => readonly BoardJobSummary[]>("summaries of BoardJobs", () => []);

/** Further metrics of the board. Each function is called for each scrape. */
export const metricSourcesList = defineServiceList<() => readonly MetricFamily[]>("sources of metrics");

/** Removes expendable data until the file system of `path` has `bytes` free, or no such data is left. */
export type MakeSpace = (path: string, bytes: number) => Promise<unknown>;
export const makeSpaceService = defineService<MakeSpace>("making space");

/** The agent calls the hooks of its extensions in the order in which their parts start. */
export const agentExtensionList = defineServiceList<OpenExtension>("extensions of the agent");

export const nameResolutionFeed = defineLatest<NameResolution>("name resolution", {
  clusterDns: undefined,
  boardResolvConf: "",
});

/** Whether pods must wait for a name server that is still starting. */
export const awaitsNamesFeed = defineLatest("waiting for names", false);

/** Bytes that this process has sent or received. Uploads count as streams, too. `saved` bytes did not have to travel. */
export interface Traffic {
  readonly kind: "registry" | "otherSite" | "upload" | "telemetry" | "streams" | "saved";
  readonly bytes: number;
}
export const trafficFeed = defineFeed<Traffic>("traffic");

/** The address of each broker to which an MqttBridge is about to connect. Its traffic is counted as readings. */
export const bridgeDestinationFeed = defineFeed<Endpoint>("destinations of bridges");
