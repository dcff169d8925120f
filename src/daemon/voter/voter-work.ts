/** A voter's background work: serving its boards, publishing telemetry, following new keys, and leading when elected. */

import { ApiError } from "#api/api-error.ts";
import type { ClientCertificates } from "#apiserver/authentication/client-certificates.ts";
import { followKeys } from "#apiserver/encryption/follow-keys.ts";
import type { RemovedBoards } from "#apiserver/joining/removed-boards.ts";
import type { OperationsOptions } from "#apiserver/operations/operations.ts";
import { FleetPresence } from "#boards/presence/fleet-presence.ts";
import { startBoards } from "#boards/start-boards.ts";
import type { Environment } from "#client/controller.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { messageOf } from "#lib/errors.ts";
import type { MetricRegistry } from "#lib/metrics.ts";
import type { Board } from "#platform/board/board.ts";
import { bramble } from "#platform/host/release.ts";
import type { TelemetryBroker } from "#platform/mqtt/telemetry/telemetry-broker.ts";
import { type ChartsReader, openCharts } from "../lists/charts.ts";
import { sliceExtensions } from "../lists/slices.ts";
import type { VoterRecovery } from "../recovery/voter-recovery.ts";
import type { VoterRekeys } from "../rekey/voter-rekeys.ts";
import { leadWhenElected } from "./lead-when-elected.ts";
import type { VoterApi } from "./voter-api.ts";
import { voterNoteCarrier, voterTelemetryCarrier } from "./voter-carriers.ts";
import { missingKeyError } from "./voter-keyring.ts";
import type { VoterLinks } from "./voter-links.ts";
import { VoterPresence } from "./voter-presence.ts";
import type { VoterState } from "./voter-state.ts";
import { leadTelemetryWhenElected, publishTelemetry, registerVerdictMetrics } from "./voter-telemetry.ts";

export interface VoterWorkOptions {
  readonly state: VoterState;
  readonly api: VoterApi;
  readonly links: VoterLinks;
  readonly telemetry: TelemetryBroker;
  readonly metrics: MetricRegistry;
  readonly removed: RemovedBoards;
  readonly certificates: ClientCertificates;
  readonly rekeys: VoterRekeys;
  readonly recovery: VoterRecovery;
  readonly fail: (error: unknown) => void;
}

export type VoterWork = Pick<OperationsOptions, "overview" | "listBoards"> & { readonly charts: ChartsReader };

const syncMsMax = 5_000;

/** Runs until `signal` aborts. Disposing of `opened` waits for the work to end. */
export function startVoterWork(
  board: Board,
  { state, api, links, telemetry, metrics, removed, certificates, rekeys, recovery, fail }: VoterWorkOptions,
  signal: AbortSignal,
  opened: AsyncDisposableStack,
): VoterWork {
  const { directory, environment, time } = board;
  const { clock, log } = environment;
  const { id, store, replicated, keyring } = state;
  const { client, silentSince, history } = api;
  const channel = new VoterPresence(id, links, store);
  const presence = new FleetPresence(channel, clock);
  const work: Environment = { ...environment, log: log.with({ room: "boards" }) };
  const informers = new SharedInformers(client, work);
  const { transport, shared, boards } = links;
  const voters = voterTelemetryCarrier(id, transport, store);
  const otherVoterCount = () => store.members.filter((member) => member.id !== id).length;
  const charts = openCharts(board, { informers, voters, otherVoterCount }, signal);
  opened.defer(() => charts.close());
  const options = {
    self: id,
    store,
    transport,
    boards,
    client,
    informers,
    silentSince,
    history,
    certificates,
    extensions: [charts.extension, ...api.boardJobs.extensions],
    ...(shared !== undefined && { shared }),
  };
  const published = publishTelemetry(board, telemetry, options, signal);
  registerVerdictMetrics(metrics, published);
  const serving = startBoards(
    {
      ...work,
      client,
      informers,
      links: boards,
      presence: channel,
      notes: voterNoteCarrier(id, transport, store),
      extensions: [...(board.confinement?.sliceExtensions ?? sliceExtensions), api.boardJobs.slices],
      previousVersion: bramble.previousVersion,
      trustedNowMs: () => time.trustedNowMs,
      onTimeChange: (listener) => time.onChange(listener),
      voters: () =>
        rekeys.isRekeyed ? store.members.map((member) => ({ ...member, isRekeyed: true })) : store.members,
      formerVoters: () => recovery.formerVoters,
      onVotersChange(listener) {
        const unsubscribers = [store.onMembers(listener), recovery.onFormerVoters(listener)];
        return () => {
          for (const unsubscribe of unsubscribers) unsubscribe();
        };
      },
    },
    signal,
  );
  opened.defer(() => serving.catch((error: unknown) => log.debug("boards ended", { reason: messageOf(error) })));
  serving.catch((error: unknown) => fail(error));
  links.serveBoards();
  void rekeys.follow(signal);
  recovery.follow({ presence }, signal);
  // During a rekey a missing key is no error, because the new key arrives only when the voter restarts.
  const onMissing = (keyId: string) =>
    void rekeys.isInStep().then((isInStep) => isInStep && fail(missingKeyError(directory, keyId)), fail);
  void followKeys(
    { store: replicated, self: id, keyring, onMissing, clock, log: log.with({ room: "encryption" }) },
    signal,
  );
  void removed.follow({ reader: store.reader, clock, log: log.with({ room: "joining" }) }, signal);
  const leading = leadWhenElected({ board, state, api, presence, metrics, fail });
  opened.defer(() => leading.stop());
  const { address, ports } = board.identity;
  const ownApi = { address, port: ports.api, serverNames: board.telemetry.serverNames };
  const { server: apiServer, boardStreams } = api;
  leadTelemetryWhenElected(published, { store, apiServer, boardStreams, ownApi, fail }, signal);
  informers.whenSynced(signal).then(
    () => charts.start(),
    // The voter is stopping.
    () => {},
  );
  const whenSynced = () =>
    informers.whenSynced(AbortSignal.any([signal, AbortSignal.timeout(syncMsMax)])).catch(() => {
      throw ApiError.serviceUnavailable("this voter has not read the fleet's state yet: try again");
    });
  return {
    async charts(subject, range) {
      await whenSynced();
      return charts.read(subject, range);
    },
    async listBoards(asker) {
      await whenSynced();
      return published.listBoards(asker);
    },
    async overview(asker) {
      await whenSynced();
      return published.overview(asker);
    },
  };
}
