/** One run of a voter, from its start to the loss of its power: the real telemetry, history, alerts and controllers. */
import type { ApiTransport } from "#api/exchange.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { defaultServiceRange } from "#api/services/service-range.ts";
import type { PluginStore } from "#apiserver/storage/plugin-store.ts";
import { FleetPresence } from "#boards/presence/fleet-presence.ts";
import { startBoards } from "#boards/start-boards.ts";
import { composeLeader } from "#capabilities/compose/leader/compose-leader.ts";
import { historyPath } from "#capabilities/history/contract/read-history.ts";
import { alertReceiverResource } from "#capabilities/monitoring/contract/alert-receiver.ts";
import { telemetryExportResource } from "#capabilities/monitoring/contract/telemetry-export.ts";
import { serveDestinations } from "#capabilities/monitoring/leader/destinations/serve-destinations.ts";
import type { Carrier } from "#capabilities/monitoring/leader/ports.ts";
import { monitoringTelemetry } from "#capabilities/monitoring/linux/monitoring-telemetry.ts";
import { rolloutsLeader } from "#capabilities/rollouts/leader/rollouts-leader.ts";
import { awayLeader } from "#capabilities/sites/leader/away/away-leader.ts";
import { createTheftFinder } from "#capabilities/theft/leader/stolen-revisions.ts";
import { ApiClient } from "#client/api-client.ts";
import type { Controller, Environment } from "#client/controller.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import type { LeaderContext } from "#controllers/controller-extension.ts";
import { BoardTurns } from "#controllers/daemon-set/board-turns.ts";
import { daemonSetController } from "#controllers/daemon-set/reconcile.ts";
import { nodeLifecycleController } from "#controllers/node-lifecycle/reconcile.ts";
import { mergeHooks, runControllers } from "#controllers/start-controllers.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { telemetryExtensions } from "#daemon/lists/telemetry.ts";
import { openVoterHistory, type VoterHistory } from "#daemon/lists/voter-history.ts";
import { voterTelemetryCarrier } from "#daemon/voter/voter-carriers.ts";
import { VoterPresence } from "#daemon/voter/voter-presence.ts";
import { epochMs } from "#lib/dates.ts";
import { type HistoryEntry, historyEntrySchema } from "#protocol/telemetry/history-entry.ts";
import { type Leadership, type Member, NoLeaderError, type VoterId, type VoterTransport } from "#replication/ports.ts";
import { schedulerController } from "#scheduler/scheduler.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import { Telemetry } from "#telemetry/telemetry.ts";
import type { SingleVoterStore } from "#test/support/single-voter-store.ts";
import { Socket } from "../rehearsal/fleet/cable.ts";

export interface VoterWorld extends Environment {
  readonly members: readonly Member[];
  /** The state that all voters share. A voter reaches it only while `canCommit`. */
  readonly store: SingleVoterStore;
  readonly api: ApiTransport;
  readonly carrier: Carrier;
  readonly hasProbes: boolean;
  canCommit(): boolean;
  reaches(voter: string): boolean;
  send: VoterTransport["send"];
}

type Handler = Parameters<VoterTransport["onMessage"]>[0];

/** Notices a lost board only when its next ping is missing. */
class LateSocket extends Socket {
  readonly #world: Environment;
  readonly #cancels = new Map<string, () => void>();

  constructor(world: Environment) {
    super();
    this.#world = world;
  }

  override plug(...[cable]: Parameters<Socket["plug"]>): void {
    this.#cancels.get(cable.node)?.();
    super.plug(cable);
  }

  override unplug(node: string): void {
    const { clock, random } = this.#world;
    this.#cancels.set(
      node,
      clock.after(1_700 + random.below(4_500), () => super.unplug(node)),
    );
  }
}

