/** How a capability adds problems and fields to the public topics. `daemon/lists/telemetry.ts` lists the extensions. */

import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import type { ApiClient } from "#client/api-client.ts";
import type { Environment } from "#client/controller.ts";
import type { ObjectCache } from "#client/object-cache.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import type { Clock } from "#lib/clock.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import type { BoardTelemetry } from "#protocol/telemetry/carriers.ts";
import type { FleetSummary } from "#protocol/telemetry/fleet-summary.ts";
import type { NodeHistory } from "#protocol/telemetry/node-telemetry.ts";
import type { ClaimOverview, Overview } from "#protocol/telemetry/overview.ts";
import type { TelemetryTopic } from "#protocol/telemetry/topics.ts";
import type { ClaimTelemetry, PodTelemetry } from "#protocol/telemetry/workload-telemetry.ts";
import type { WorkloadAdditions } from "./applications.ts";
import type { AttentionListener } from "./attention/attention-watch.ts";
import type { TroubleSource } from "./attention/plan.ts";
import type { ProblemAges } from "./attention/problem-ages.ts";
import type { BoardStates } from "./availability/board-states.ts";
import type { LeaderWatch } from "./availability/leader-watch.ts";
import type { Outlets } from "./outlets.ts";
import type { FleetView, UnknownBoard } from "./topics/fleet-view.ts";
import type { Application } from "./verdicts/application.ts";

/** Creates a capability's additions to telemetry. Called once on each voter, before the informers run. */
export type TelemetryExtension = (context: ExtensionContext) => TelemetryAdditions;

/** Watches a kind. Each change rechecks the problems, and republishes the topics that `topicsOf` returns. */
export type Follow = <T extends ApiObject>(
  resource: Resource<T>,
  topicsOf?: (object: T) => Iterable<TelemetryTopic>,
) => ObjectCache<T>;

export interface ExtensionContext {
  readonly clock: Clock;
  /** The name of this voter's board. */
  readonly ownBoard: string;
  /** For reading Kubernetes' own kinds, which are already watched. */
  readonly informers: SharedInformers;
  readonly boards: Pick<BoardStates, "copyAges" | "presenceOf" | "telemetryOf">;
  readonly leaders: Pick<LeaderWatch, "succession">;
  readonly problemAges: Pick<ProblemAges, "recall">;
  readonly follow: Follow;
  /** Publishes topics again, after a change of something other than an object. */
  readonly republish: (topics: Iterable<TelemetryTopic>) => void;
}

export interface TelemetryAdditions extends TroubleSource, WorkloadAdditions {
  /** Called on every voter with each message of a board's measurements. */
  measured?(board: string, telemetry: BoardTelemetry): void;
  /** The payload of a board's topic `history`. */
  nodeHistory?(board: string): NodeHistory | undefined;
  /** The topics that only this capability has. They are published again when a board comes or goes. */
  listOwnTopics?(): Iterable<TelemetryTopic>;
  /** The payload of one of these; undefined for any other topic. */
  ownPayload?(topic: TelemetryTopic): object | undefined;
  fleetFields?(): Partial<FleetSummary>;
  podFields?(pod: Pod): Partial<PodTelemetry>;
  claimFields?(claim: PersistentVolumeClaim, volume: PersistentVolume | undefined): Partial<ClaimTelemetry>;
  overviewFields?(
    view: FleetView,
    applications: readonly Application[],
  ): Pick<Overview, "upgrade" | "paths" | "directories" | "sites" | "bridges">;
  /** Finds the offline boards whose applications are Unknown instead of Down, by name. */
  findUnknownBoards?(view: FleetView): ReadonlyMap<string, UnknownBoard>;
  /** Whether the claim only ties pods to a board, so that no data is lost with it. */
  holdsNoData?(claim: PersistentVolumeClaim): boolean;
  /** Whether no person has chosen the size of the claim, so that only its disk can be full. */
  hasNoSize?(claim: PersistentVolumeClaim): boolean;
  claimOverviewFields?(claim: PersistentVolumeClaim, volume: PersistentVolume, view: FleetView): Partial<ClaimOverview>;
  /** Starts work that only the leader does. The signal aborts when the term ends. */
  lead?(context: LeaderContext, signal: AbortSignal): void;
}

export interface LeaderContext extends Environment {
  readonly fleet: string;
  readonly telemetry: {
    readonly outlets: Outlets;
    /** A patient listener may hear of a change some seconds late, which spares a busy leader. */
    watchAttention(listener: AttentionListener, options?: { readonly isPatient: boolean }): () => void;
  };
  readonly boardStreams: BoardStreams;
  /** Where browsers reach this voter. */
  readonly ownApi: { readonly address: string; readonly port: number; readonly serverNames: readonly string[] };
  /** A client with all rights, whose writes are fenced by the leader's term. */
  readonly clientAs: (user: string) => ApiClient;
  /** Called with an unexpected error. */
  readonly fail: (error: unknown) => void;
}

/** Merges the fields that the extensions add to one payload, in the order of the list. */
export function addedFields<T extends object>(
  additions: readonly TelemetryAdditions[],
  fieldsOf: (each: TelemetryAdditions) => T | undefined,
): Partial<T> {
  return Object.assign({}, ...additions.map(fieldsOf));
}
