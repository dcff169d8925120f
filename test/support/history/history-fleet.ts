/** A voter with its API server, its telemetry and its history, which can restart, lose its term and have a wrong date. */

import { randomUUID } from "node:crypto";
import { onTestFinished } from "vitest";
import type { Identity } from "#api/exchange.ts";
import { type ApiServer, createApiServer } from "#apiserver/api-server.ts";
import { ensureBootstrapObjects } from "#apiserver/bootstrap-objects.ts";
import { type HistoryFilter, readHistory } from "#capabilities/history/contract/read-history.ts";
import { changesApiPlugin, historyApiPlugin } from "#capabilities/history/leader/api-plugin.ts";
import { followHappenings } from "#capabilities/history/leader/happenings/follow-happenings.ts";
import { problemsRecorder } from "#capabilities/history/leader/problems/record-problems.ts";
import { publishHistory } from "#capabilities/history/leader/read/publish-history.ts";
import { FleetHistory } from "#capabilities/history/leader/record/fleet-history.ts";
import { ApiClient } from "#client/api-client.ts";
import { createSender } from "#client/reply.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import { Telemetry } from "#telemetry/telemetry.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { SettableClock } from "#test/support/lib/settable-clock.ts";
import { SingleVoterStore } from "#test/support/single-voter-store.ts";

export const startMs = Date.UTC(2027, 4, 1, 20);

const ignore = () => {};

interface Run {
  readonly api: ApiServer;
  readonly history: FleetHistory;
  readonly client: ApiClient;
  readonly telemetry: Telemetry;
  readonly stopping: AbortController;
}

export class HistoryFleet {
  readonly clock = new SettableClock(startMs);
  readonly store: SingleVoterStore;
  /** The history's messages, each as its topic below the root and its title. */
  readonly published: string[] = [];
  readonly payloads: string[] = [];
  run: Run;
  #leading = new AbortController();

  readonly #extensions: readonly TelemetryExtension[];

  private constructor(store: SingleVoterStore, extensions: readonly TelemetryExtension[]) {
    this.store = store;
    this.#extensions = extensions;
    this.run = this.#start();
  }

  static async open(extensions: readonly TelemetryExtension[] = []): Promise<HistoryFleet> {
    const fleet = new HistoryFleet(await SingleVoterStore.open(), extensions);
    onTestFinished(() => fleet.#stop());
    await ensureBootstrapObjects(fleet.run.api.asTransport(administrator), []);
    await fleet.elect();
    return fleet;
  }

  /** Ends the leader's work, and starts it again from what is stored. */
  async elect(): Promise<void> {
    this.#leading.abort(new Error("another voter leads"));
    this.#leading = new AbortController();
    await this.pass(1);
    const leader = {
      boardStreams: { open: () => Promise.reject(new Error("no board is asked")) },
      ownApi: { address: "10.0.0.1", port: 6443, serverNames: [] },
      clientAs: () => this.run.client,
      fail(error: unknown) {
        throw error;
      },
    };
    this.run.telemetry.startLeaderWork(leader, this.#leading.signal);
  }

  /** The voter loses its memory, and starts again at this date. */
  async cutPower(dateMs: number): Promise<void> {
    this.#stop();
    this.clock.set(dateMs);
    this.run = this.#start();
    await this.elect();
  }

  pass(seconds: number): Promise<void> {
    return passTime(this.clock.time, seconds * 1000, Math.max(1000, seconds));
  }

  read(filter: HistoryFilter = {}, identity: Identity = administrator) {
    return readHistory(createSender(this.run.api.asTransport(identity)), filter);
  }

  #stop(): void {
    this.#leading.abort(new Error("the voter stops"));
    this.run.stopping.abort(new Error("the voter stops"));
  }

  #start(): Run {
    const { clock, store } = this;
    const stopping = new AbortController();
    const { signal } = stopping;
    const environment = { clock, random: seededRandom(1), log: silentLogger };
    const history = new FleetHistory(store, environment, signal);
    const plugins = [historyApiPlugin(history), changesApiPlugin(history, clock)];
    const api = createApiServer({ ...environment, kinds: builtInKinds, plugins, store, newUid: randomUUID });
    const client = new ApiClient(api.asTransport(administrator));
    const informers = new SharedInformers(client, environment);
    const telemetry = new Telemetry(
      {
        ...environment,
        self: store.self,
        fleet: "home",
        version: "test",
        client,
        informers,
        boards: { onTelemetry: ignore, onWill: ignore, onArrival: ignore, onPresence: ignore, connected: new Set() },
        voters: { sendToOthers: ignore, onMessage: ignore, onEnded: ignore },
        onFactsChange: () => ignore,
        extensions: [problemsRecorder(history), (context) => followHappenings(history, context), ...this.#extensions],
        facts: () => ({ leadership: { term: 1 }, voters: [] }),
      },
      signal,
    );
    void informers.run(signal);
    const publish = (topic: string, payload: string) => {
      this.published.push(`${topic.split("/v1/")[1]} ${JSON.parse(payload).title}`);
      this.payloads.push(payload);
    };
    void publishHistory(history, { ...environment, fleet: "home", outlets: { hasReaders: true, publish } }, signal);
    return { api, history, client, telemetry, stopping };
  }
}
