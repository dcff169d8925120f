/** Starts the voter in a board's process: first its ports and links, then its state, API and background work. */

import type { ApiServer } from "#apiserver/api-server.ts";
import { ClientCertificates } from "#apiserver/authentication/client-certificates.ts";
import { RemovedBoards } from "#apiserver/joining/removed-boards.ts";
import type { ApiClient } from "#client/api-client.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { delay } from "#lib/clock.ts";
import { MetricRegistry } from "#lib/metrics.ts";
import type { Board } from "#platform/board/board.ts";
import { LoopWatch } from "#platform/host/measurements/loop-watch.ts";
import { registerProcessMetrics } from "#platform/host/measurements/process-metrics.ts";
import type { ReplicatedStore, VoterId } from "#replication/ports.ts";
import { builtInKinds } from "../lists/kinds.ts";
import type { StandDown } from "../recovery/rivalry.ts";
import { VoterRecovery } from "../recovery/voter-recovery.ts";
import { VoterRekeys } from "../rekey/voter-rekeys.ts";
import { openAuditFile } from "./audit-file.ts";
import { RemovedVoters } from "./removed-voters.ts";
import { registerBlockMetrics, reportBlocks } from "./report-blocks.ts";
import { createVoterApi, openHttp, serveVoterApi } from "./voter-api.ts";
import { openKeyring } from "./voter-keyring.ts";
import { openVoterLinks } from "./voter-links.ts";
import { openVoterState } from "./voter-state.ts";
import { openTelemetryBroker, registerTelemetryMetrics, telemetryService } from "./voter-telemetry.ts";
import { startVoterWork, type VoterWork } from "./voter-work.ts";

export interface Voter {
  readonly store: ReplicatedStore;
  /** An in-process API client with administrator rights. */
  readonly client: ApiClient;
  readonly certificates: ClientCertificates;
  /** The addresses of its API and its control broker, such as `10.99.0.1:6443`. */
  readonly addresses: { readonly api: string; readonly broker: string };
  /** Sets additional control broker addresses to try, found on the LAN. */
  setFound(brokers: readonly string[]): void;
  /** Stops leading and serving, then writes the last checkpoint. */
  stop(): Promise<void>;
}

/**
 * Starts the voter. Throws `UsageError` if a port is in use, or if the stored data requires a new join. A failed start
 * closes everything, because the same process may start the voter again under another id.
 */
export async function startVoter(
  board: Board,
  id: VoterId,
  fail: (error: unknown) => void,
  standDown: StandDown = () => {},
): Promise<Voter> {
  const opened = new AsyncDisposableStack();
  try {
    return await startParts(board, id, fail, standDown, opened);
  } catch (error) {
    await opened.disposeAsync();
    throw error;
  }
}

async function startParts(
  board: Board,
  id: VoterId,
  fail: (error: unknown) => void,
  standDown: StandDown,
  opened: AsyncDisposableStack,
): Promise<Voter> {
  const { identity, directory, environment } = board;
  // Ports have their own stack, because they close first on a stop, so that no more requests arrive.
  const ports = opened.use(new AsyncDisposableStack());

  // The first use of `builtInKinds` builds all schemas in one long turn, so it comes before Raft starts.
  const kinds = builtInKinds;
  const loop = new LoopWatch();
  opened.defer(() => loop.stop());
  const endStart = loop.work.begin(() => "its start");
  const audit = await openAuditFile(board);
  opened.defer(async () => audit?.sink.close());
  const keyring = await openKeyring(directory);
  // Open all ports before the state, so that nothing has changed if one is in use.
  const removed = new RemovedBoards();
  const certificates = new ClientCertificates(removed, environment);
  const http = await openHttp(board, certificates, ports);
  const removedVoters = new RemovedVoters();
  const unfiltered = await openVoterLinks(board, id, removed, http);
  const links = { ...unfiltered, transport: removedVoters.filter(unfiltered.transport) };
  opened.defer(() => links.close());
  const access = Promise.withResolvers<ApiServer["access"]>();
  const telemetry = await openTelemetryBroker(board, { access: access.promise, certificates }, ports);
  const metrics = new MetricRegistry(loop.work);
  registerProcessMetrics(metrics);
  registerBlockMetrics(metrics, loop);
  registerTelemetryMetrics(metrics, telemetry, links.boards);

  const wasBlocked = () => loop.wasBlocked;
  const state = await openVoterState(board, id, { keyring, transport: links.transport, metrics, wasBlocked, fail });
  opened.defer(() => state.replicated.close());
  const stopping = new AbortController();
  const stop = () => stopping.abort(new Error("the board is stopping"));
  opened.defer(stop);
  await removedVoters.follow(state.replicated, environment, stopping.signal);
  await removed.read(state.store.reader);
  await certificates.read(state.store);
  // Each of the next steps loads much code, and Raft runs in between.
  const pause = () => delay(environment.clock, 0);
  await pause();
  const work = Promise.withResolvers<VoterWork>();
  const charts: VoterWork["charts"] = async (subject, range) => (await work.promise).charts(subject, range);
  const api = createVoterApi(board, state, { kinds, links, audit, metrics, charts }, opened);
  await pause();
  const events = new EventRecorder({ ...environment, client: api.client }, "voter");
  reportBlocks(loop, { ...environment, node: identity.node, events, isIdle: () => state.replicated.isIdle });
  const rekeys = new VoterRekeys(board, state.store, http);
  await rekeys.isInStep();
  void rekeys.whenInStep.then(() => access.resolve(api.server.access));
  const recovery = new VoterRecovery(board, state, removedVoters, standDown);
  await recovery.readRecord();
  const overview: VoterWork["overview"] = async (asker) => (await work.promise).overview(asker);
  await serveVoterApi(board, state, api, {
    http: { serve: (handlers) => http.serve(recovery.wrapHandlers(rekeys.wrapHandlers(handlers))) },
    telemetry: telemetryService(board, telemetry),
    metrics,
    overview,
    listBoards: async (asker) => (await work.promise).listBoards(asker),
  });
  void certificates.follow(state.store, stopping.signal);
  await pause();
  work.resolve(
    startVoterWork(
      board,
      { state, api, links, telemetry, metrics, removed, certificates, rekeys, recovery, fail },
      stopping.signal,
      opened,
    ),
  );
  endStart();
  environment.log.info("voter is up", {
    voter: id,
    api: `https://${identity.address}:${http.port}`,
    broker: links.broker,
  });

  // Disposal runs in reverse order, beginning with the last line.
  opened.defer(() => api.boardStreams.close());
  opened.use(ports.move());
  opened.defer(stop);
  return {
    store: state.store,
    client: api.client,
    certificates,
    addresses: { api: `${identity.address}:${http.port}`, broker: links.broker },
    setFound: (brokers) => links.setFound?.(brokers),
    stop: () => opened.disposeAsync(),
  };
}
