/** Runs the leader's work: initial objects, controllers and scheduler. Every write carries the leader's Raft term. */

import { leaderIdentity } from "#api/leader-identity.ts";
import { reservedBoardPorts } from "#api/services/kept-ports.ts";
import { serviceRangeOf } from "#api/services/service-range.ts";
import { ensureServiceAccountKey } from "#apiserver/authentication/service-account-key.ts";
import { ensureBootstrapObjects, ensureServiceRange } from "#apiserver/bootstrap-objects.ts";
import { ensurePrimaryKey } from "#apiserver/encryption/primary-key.ts";
import { readSuccession } from "#apiserver/joining/stored-succession.ts";
import type { FleetPresence } from "#boards/presence/fleet-presence.ts";
import { waitForReconnects } from "#boards/streams/wait-for-reconnects.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { certificateSignerController } from "#controllers/certificate-signer/reconcile.ts";
import type { ApiServersSource } from "#controllers/kubernetes-service/reconcile.ts";
import { makeControllers, runControllers } from "#controllers/start-controllers.ts";
import { backoffMs } from "#lib/backoff.ts";
import { delay } from "#lib/clock.ts";
import { hostOf } from "#lib/endpoint.ts";
import { messageOf } from "#lib/errors.ts";
import type { MetricRegistry } from "#lib/metrics.ts";
import { collectInSlices } from "#lib/pacer.ts";
import { migrationController } from "#migrations/migrate-state.ts";
import { isOnTrial } from "#migrations/migration-part.ts";
import type { Board } from "#platform/board/board.ts";
import type { Leader } from "#platform/board/leader.ts";
import { schedulerController } from "#scheduler/scheduler.ts";
import { leaderExtensions } from "../lists/controllers.ts";
import { builtInKinds } from "../lists/kinds.ts";
import { apiServersInMesh } from "../rekey/pods-api.ts";
import { handOverLeadership } from "../voter-only/hand-over.ts";
import { clientSigner, moveCaKeyToStore, recordOwnKey } from "./fleet-key.ts";
import type { VoterApi } from "./voter-api.ts";
import type { VoterState } from "./voter-state.ts";

export interface LeaderOptions {
  readonly board: Board;
  readonly state: VoterState;
  readonly api: VoterApi;
  readonly presence: FleetPresence;
  readonly metrics: MetricRegistry;
  readonly fail: (error: unknown) => void;
}

const retry = { delayMsMin: 200, delayMsMax: 5_000 };

/** Runs the leader's work in every term in which this voter leads, until `stop` is called. */
export function leadWhenElected(options: LeaderOptions): { stop(): Promise<void> } {
  const stopping = new AbortController();
  let term: Promise<void> = Promise.resolve();
  const unsubscribe = options.state.store.onLeadership((leadership) => {
    if (leadership.role !== "leader" || stopping.signal.aborted) return;
    const signal = AbortSignal.any([leadership.signal, stopping.signal]);
    const lead = () => {
      // One term's work ends before the next one's begins, so that nothing runs twice in this process.
      term = term.then(() => leadForTerm(options, leadership.term, signal)).catch(options.fail);
    };
    const { identity, environment } = options.board;
    if (identity.voterOnly) void handOverLeadership(options.state.replicated, environment, signal, lead);
    else lead();
  });
  return {
    async stop() {
      unsubscribe();
      stopping.abort(new Error("the board is stopping"));
      await term;
    },
  };
}

/** Runs the leader's work for one term, until the signal aborts. Rejects only on a bug. */
async function leadForTerm(options: LeaderOptions, term: number, signal: AbortSignal): Promise<void> {
  // Begin in a new turn of the event loop, because the election or the voter's start may have made this one long.
  await delay(options.board.environment.clock, 0);
  if (signal.aborted) return;
  const { board, api, presence, metrics } = options;
  const { store, replicated, keyring } = options.state;
  const apiServer = api.server;
  const serviceRange = serviceRangeOf(board.identity.serviceCidr);
  const environment = { ...board.environment, log: board.environment.log.with({ room: "controllers", term }) };
  environment.log.info("leading");
  const client = new ApiClient(apiServer.asTransport(leaderIdentity, term));
  await retryUntilSuccess(options, signal, async () => {
    await ensurePrimaryKey(store, keyring);
    await moveCaKeyToStore(store, board.directory);
    await recordOwnKey(store, board.identity.node, board.credentials.current.certificatePem);
    await ensureServiceAccountKey(store);
    await ensureBootstrapObjects(client.transport, apiServer.plugins);
    await ensureServiceRange(client.transport, serviceRange.cidr);
  });
  if (signal.aborted) return;
  const succession = await readSuccession(store.reader);
  presence.startLeaderTerm(signal);
  const informers = new SharedInformers(client, environment);
  const onLan = apiServersOf(options, signal);
  const { caPem } = board.credentials.current;
  const leader: Leader = {
    ...environment,
    metrics,
    client,
    informers,
    kinds: builtInKinds,
    presence,
    podCidr: board.identity.podCidr,
    serviceRange,
    keptPorts: reservedBoardPorts(board.identity.ports),
    caPem,
    foundingCaPem: succession?.foundingCaPem,
    apiServers: succession === undefined ? onLan : apiServersInMesh(onLan, store, informers),
    timeMs: () => board.time.scheduleMs,
    term,
    board,
    replicated,
    keyring,
    apiServer,
    boardStreams: waitForReconnects(api.boardStreams, environment.clock, (node) => presence.state(node) === "missing"),
  };
  // Extensions and controllers are created in slices, because the first term loads their code.
  const extensions = await collectInSlices(
    leader.clock,
    (board.confinement?.leaderExtensions ?? leaderExtensions).values().map((extend) => extend(leader)),
  );
  const scheduler = schedulerController(leader, extensions);
  const controllers = [
    ...(await collectInSlices(leader.clock, makeControllers(leader, extensions, scheduler.createBound))),
    ...api.boardJobs.leader(leader, signal).controllers,
    certificateSignerController(leader, clientSigner(store, caPem, leader.clock)),
    // A demo has no program of its own, and must not look at this machine's.
    migrationController({ ...leader, store }, async () => board.confinement === undefined && isOnTrial()),
    scheduler,
  ];
  await runControllers(leader, controllers, signal);
  environment.log.info("no longer leading");
}

/** Returns the addresses of the API servers: one on each voter, all on the same port. */
function apiServersOf({ state: { store }, board }: LeaderOptions, signal: AbortSignal): ApiServersSource {
  const hosts = () => store.members.filter(({ role }) => role === "voter").map(({ address }) => hostOf(address));
  return {
    // Endpoints cannot name the loopback address, at which a demo's voters are.
    current: () => ({ addresses: board.confinement ? [] : hosts(), port: board.identity.ports.api }),
    onChange(listener) {
      // The term may have ended while its controllers were being created.
      if (signal.aborted) return;
      signal.addEventListener("abort", store.onMembers(listener), { once: true });
    },
  };
}

async function retryUntilSuccess(
  { board }: LeaderOptions,
  signal: AbortSignal,
  attempt: () => Promise<void>,
): Promise<void> {
  const { clock, random, log } = board.environment;
  for (let failures = 0; !signal.aborted; failures += 1) {
    try {
      await attempt();
      return;
    } catch (error) {
      log.warn("cannot create the fleet's initial objects yet, retrying", { cause: messageOf(error) });
      await delay(clock, backoffMs(retry, failures, random), signal).catch(() => {});
    }
  }
}
