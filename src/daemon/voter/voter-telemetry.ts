/** A voter's public topics: their broker, the access control for readers, and their publication. */

import { podResource } from "#api/kinds/pod.ts";
import type { ApiServer } from "#apiserver/api-server.ts";
import { clientIdentity } from "#apiserver/authentication/authenticate.ts";
import type { ClientCertificates } from "#apiserver/authentication/client-certificates.ts";
import { createHostCheck } from "#apiserver/http/foreign-pages.ts";
import type { TelemetryService } from "#apiserver/telemetry/serve-telemetry.ts";
import { telemetryGate } from "#apiserver/telemetry/telemetry-gate.ts";
import { ApiClient } from "#client/api-client.ts";
import { objectKey } from "#client/object-cache.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import type { MetricRegistry } from "#lib/metrics.ts";
import type { Board } from "#platform/board/board.ts";
import { bramble } from "#platform/host/release.ts";
import { TelemetryBroker } from "#platform/mqtt/telemetry/telemetry-broker.ts";
import type { Overview } from "#protocol/telemetry/overview.ts";
import { verdictStates } from "#protocol/telemetry/verdict.ts";
import type { ReplicatedStore, VoterId, VoterTransport } from "#replication/ports.ts";
import { BrokerOutlet } from "#telemetry/broker-outlet.ts";
import type { LeaderContext, TelemetryExtension } from "#telemetry/extension.ts";
import type { FleetFacts } from "#telemetry/fleet-topics.ts";
import { Telemetry } from "#telemetry/telemetry.ts";
import { telemetryExtensions } from "../lists/telemetry.ts";
import type { VoterHistory } from "../lists/voter-history.ts";
import { openAnnouncedEntities } from "./announced-entities-file.ts";
import { credentialsTelemetry } from "./credentials-telemetry.ts";
import type { SilentSince } from "./heard-voters.ts";
import { voterTelemetryCarrier } from "./voter-carriers.ts";
import type { VoterLinks } from "./voter-links.ts";

export interface VoterTelemetryOptions {
  readonly self: VoterId;
  readonly store: ReplicatedStore;
  readonly transport: VoterTransport;
  readonly boards: VoterLinks["boards"];
  readonly shared?: VoterLinks["shared"];
  readonly client: ApiClient;
  readonly silentSince: SilentSince;
  readonly history: VoterHistory;
  readonly certificates: ClientCertificates;
  /** The extensions that share their state with the voter's API. */
  readonly extensions: readonly TelemetryExtension[];
  /** The informers of `client`, which must not have started yet. */
  readonly informers: SharedInformers;
}

/** Starts the broker; readers wait until `access` resolves. Throws `UsageError` if the port is in use. */
export async function openTelemetryBroker(
  board: Board,
  {
    access,
    certificates,
  }: { readonly access: Promise<ApiServer["access"]>; readonly certificates: ClientCertificates },
  opened: AsyncDisposableStack,
): Promise<TelemetryBroker> {
  const gate = access.then((known) => telemetryGate(known, board.identity.fleet));
  const { identity, credentials, environment } = board;
  const { clock, log } = environment;
  const broker = await TelemetryBroker.start({
    // Readers may be on other networks than the boards.
    address: "0.0.0.0",
    port: identity.ports.telemetry,
    ...board.confinement?.listensAt,
    credentials: credentials.current,
    certifiedUser: (socket) =>
      certificates.admitConnection(socket, () => socket.destroy()) ? clientIdentity(socket) : undefined,
    gate: {
      ofToken: async (token) => (await gate).ofToken(token),
      mayHear: async (reader, filter) => (await gate).mayHear(reader, filter),
    },
    clock,
    logger: log.with({ room: "telemetry" }),
  });
  opened.defer(() => broker.close());
  opened.defer(credentials.onChange((renewed) => broker.reload(renewed)));
  return broker;
}

export function registerTelemetryMetrics(
  metrics: MetricRegistry,
  broker: Pick<TelemetryBroker, "readerCount" | "messagesSent">,
  boards: Pick<VoterLinks["boards"], "connected">,
): void {
  metrics.collect(
    "bramble_telemetry_readers",
    "Connections that read the public topics from this voter.",
    () => broker.readerCount,
  );
  metrics.collect(
    "bramble_telemetry_messages_total",
    "Messages sent to readers of the public topics.",
    () => broker.messagesSent,
  );
  metrics.collect("bramble_boards_connected", "Boards connected to this voter.", () => boards.connected.size);
}

