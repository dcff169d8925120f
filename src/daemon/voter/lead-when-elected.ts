/** The work of the leader: initial objects, controllers and the scheduler. Its term fences every write. */

import { hash } from "node:crypto";
import { keptPortsOf } from "../../api/services/kept-ports.ts";
import { serviceRangeOf } from "../../api/services/service-range.ts";
import type { ApiServer } from "../../apiserver/api-server.ts";
import { ensureServiceAccountKey } from "../../apiserver/authentication/service-account-key.ts";
import { ensureBootstrapObjects, ensureServiceRange } from "../../apiserver/bootstrap-objects.ts";
import type { Keyring } from "../../apiserver/encryption/keyring.ts";
import { ensurePrimary } from "../../apiserver/encryption/primary-key.ts";
import type { FleetPresence } from "../../boards/presence/fleet-presence.ts";
import { pathRestoreController } from "../../capabilities/backups/leader/path-restore-controller.ts";
import type { BackupPorts } from "../../capabilities/backups/leader/ports.ts";
import { claimRestoreController } from "../../capabilities/backups/leader/restore-controller.ts";
import { backupScheduleController } from "../../capabilities/backups/leader/schedule-controller.ts";
import { lookUpImage } from "../../capabilities/images/linux/look-up-image.ts";
import { acmeAuthority } from "../../capabilities/ingress/linux/acme-authority.ts";
import { certificateFault } from "../../capabilities/ingress/linux/certificates.ts";
import { manifestSourceController } from "../../capabilities/sources/leader/reconcile.ts";
import { manifestSourcePorts } from "../../capabilities/sources/linux/manifest-source-ports.ts";
import { upgradeController } from "../../capabilities/upgrades/leader/reconcile.ts";
import { upgradePorts } from "../../capabilities/upgrades/linux/upgrade-ports.ts";
import { ApiClient } from "../../client/api-client.ts";
import { SharedInformers } from "../../client/shared-informers.ts";
import { certificateSignerController } from "../../controllers/certificate-signer/reconcile.ts";
import type { ApiServersSource } from "../../controllers/kubernetes-service/reconcile.ts";
import { makeControllers, runControllers } from "../../controllers/start-controllers.ts";
import { backoffMs } from "../../lib/backoff.ts";
import { delay } from "../../lib/clock.ts";
import { hostOf } from "../../lib/endpoint.ts";
import { messageOf } from "../../lib/errors.ts";
import type { MetricRegistry } from "../../lib/metrics.ts";
import type { Board } from "../../platform/board/board.ts";
import { boardTimeZones } from "../../platform/host/board-time-zones.ts";
import type { BoardStreams } from "../../protocol/board-stream.ts";
import type { ReplicatedStore, VoterOperations } from "../../replication/ports.ts";
import { schedulerController } from "../../scheduler/scheduler.ts";
import { builtInKinds } from "../lists/kinds.ts";
import { handOver } from "../voter-only/hand-over.ts";
import { clientSigner, handOverFleetKey, recordOwnKey } from "./fleet-key.ts";
import { lastLines } from "./last-lines.ts";

export interface LeaderOptions {
  readonly board: Board;
  readonly store: ReplicatedStore;
  /** For handing leadership on. */
  readonly replicated: ReplicatedStore & VoterOperations;
  readonly keyring: Keyring;
  readonly apiServer: ApiServer;
  readonly boardStreams: BoardStreams;
  readonly backups: BackupPorts;
  readonly presence: FleetPresence;
  readonly metrics: MetricRegistry;
  readonly fail: (error: unknown) => void;
}

const identity = { user: "system:bramble-controller", groups: ["system:masters"] };
const retry = { delayMsMin: 200, delayMsMax: 5_000 };

/** From now on, whenever this voter leads, until stopped. */
export function leadWhenElected(options: LeaderOptions): { stop(): Promise<void> } {
  const stopping = new AbortController();
  let term: Promise<void> = Promise.resolve();
  const unsubscribe = options.store.onLeadership((leadership) => {
    if (leadership.role !== "leader" || stopping.signal.aborted) return;
    const signal = AbortSignal.any([leadership.signal, stopping.signal]);
    const lead = () => {
      // One term's work ends before the next one's begins, so that nothing runs twice in this process.
      term = term.then(() => leadTerm(options, leadership.term, signal)).catch(options.fail);
    };
    const { identity, environment } = options.board;
    if (identity.voterOnly) void handOver(options.replicated, environment, signal, lead);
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

/** Ends when the signal aborts; rejects on a bug alone. */
async function leadTerm(options: LeaderOptions, term: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return;
  const { board, apiServer, presence } = options;
  const environment = { ...board.environment, log: board.environment.log.with({ room: "controllers", term }) };
  environment.log.info("leading");
  const client = new ApiClient(apiServer.asTransport(identity, term));
  await untilDone(options, signal, async () => {
    await ensurePrimary(options.store, options.keyring);
    await handOverFleetKey(options.store, board.directory);
    await recordOwnKey(options.store, board.identity.node, board.credentials.current.certificatePem);
    await ensureServiceAccountKey(options.store);
    await ensureBootstrapObjects(client.transport, apiServer.plugins);
    await ensureServiceRange(client.transport, serviceRangeOf(board.identity.serviceCidr).cidr);
  });
  if (signal.aborted) return;
  presence.lead(signal);
  const context = {
    ...environment,
    metrics: options.metrics,
    client,
    informers: new SharedInformers(client, environment),
  };
  const controllers = [
    ...makeControllers(context, {
      kinds: builtInKinds,
      timeZones: boardTimeZones(),
      presence,
      keptPorts: keptPortsOf(board.identity.ports),
      podCidr: board.identity.podCidr,
      serviceRange: serviceRangeOf(board.identity.serviceCidr),
      caPem: board.credentials.current.caPem,
      apiServers: apiServersOf(options, signal),
      lastLines: (pod, container, ended) => lastLines(options.boardStreams, pod, container, ended),
      timeMs: () => board.time.scheduleMs,
      sha256: (text) => hash("sha256", text),
      certificateFault: ({ data = {} }, hosts) => certificateFault(data, hosts, context.clock.nowMs()),
      certificateAuthority: acmeAuthority({ ...environment, directory: "/run/bramble/acme" }),
    }),
    certificateSignerController(context, clientSigner(options.store, board.credentials.current.caPem, context.clock)),
    manifestSourceController(context, manifestSourcePorts(board, apiServer, term)),
    backupScheduleController(context, options.backups),
    claimRestoreController(context, options.backups),
    pathRestoreController(context, options.backups),
    upgradeController(context, upgradePorts(board, options.replicated)),
    schedulerController(context, lookUpImage),
  ];
  await runControllers(context, controllers, signal);
  environment.log.info("no longer leading");
}

/** Every voter serves the API on its own board, on one port. */
function apiServersOf({ store, board }: LeaderOptions, signal: AbortSignal): ApiServersSource {
  const hosts = () => store.members.filter(({ role }) => role === "voter").map(({ address }) => hostOf(address));
  return {
    current: () => ({ addresses: hosts(), port: board.identity.ports.api }),
    onChange(listener) {
      signal.addEventListener("abort", store.onMembers(listener), { once: true });
    },
  };
}

async function untilDone({ board }: LeaderOptions, signal: AbortSignal, attempt: () => Promise<void>): Promise<void> {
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