export class ReportVoter {
  readonly member: Member;
  readonly socket: Socket;
  leadership: Leadership = { role: "follower", term: 0, leader: undefined };
  readonly #world: VoterWorld;
  readonly #stopping = new AbortController();
  readonly #handlers: Handler[] = [];
  readonly #leadershipListeners: (() => void)[] = [];
  readonly #client: ApiClient;
  readonly #history: VoterHistory;
  readonly #telemetry: Telemetry;
  readonly #presence: FleetPresence;
  #leading = new AbortController();
  /** Resolved while this voter has a leader. */
  #led = Promise.withResolvers<void>();

  constructor(member: Member, world: VoterWorld) {
    const { clock, random, log, members } = world;
    const { signal } = this.#stopping;
    this.member = member;
    this.#world = world;
    this.socket = new LateSocket(world);
    this.#client = new ApiClient(this.#gateApi());
    const store = this.#gateStore();
    const transport = {
      send: world.send,
      onMessage: (handler: Handler) => void this.#handlers.push(handler),
      onEnded() {},
      setMembers() {},
      probe: async (id: VoterId) => world.reaches(id),
    };
    const repeatsTo = async (ids: readonly string[]) => new Map(ids.map((id) => [id, world.reaches(id) ? 0 : 3]));
    const presence = new VoterPresence(member.id, { transport, ...(world.hasProbes && { repeatsTo }) }, store);
    const shared = { clock, random, log, client: this.#client, informers: new SharedInformers(this.#client, world) };
    this.#presence = new FleetPresence(presence, clock);
    this.#history = openVoterHistory(store, world, signal);
    this.#telemetry = new Telemetry(
      {
        ...shared,
        fleet: "home",
        version: "test",
        self: member.id,
        extensions: [
          ...telemetryExtensions.map((each) => (each === monitoringTelemetry ? alertsThrough(world.carrier) : each)),
          ...this.#history.extensions,
        ],
        facts: () => ({
          leadership: { term: this.leadership.term, ...(this.leader && { node: this.leader.node }) },
          voters: members,
        }),
        onFactsChange: (listener) => {
          this.#leadershipListeners.push(listener);
          return () => {};
        },
        boards: this.socket,
        voters: voterTelemetryCarrier(member.id, transport, store),
      },
      signal,
    );
    this.#history.receiveNotes(this.socket, () => undefined, signal);
    void this.#history.publish("home", this.#telemetry.outlets, signal);
    const links = {
      links: this.socket,
      presence,
      extensions: [],
      voters: () => members,
      onVotersChange: () => () => {},
    };
    void startBoards({ ...shared, ...links }, signal);
  }

  get leader(): Member | undefined {
    return this.leadership.role === "leader" ? this.member : this.leadership.leader;
  }

