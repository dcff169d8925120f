/** A voter's API: its server, the streams to its boards, and everything else that its HTTPS port offers. */

import { randomUUID } from "node:crypto";
import type { KindTable } from "#api/kind-table.ts";
import { configMapResource } from "#api/kinds/config-map.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { parseVoterOnlyRecord, voterOnlyRecordName } from "#api/rules/voter-only.ts";
import { type ApiServer, createApiServer } from "#apiserver/api-server.ts";
import type { AuditOptions } from "#apiserver/audit/audit-log.ts";
import type { ClientCertificates } from "#apiserver/authentication/client-certificates.ts";
import { EventExchange } from "#apiserver/events/event-exchange.ts";
import { EventStore } from "#apiserver/events/event-store.ts";
import { createHttpListener, type HttpListener, type TlsFiles } from "#apiserver/http/http-listener.ts";
import { serveHttp } from "#apiserver/http/serve-http.ts";
import { createApprovalService } from "#apiserver/joining/approval/approval-service.ts";
import { createJoinService } from "#apiserver/joining/join-service.ts";
import { readSuccession } from "#apiserver/joining/stored-succession.ts";
import { createOperations, type OperationsOptions } from "#apiserver/operations/operations.ts";
import type { TelemetryService } from "#apiserver/telemetry/serve-telemetry.ts";
import { VoterStreams } from "#boards/streams/voter-streams.ts";
import { waitForReconnects } from "#boards/streams/wait-for-reconnects.ts";
import { ApiClient } from "#client/api-client.ts";
import { isNotFound } from "#client/refusal.ts";
import type { MetricRegistry } from "#lib/metrics.ts";
import type { Board } from "#platform/board/board.ts";
import { HttpsExtensionTransport } from "#platform/host/clients/extension-transport.ts";
import { openDashboardAssets } from "#platform/host/dashboard-assets.ts";
import type { BoardPki } from "#platform/host/fleet-directory.ts";
import { bramble } from "#platform/host/release.ts";
import { secureRandom } from "#platform/host/secure-random.ts";
import { certificateSha256 } from "#platform/pki/fingerprint.ts";
import { hashCsrKey } from "#platform/pki/fleet-authority.ts";
import { apiPlugins } from "../lists/api-plugins.ts";
import { type ChartsReader, chartsPlugin } from "../lists/charts.ts";
import { ownerAnnotations } from "../lists/owner-annotations.ts";
import { openVoterBoardJobs, type VoterBoardJobs } from "../lists/voter-board-jobs.ts";
import { openVoterHistory, type VoterHistory } from "../lists/voter-history.ts";
import { rekeyPlugin } from "../rekey/rekey-plugin.ts";
import { BoardAgent } from "../voter-only/board-agent.ts";
import { openStoredAuthority } from "./fleet-key.ts";
import { type SilentSince, trackVoterSilence } from "./heard-voters.ts";
import { prebuiltOpenApi } from "./prebuilt-openapi.ts";
import { voterStreamCarrier } from "./voter-carriers.ts";
import { setVoterInvitation } from "./voter-invitations.ts";
import type { VoterLinks } from "./voter-links.ts";
import type { VoterState } from "./voter-state.ts";

export interface VoterApi {
  readonly server: ApiServer;
  /** An in-process API client with administrator rights. */
  readonly client: ApiClient;
  readonly boardStreams: VoterStreams;
  readonly silentSince: SilentSince;
  readonly history: VoterHistory;
  readonly boardJobs: VoterBoardJobs;
}

/**
 * Listens on the API port; requests wait or get 503 until `serveVoterApi` is called. Throws `UsageError` if the port is in
 * use.
 */
export async function openHttp(
  { identity, credentials, confinement, environment: { clock, log } }: Board,
  certificates: ClientCertificates,
  opened: AsyncDisposableStack,
): Promise<HttpListener> {
  const http = createHttpListener({
    tls: toTlsFiles(credentials.current),
    address: "0.0.0.0",
    port: identity.ports.api,
    ...confinement?.listensAt,
    clock,
    removed: certificates,
    log: log.with({ room: "http" }),
  });
  await http.listen();
  opened.defer(() => http.close());
  opened.defer(credentials.onChange((renewed) => http.setTls(toTlsFiles(renewed))));
  return http;
}

interface ApiParts {
  readonly kinds: KindTable;
  readonly links: VoterLinks;
  readonly audit: AuditOptions | undefined;
  readonly metrics: MetricRegistry;
  readonly charts: ChartsReader;
}

