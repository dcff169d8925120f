/** The fleet's side of a rehearsal: the real API, controllers, scheduler, slices and overview, on a store in memory. */

import type { UUID } from "node:crypto";
import type { ApiTransport } from "#api/exchange.ts";
import { leaderIdentity } from "#api/leader-identity.ts";
import { defaultServiceRange } from "#api/services/service-range.ts";
import { createApiServer } from "#apiserver/api-server.ts";
import { type EventLimits, EventStore } from "#apiserver/events/event-store.ts";
import { FleetObjects } from "#apiserver/streams/fleet-objects.ts";
import { nameAfterPrefix } from "#apiserver/streams/plugin-stream.ts";
import type { Upgrade } from "#apiserver/streams/upgrade.ts";
import { FleetPresence } from "#boards/presence/fleet-presence.ts";
import type { PresenceChannel } from "#boards/presence/presence-reporter.ts";
import { type BoardsOptions, startBoards } from "#boards/start-boards.ts";
import { VoterStreams } from "#boards/streams/voter-streams.ts";
import { applicationsLeader } from "#capabilities/applications/leader/reconcile.ts";
import { backupScheduling } from "#capabilities/backups/contract/data-search.ts";
import type { NewFleet } from "#capabilities/backups/leader/lost-boards.ts";
import { dataSearchController } from "#capabilities/backups/leader/search/reconcile.ts";
import { planBackupRestoreChanges, planRestoreChanges } from "#capabilities/backups/linux/restored-objects.ts";
import { composeLeader } from "#capabilities/compose/leader/compose-leader.ts";
import { rolloutsLeader } from "#capabilities/rollouts/leader/rollouts-leader.ts";
import { awayLeader } from "#capabilities/sites/leader/away/away-leader.ts";
import { standbysLeader } from "#capabilities/sites/leader/standbys/standbys-leader.ts";
import { createTheftFinder } from "#capabilities/theft/leader/stolen-revisions.ts";
import { updatesLeader } from "#capabilities/updates/leader/updates-leader.ts";
import { volumesLeader } from "#capabilities/volumes/leader/volumes-leader.ts";
import { ApiClient } from "#client/api-client.ts";
import type { Controller, Environment } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import type { ControllerExtension, LeaderContext } from "#controllers/controller-extension.ts";
import { deploymentController } from "#controllers/deployment/reconcile.ts";
import { garbageCollectorController } from "#controllers/garbage-collector/reconcile.ts";
import { namespaceController } from "#controllers/namespace/reconcile.ts";
import { nodeIpamController } from "#controllers/node-ipam/reconcile.ts";
import { nodeLifecycleController } from "#controllers/node-lifecycle/reconcile.ts";
import { podGcController } from "#controllers/pod-gc/reconcile.ts";
import { replicaSetController } from "#controllers/replica-set/reconcile.ts";
import { serviceAccountController } from "#controllers/service-account/reconcile.ts";
import { mergeHooks, runControllers } from "#controllers/start-controllers.ts";
import { taintEvictionController } from "#controllers/taint-eviction/reconcile.ts";
import { apiPlugins } from "#daemon/lists/api-plugins.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { telemetryExtensions } from "#daemon/lists/telemetry.ts";
import { volumeAdditions } from "#daemon/lists/volume-additions.ts";
import { epochMs } from "#lib/dates.ts";
import { MetricRegistry } from "#lib/metrics.ts";
import { type Random, seededRandom } from "#lib/random.ts";
import { overviewPath } from "#protocol/telemetry/overview.ts";
import { schedulerController } from "#scheduler/scheduler.ts";
import type { SchedulerExtension } from "#scheduler/scheduler-plugin.ts";
import type { Mutation } from "#store/types.ts";
import { Telemetry } from "#telemetry/telemetry.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { offlineSlices } from "#test/support/boards/offline-slices.ts";
import { SingleVoterStore } from "#test/support/single-voter-store.ts";
import type { LeaderPart, SavedFleet } from "../stage.ts";
import { Socket } from "./cable.ts";
import { Registry } from "./registry.ts";
import { thriftyApi } from "./thrifty-api.ts";
import type { SocketEnd } from "./voter-sockets.ts";

const leaderFacts = {
  kinds: builtInKinds,
  podCidr: "10.42.0.0/16",
  serviceRange: defaultServiceRange,
  keptPorts: [],
  caPem: "the CA of a rehearsal\n",
  apiServers: { current: () => ({ addresses: [], port: 6443 }), onChange: () => {} },
};

/** What a voter has in its memory, from its start to its loss. */
interface Run {
  readonly socket: Socket;
  readonly streams: VoterStreams;
  readonly telemetry: Telemetry;
  readonly presence: FleetPresence;
  readonly stopping: AbortController;
}

