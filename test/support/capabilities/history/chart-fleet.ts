/** Voters with charts, on one API server in this process. Each has a real file, and counts its writes. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import type { Excerpt } from "#capabilities/history/leader/charts/excerpt.ts";
import { FleetCharts } from "#capabilities/history/leader/charts/fleet-charts.ts";
import { DiskChartsFile } from "#capabilities/history/linux/charts-file.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import type { PodUsage } from "#protocol/telemetry/carriers.ts";
import type { NodeMetrics } from "#protocol/telemetry/node-telemetry.ts";
import { Telemetry } from "#telemetry/telemetry.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { makeNode } from "#test/support/client/objects.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";

type Handler = (from: string, payload: Uint8Array) => void;

class CountingFile extends DiskChartsFile {
  writes = 0;

  override async append(excerpts: Iterable<Excerpt>): Promise<void> {
    await super.append(excerpts);
    this.writes += 1;
  }

  override async rewrite(excerpts: Iterable<Excerpt>): Promise<void> {
    await super.rewrite(excerpts);
    this.writes += 1;
  }
}

const boards = ["b1", "b2"];

export class ChartFleet {
  readonly clock = new VirtualClock(Date.parse("2027-01-01T00:00:00Z"));
  readonly client: ApiClient;
  /** The handlers of the voters that run. */
  readonly #voters = new Map<string, { readonly ofBoards: Handler[]; readonly ofVoters: Handler[] }>();

  private constructor(client: ApiClient) {
    this.client = client;
  }

  /** The fleet has the boards `b1` and `b2`. */
  static async open(): Promise<ChartFleet> {
    const client = new ApiClient((await TestApi.open()).api.asTransport(administrator));
    for (const name of boards) {
      const node = await client.create(nodeResource, { ...makeNode(name), metadata: { name } });
      await client.updateStatus(nodeResource, { ...node, status: makeNode(name).status });
    }
    return new ChartFleet(client);
  }

  /** The first running voter hears the board, and tells the others. */
  measure(board: string, fields: Partial<NodeMetrics> = {}, usage: readonly PodUsage[] = []): void {
    const metrics: NodeMetrics = {
      measured: new Date(this.clock.nowMs()).toISOString(),
      uptimeSeconds: 1,
      load1: 0.5,
      memory: { usedBytes: 2 ** 30, totalBytes: 2 ** 32 },
      disk: { usedBytes: 2 ** 33, totalBytes: 10 * 2 ** 33 },
      link: { receivedBytes: 0, sentBytes: 0 },
      pods: usage.length,
      ...fields,
    };
    const [first] = this.#voters.values();
    for (const handler of first?.ofBoards ?? []) handler(board, Buffer.from(JSON.stringify({ metrics, usage })));
  }

  async startVoter(self: string, dataDir = makeDataDir()) {
    const ending = new AbortController();
    const cutPower = () => {
      if (!ending.signal.aborted) this.#voters.delete(self);
      ending.abort(new Error("the voter has ended"));
    };
    onTestFinished(cutPower);
    const own = { ofBoards: [] as Handler[], ofVoters: [] as Handler[] };
    this.#voters.set(self, own);
    const environment = { clock: this.clock, random: seededRandom(1), log: silentLogger };
    const informers = new SharedInformers(this.client, environment);
    const voters = {
      sendToOthers: (payload: Uint8Array) => {
        for (const [id, { ofVoters }] of this.#voters)
          if (id !== self) for (const hear of ofVoters) hear(self, payload);
      },
      onMessage: (handler: Handler) => void own.ofVoters.push(handler),
      onEnded: () => {},
    };
    const file = new CountingFile(dataDir);
    const otherVoterCount = () => this.#voters.size - 1;
    const charts = new FleetCharts({ ...environment, informers, voters, file, otherVoterCount }, ending.signal);
    const telemetry = new Telemetry(
      {
        ...environment,
        self,
        fleet: "home",
        version: "0.1.0",
        client: this.client,
        informers,
        boards: {
          onTelemetry: (handler) => own.ofBoards.push(handler),
          onWill: () => {},
          onArrival: () => {},
          onPresence: () => {},
          connected: new Set(boards),
        },
        voters,
        extensions: [charts.extension],
        facts: () => ({ leadership: { term: 1 }, voters: [] }),
        onFactsChange: () => () => {},
      },
      ending.signal,
    );
    void informers.run(ending.signal);
    await informers.whenSynced(ending.signal);
    await charts.start();
    const lead = () =>
      telemetry.startLeaderWork(
        {
          boardStreams: { open: () => Promise.reject(new Error("no board has streams")) },
          ownApi: { address: "127.0.0.1", port: 0, serverNames: [] },
          clientAs: () => this.client,
          fail: () => {},
        },
        ending.signal,
      );
    const stop = () => {
      cutPower();
      return charts.close();
    };
    return { charts, telemetry, file, dataDir, lead, cutPower, stop };
  }
}

function makeDataDir(): string {
  const dataDir = mkdtempSync(join(tmpdir(), "bramble-charts-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }));
  return dataDir;
}