/** Registers the metrics of application health and problems. One scrape evaluates the fleet only once. */
export function registerVerdictMetrics(metrics: MetricRegistry, telemetry: Pick<Telemetry, "overview">): void {
  let overview: Overview | undefined;
  const current = () => {
    if (overview === undefined) queueMicrotask(() => (overview = undefined));
    overview ??= telemetry.overview(undefined);
    return overview;
  };
  for (const state of verdictStates) {
    const count = () => current().applications.filter(({ verdict }) => verdict.state === state).length;
    metrics.collect("bramble_applications", "Applications by their verdict.", count, { verdict: state });
  }
  metrics.collect("bramble_problems", "Entries of attention.", () => current().attention.length);
}

/** Creates the service through which browsers connect to the telemetry broker. */
export function telemetryService(
  { credentials, telemetry: { serverNames } }: Board,
  connections: TelemetryBroker,
): TelemetryService {
  return { connections, isOwnHost: createHostCheck({ certPem: credentials.current.certificatePem, serverNames }) };
}

/** Publishes the telemetry topics until the signal aborts. Must be called before the informers start. */
export function publishTelemetry(
  { identity, credentials, directory, environment, telemetry }: Board,
  broker: TelemetryBroker,
  {
    self,
    store,
    transport,
    boards,
    shared,
    client,
    informers,
    silentSince,
    certificates,
    history,
    extensions,
  }: VoterTelemetryOptions,
  signal: AbortSignal,
): Telemetry {
  const facts = (): FleetFacts => {
    const { leadership, members } = store;
    const leader = leadership.role === "leader" ? members.find(({ id }) => id === self) : leadership.leader;
    const node = leader === undefined ? {} : { node: leader.node };
    return { leadership: { ...node, term: leadership.term }, voters: members };
  };
  const voters = voterTelemetryCarrier(self, transport, store);
  // Reports only while a leader is known: a voter that can send but not receive must not appear to be alive.
  const whileLed = (payload: Uint8Array) => {
    if (facts().leadership.node !== undefined) voters.sendToOthers(payload);
  };
  const { caPem } = credentials.current;
  const hasSharedBroker = identity.sharedBroker !== undefined;
  const published = new Telemetry(
    {
      ...environment,
      log: environment.log.with({ room: "telemetry" }),
      fleet: identity.fleet,
      version: bramble.version,
      self,
      client,
      informers,
      extensions: [
        credentialsTelemetry({ caPem, hasSharedBroker, certificates }),
        ...telemetryExtensions,
        ...extensions,
        ...history.extensions,
      ],
      facts,
      silentSince,
      onFactsChange(listener) {
        const ends = [store.onMembers(listener), store.onLeadership(listener)];
        return () => {
          for (const end of ends) end();
        };
      },
      boards,
      voters: identity.voterOnly ? { ...voters, sendToOthers: whileLed } : voters,
    },
    signal,
  );
  const traits = { homeAssistant: telemetry.homeAssistant, hasWill: false };
  const entities = telemetry.homeAssistant ? openAnnouncedEntities(directory.path, environment.log) : undefined;
  published.outlets.add(broker, traits, entities);
  if (shared !== undefined) published.outlets.add(openSharedOutlet(shared, store, signal), traits, entities);
  const pods = informers.for(podResource);
  history.receiveNotes(
    boards,
    (namespace, name) => pods.cache.get(objectKey({ metadata: { namespace, name } }))?.spec.nodeName,
    signal,
  );
  void history.publish(identity.fleet, published.outlets, signal);
  return published;
}

interface LeadOptions extends Pick<LeaderContext, "boardStreams" | "ownApi" | "fail"> {
  readonly store: ReplicatedStore;
  readonly apiServer: ApiServer;
}

/** Runs the leader-only work of the telemetry extensions whenever this voter leads, until the signal aborts. */
export function leadTelemetryWhenElected(
  telemetry: Telemetry,
  { store, apiServer, ...rest }: LeadOptions,
  signal: AbortSignal,
): void {
  const unsubscribe = store.onLeadership((leadership) => {
    if (leadership.role !== "leader") return;
    const clientAs = (user: string) =>
      new ApiClient(apiServer.asTransport({ user, groups: ["system:masters"] }, leadership.term));
    telemetry.startLeaderWork({ ...rest, clientAs }, AbortSignal.any([signal, leadership.signal]));
  });
  signal.addEventListener("abort", unsubscribe, { once: true });
}

/** Creates the publisher for the shared broker. It publishes only while this voter is connected and is the leader. */
function openSharedOutlet(
  link: NonNullable<VoterLinks["shared"]>,
  store: ReplicatedStore,
  signal: AbortSignal,
): BrokerOutlet {
  const outlet = new BrokerOutlet(link);
  const look = () => {
    if (!signal.aborted) outlet.setPublishing(link.connected && store.leadership.role === "leader");
  };
  link.onConnection(look);
  signal.addEventListener("abort", store.onLeadership(look), { once: true });
  return outlet;
}