/** A backup of the state alone, restored by a user who names no surviving board. */
const withoutKeptBoards: NewFleet = {
  backup: { id: "0".repeat(64), timeMs: 0, fleet: "home", authority: "", schedule: "nightly", claims: [], groups: [] },
  backups: [],
  node: "voter",
  repository: "/backups",
  allowSystemDisk: false,
  keptBoards: [],
  isSecondFleet: false,
};

export type SimulatedLeader = LeaderContext & { readonly boardStreams: VoterStreams };

/** What a story needs beyond pods and volumes. */
export interface VoterAdditions {
  controllers?(context: ControllerContext): readonly Controller[];
  /** Replaces all controllers of the rehearsal. */
  lead?(leader: SimulatedLeader): readonly Controller[];
  readonly eventLimits?: Partial<EventLimits>;
  readonly boards?: Pick<BoardsOptions, "trustedNowMs" | "onTimeChange">;
}

export class SimulatedVoter {
  /** As the administrator. */
  readonly api: ApiTransport;
  readonly registry = new Registry();
  readonly #store: SingleVoterStore;
  readonly #environment: Environment;
  readonly #client: ApiClient;
  readonly #additions: VoterAdditions;
  readonly #objects: FleetObjects;
  readonly #parts = new Set<LeaderPart>();
  #run: Run;
  #leading = new AbortController();