export function createVoterApi(
  { identity, credentials, confinement, environment: { clock, random, log } }: Board,
  { id, store }: VoterState,
  { kinds, links, audit, metrics, charts }: ApiParts,
  opened: AsyncDisposableStack,
): VoterApi {
  const { transport } = links;
  const events = new EventStore(clock, secureRandom);
  opened.defer(() => events.close());
  const exchange = new EventExchange({ self: id, events, transport, fleet: store, clock, random });
  opened.defer(() => exchange.close());
  const voters = voterStreamCarrier(id, transport, store);
  const boardStreams = new VoterStreams({ boards: links.boards, voters, clock, random, metrics });
  const extensionTransport = new HttpsExtensionTransport(identity.voterOnly && { agent: new BoardAgent(boardStreams) });
  opened.defer(() => extensionTransport.close());
  const silentSince = trackVoterSilence(store, transport, clock);
  const closing = new AbortController();
  opened.defer(() => closing.abort(new Error("the voter stops")));
  const history = openVoterHistory(store, { clock, log }, closing.signal);
  const boardJobs = openVoterBoardJobs(boardStreams, log, closing.signal);
  const server = createApiServer({
    kinds,
    plugins: [
      ...apiPlugins,
      ...history.apiPlugins,
      chartsPlugin(charts),
      boardJobs.apiPlugin,
      ...(confinement ? [confinement.apiPlugin] : []),
    ],
    hearsVoter: (voterId) => silentSince(voterId) === undefined,
    extensionTransport: confinement?.extensionTransport ?? extensionTransport,
    signFrontProxy: async () =>
      (await openStoredAuthority(store, credentials.current.caPem, clock, identity.serviceCidr)).signFrontProxy(),
    serviceCidr: identity.serviceCidr,
    boards: boardStreams,
    store,
    events,
    ...(audit !== undefined && { audit }),
    clock,
    random,
    log: log.with({ room: "apiserver" }),
    newUid: randomUUID,
  });
  const client = new ApiClient(
    server.asTransport({ user: `system:voter:${identity.node}`, groups: ["system:masters"] }),
  );
  return { server, client, boardStreams, silentSince, history, boardJobs };
}

interface HttpParts extends Pick<OperationsOptions, "overview" | "listBoards"> {
  readonly http: Pick<HttpListener, "serve">;
  readonly telemetry: TelemetryService;
  readonly metrics: MetricRegistry;
}

/** Starts answering requests on `http`. */
export async function serveVoterApi(
  board: Board,
  state: VoterState,
  { server, client, boardStreams }: VoterApi,
  { http, telemetry, metrics, overview, listBoards }: HttpParts,
): Promise<void> {
  const { identity, credentials, environment, time } = board;
  const { keyring, replicated, store } = state;
  const { clock, log } = environment;
  const { fleet, ports, podCidr, serviceCidr, sharedBroker } = identity;
  const { caPem } = credentials.current;
  const joiningOptions = {
    store,
    openAuthority: () => openStoredAuthority(store, caPem, clock, serviceCidr),
    fleet,
    podCidr,
    ...(serviceCidr !== undefined && { serviceCidr }),
    apiPort: ports.api,
    brokerPort: ports.mqtt,
    ...(sharedBroker !== undefined && { sharedBroker }),
    encryptionKeys: () => keyring.text,
    trustedNowMs: () => time.trustedNowMs,
    clock,
    log: log.with({ room: "joining" }),
  };
  const tellInvited = (node: string, isInvited: boolean) => setVoterInvitation(client, node, isInvited);
  const approval = createApprovalService({
    ...joiningOptions,
    api: client.transport,
    hashCsrKey,
    ownerAnnotations,
    tellInvited,
    newUid: randomUUID,
  });
  const joining = createJoinService(joiningOptions, approval.answerAsker);
  const assets = await openDashboardAssets();
  const facts = { fleet, version: bramble.version, caSha256: certificateSha256(caPem) };
  serveHttp(http, {
    apiServer: server,
    ...(assets !== undefined && {
      dashboard: { assets, facts: { ...facts, ...(board.confinement && { isDemo: true }) } },
    }),
    boardStreams,
    build: { version: bramble.version, gitCommit: bramble.commit },
    prebuiltOpenApi,
    join: (body) => joining.join(body),
    firstSignIn: () => board.directory.readFirstSignIn(),
    operations: createOperations({
      ...joiningOptions,
      store: replicated,
      providerTokens: server.access.providerTokens,
      overview,
      listBoards,
      pluginSources: {
        api: client.transport,
        boards: waitForReconnects(boardStreams, clock),
        node: identity.node,
        foundingCaSha256: async () => certificateSha256((await readSuccession(store.reader))?.foundingCaPem ?? caPem),
      },
      plugins: [rekeyPlugin({ board, state, client }), approval.plugin, ...server.plugins],
      keyring,
      caPem,
      version: bramble.version,
      tellInvited,
      deleteNode: (node) => deleteNode(client, node),
    }),
    metrics,
    telemetry,
    clock,
    log: log.with({ room: "http" }),
  });
}

/** Deletes a board's Node, or the ConfigMap that represents a voter-only machine. */
async function deleteNode(client: ApiClient, name: string): Promise<void> {
  try {
    const record = await client.find(configMapResource, voterOnlyRecordName(name));
    if (record !== undefined && parseVoterOnlyRecord(record) !== undefined)
      await client.delete(configMapResource, record.metadata);
    await client.delete(nodeResource, { name });
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
}

function toTlsFiles({ certificatePem, keyPem, caPem }: BoardPki): TlsFiles {
  return { certPem: certificatePem, keyPem, caPem };
}