  receive(...message: Parameters<Handler>): void {
    for (const handler of this.#handlers) handler(...message);
  }

  setLeader(leader: Member | undefined, term: number): void {
    if (leader === this.leader && (leader === undefined || term === this.leadership.term)) return;
    this.#leading.abort(new Error("the term is over"));
    this.#leading = new AbortController();
    const { signal } = this.#leading;
    this.leadership = leader === this.member ? { role: "leader", term, signal } : { role: "follower", term, leader };
    this.#led.resolve();
    if (leader === undefined) this.#led = Promise.withResolvers();
    for (const listener of this.#leadershipListeners) listener();
    if (leader === this.member) this.#lead(signal);
  }

  stop(): void {
    this.#leading.abort(new Error("the power is cut"));
    this.#stopping.abort(new Error("the power is cut"));
  }

  /** Returns the retained topics below the fleet's root, which stay up to date until they are disposed of. */
  readTopics(): ReadonlyMap<string, string> & Disposable {
    const topics = new Map<string, string>();
    let begin = (_: boolean) => {};
    const outlet = {
      hasReaders: true,
      onReadersChange: (handler: typeof begin) => (begin = handler),
      retain(topic: string, payload: string | undefined) {
        const name = topic.split("/v1/")[1] ?? topic;
        if (payload) topics.set(name, payload);
        else topics.delete(name);
      },
      publish() {},
    };
    const remove = this.#telemetry.outlets.add(outlet, { homeAssistant: false, hasWill: false });
    begin(true);
    return Object.assign(topics, { [Symbol.dispose]: remove });
  }

  async readHistory(): Promise<HistoryEntry[]> {
    const [route] = this.#history.apiPlugins.flatMap(({ filteredRoutes }) => filteredRoutes?.[historyPath] ?? []);
    const page = await route?.({
      query: { sinceSeconds: "8640000" },
      mayList: async () => true,
      requireList: async () => {},
    });
    return historyEntrySchema.array().parse(Object(page).entries);
  }

  #lead(signal: AbortSignal): void {
    const { clock, random, log } = this.#world;
    const client = this.#client;
    this.#presence.startLeaderTerm(signal);
    const leader: LeaderContext = {
      clock,
      random,
      log,
      client,
      informers: new SharedInformers(client, this.#world),
      presence: this.#presence,
      kinds: builtInKinds,
      podCidr: "10.42.0.0/16",
      serviceRange: defaultServiceRange,
      keptPorts: [],
      caPem: "",
      apiServers: { current: () => ({ addresses: [], port: 6443 }), onChange() {} },
      timeMs: () => epochMs(clock.now()),
    };
    void runControllers(leader, makeControllers(leader, this.member.node), signal);
    const ownApi = { address: "10.99.0.1", port: 6443, serverNames: [] };
    const fail = (error: unknown) => void Promise.reject(error);
    this.#telemetry.startLeaderWork({ boardStreams, ownApi, clientAs: () => client, fail }, signal);
  }

  /** Without a leader, requests wait for one and caches fall behind. */
  #gateApi(): ApiTransport {
    const { api, canCommit, clock } = this.#world;
    const whenLed = async () => {
      while (!canCommit())
        await (this.leader ? new Promise<void>((resolve) => clock.after(500, resolve)) : this.#led.promise);
    };
    return {
      ...api,
      async request(request, signal) {
        await whenLed();
        signal?.throwIfAborted();
        return api.request(request, signal);
      },
      async *watch(request, signal) {
        for await (const event of api.watch(request, signal)) {
          await whenLed();
          yield event;
        }
      },
    };
  }

  #gateStore(): PluginStore {
    const { store, members, canCommit } = this.#world;
    const readLeadership = () => this.leadership;
    const readBarrier = async () => {
      if (!canCommit()) throw new NoLeaderError("the fleet has no leader");
    };
    return {
      reader: store.reader,
      members,
      get leadership() {
        return readLeadership();
      },
      readBarrier,
      // The shared state has no terms, and no time passes in which a fenced write could outlast its own.
      transact: ({ fence: _, ...txn }) => readBarrier().then(() => store.transact(txn)),
    };
  }
}

const boardStreams = { open: () => Promise.reject(new Error("the boards have no logs")) };

/** The program's alerts, which reach no server. */
function alertsThrough(carrier: Carrier): TelemetryExtension {
  return ({ informers, follow }) => {
    follow(alertReceiverResource);
    follow(telemetryExportResource);
    informers.for(secretResource);
    return {
      lead(context, signal) {
        const options = { ...context, client: context.clientAs(""), informers, openCarrier: async () => carrier };
        serveDestinations(options, signal).catch(context.fail);
      },
    };
  };
}

/** The controllers that a DaemonSet depends on. The others would only cost time. */
function makeControllers(leader: LeaderContext, ownBoard: string): readonly Controller[] {
  const extensions = [
    rolloutsLeader({ ...leader, boardStreams }, createTheftFinder(leader.informers)),
    composeLeader(leader),
    awayLeader(leader, ownBoard),
  ];
  const hooks = mergeHooks(extensions);
  const scheduler = schedulerController(leader, extensions);
  return [
    daemonSetController(leader, hooks, scheduler.createBound),
    ...(hooks.groupController
      ? [hooks.groupController(new BoardTurns(leader, hooks.podCreator, scheduler.createBound))]
      : []),
    nodeLifecycleController(leader, leader.presence, hooks),
    ...extensions.flatMap(({ controllers }) => controllers),
    scheduler,
  ];
}