  private constructor(store: SingleVoterStore, environment: Environment, additions: VoterAdditions) {
    const { clock, random } = environment;
    const events = new EventStore(clock, random, additions.eventLimits);
    const server = createApiServer({
      kinds: builtInKinds,
      plugins: apiPlugins,
      ...environment,
      store,
      events,
      newUid: () => newUid(random),
    });
    const makeThrifty = thriftyApi();
    const transport = makeThrifty(server.asTransport(administrator));
    this.api = {
      watch: (request, ended) => transport.watch(request, ended),
      request: async (request, ended) =>
        request.path === overviewPath
          ? { status: 200, body: JSON.parse(JSON.stringify(this.#run.telemetry.overview(undefined))) }
          : transport.request(request, ended),
    };
    this.#objects = new FleetObjects(server);
    this.#store = store;
    this.#environment = environment;
    this.#additions = additions;
    this.#client = new ApiClient(makeThrifty(server.asTransport(leaderIdentity)));
    this.#run = this.#serveBoards();
    this.changeLeader();
  }

  static async start(environment: Environment, additions: VoterAdditions = {}): Promise<SimulatedVoter> {
    return new SimulatedVoter(await SingleVoterStore.open(), environment, additions);
  }

  get socket(): Socket {
    return this.#run.socket;
  }

  /** Opens the stream at that path. Returns a function that serves it. Throws `ApiError`. */
  upgrade(path: string, socket: SocketEnd): Promise<() => Promise<void>> {
    const { pathname, searchParams: query } = new URL(path, "wss://voter");
    const sources = { ...this.#environment, objects: this.#objects, boards: this.#run.streams };
    const asked = { socket, query, protocol: "websocket", user: administrator.user, signal: socket.closed.signal };
    for (const stream of apiPlugins.flatMap(({ streams = [] }) => streams)) {
      const name = nameAfterPrefix(stream.prefix, pathname);
      // Only `acceptWebSocket` looks at the request and its socket, and `voter-sockets.ts` stands in for that.
      if (name !== undefined) return stream.open(sources, name, asked as unknown as Upgrade);
    }
    throw new Error(`no plugin serves ${pathname}`);
  }

  async save(): Promise<SavedFleet> {
    const { items } = await this.#store.reader.range({ prefix: "/" });
    return new Map(items.map(({ key, value }) => [key, value]));
  }

  stop(): void {
    this.#leading.abort(new Error("the voter is lost"));
    this.#run.stopping.abort(new Error("the voter is lost"));
    this.#run.streams.close();
  }

  /** Call `stop` first. The store stays the same, so revisions go on rising, as they do after a real restore. */
  async restore(saved: SavedFleet, keepsBoards: boolean): Promise<void> {
    const store = this.#store;
    const newer = [...(await this.save()).keys()].filter((key) => !saved.has(key));
    const mutations: Mutation[] = [
      ...newer.map((key) => ({ type: "delete", key }) as const),
      ...Array.from(saved, ([key, value]) => ({ type: "put", key, value }) as const),
    ];
    await store.transact({ compares: [], mutations });
    const amendments = keepsBoards
      ? await planRestoreChanges(store.reader)
      : (await planBackupRestoreChanges(store.reader, withoutKeptBoards)).mutations;
    for (const mutation of amendments) await store.transact({ compares: [], mutations: [mutation] });
    this.startAgain();
  }

  /** Call `stop` first. */
  startAgain(): void {
    this.#run = this.#serveBoards();
    this.changeLeader();
  }

  /** Forgets the store's history, as a real leader does after an hour. */
  compact(): void {
    this.#store.compact(Number.MAX_SAFE_INTEGER);
  }

  #serveBoards(): Run {
    const environment = this.#environment;
    const { self } = this.#store;
    const stopping = new AbortController();
    const socket = new Socket();
    const handlers: Parameters<PresenceChannel["onMessage"]>[0][] = [];
    const presence: PresenceChannel = {
      sendToLeader: (payload) => handlers.map((handler) => handler(self, payload)),
      onMessage: (handler) => void handlers.push(handler),
    };
    const shared = { ...environment, client: this.#client, informers: new SharedInformers(this.#client, environment) };
    const telemetry = new Telemetry(
      {
        ...shared,
        fleet: "home",
        version: "test",
        self,
        extensions: telemetryExtensions,
        facts: () => ({ leadership: { term: 1 }, voters: [] }),
        onFactsChange: () => () => {},
        boards: socket,
        voters: { sendToOthers() {}, onMessage() {}, onEnded() {} },
      },
      stopping.signal,
    );
    const fleetPresence = new FleetPresence(presence, environment.clock);
    const voters = () => [{ node: "voter", address: "10.99.0.9:8883" }];
    void startBoards(
      {
        ...shared,
        ...this.#additions.boards,
        links: socket,
        extensions: offlineSlices,
        presence,
        voters,
        onVotersChange: () => () => {},
      },
      stopping.signal,
    );
    const streams = new VoterStreams({
      boards: socket,
      voters: { others: [], send() {}, onMessage() {} },
      clock: environment.clock,
      random: seededRandom(1),
      metrics: new MetricRegistry(),
    });
    return { socket, streams, telemetry, presence: fleetPresence, stopping };
  }

  startLeaderPart(part: LeaderPart): void {
    if (this.#parts.has(part)) return;
    this.#parts.add(part);
    this.changeLeader();
  }

  /** Aborts the controllers at any point, and starts others that go on from the state in the API. */
  changeLeader(): void {
    this.#leading.abort(new Error("another voter leads"));
    this.#leading = new AbortController();
    const { signal } = this.#leading;
    const environment = this.#environment;
    const context = { ...environment, client: this.#client, informers: new SharedInformers(this.#client, environment) };
    this.#run.presence.startLeaderTerm(signal);
    const leader = {
      ...context,
      ...leaderFacts,
      presence: this.#run.presence,
      boardStreams: this.#run.streams,
      timeMs: () => epochMs(environment.clock.now()),
    };
    void runControllers(context, this.#additions.lead?.(leader) ?? this.#makeControllers(leader), signal);
  }

  #makeControllers(leader: SimulatedLeader): readonly Controller[] {
    const context: ControllerContext = leader;
    const has = (part: LeaderPart) => this.#parts.has(part);
    // Those that pods and volumes depend on. The others would only cost time.
    const extensions: readonly (ControllerExtension & SchedulerExtension)[] = [
      volumesLeader(leader, volumeAdditions),
      { controllers: [dataSearchController(context)], scheduling: backupScheduling },
      ...(has("rollouts") ? [rolloutsLeader(leader, createTheftFinder(leader.informers))] : []),
      updatesLeader(leader, this.registry.open),
      applicationsLeader(leader),
      ...(has("compose") ? [composeLeader(leader)] : []),
      ...(has("sites") ? [awayLeader(leader, "voter"), standbysLeader(leader)] : []),
    ];
    const hooks = mergeHooks(extensions);
    return [
      deploymentController(context, hooks),
      replicaSetController(context, hooks),
      nodeIpamController(context, leader.podCidr),
      nodeLifecycleController(context, this.#run.presence, hooks),
      taintEvictionController(context, hooks),
      podGcController(context),
      garbageCollectorController(context, builtInKinds),
      namespaceController(context, builtInKinds),
      serviceAccountController(context, leader.caPem),
      ...extensions.flatMap((extension) => extension.controllers),
      ...(this.#additions.controllers?.(context) ?? []),
      schedulerController(context, extensions),
    ];
  }
}

export function newUid(random: Random): UUID {
  const digits = (length: number) => Array.from({ length }, () => random.below(16).toString(16)).join("");
  return `${digits(8)}-${digits(4)}-4${digits(3)}-8${digits(3)}-${digits(12)}`;
}
