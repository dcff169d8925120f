/** A fleet for browsers: a real API server and a real telemetry broker on one port, and boards that a test speaks for. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { clientIdentity } from "#apiserver/authentication/authenticate.ts";
import { createHostCheck } from "#apiserver/http/foreign-pages.ts";
import type { ApiServices } from "#apiserver/http/serve-http.ts";
import { telemetryGate } from "#apiserver/telemetry/telemetry-gate.ts";
import { chartsRoutePlugin } from "#capabilities/history/leader/charts/charts-route.ts";
import { silentLogger } from "#lib/logger.ts";
import { MetricRegistry } from "#lib/metrics.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { TelemetryBroker } from "#platform/mqtt/telemetry/telemetry-broker.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { type TelemetryTopic, telemetryTopic } from "#protocol/telemetry/topics.ts";
import { ProcessBoard } from "#test/support/apiserver/streams/process-board.ts";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import { TestHttps } from "#test/support/apiserver/test-https.ts";
import { FilesBench } from "#test/support/capabilities/volumes/linux/files-bench.ts";
import { type BuiltDashboard, buildDashboard } from "./built-dashboard.ts";
import { FixtureHistory } from "./fixture-history.ts";
import { sampleCharts } from "./sample-charts.ts";

const fleet = "test";

/** The broker, handed to the server before the server's own keys, which judge its readers, are there. */
class LateDoor {
  broker: TelemetryBroker | undefined;
  /** Whether it lets nobody in. */
  isShut = false;
  readonly streams = new Set<Duplex>();

  connect(...[stream, certified]: Parameters<TelemetryBroker["connect"]>): boolean {
    if (this.isShut) return false;
    this.streams.add(stream);
    stream.once("close", () => this.streams.delete(stream));
    return this.broker?.connect(stream, certified) === true;
  }
}

export const mayDoAll = [{ apiGroups: ["*"], resources: ["*"], verbs: ["*"] }];
export const mayReadPods = [{ apiGroups: [""], resources: ["pods", "pods/log"], verbs: ["get", "list", "watch"] }];

export class FixtureFleet implements AsyncDisposable {
  readonly https: TestHttps;
  readonly board: ProcessBoard;
  /** Serves the files of a claim, once `fillFiles` has run. */
  readonly files: FilesBench;
  readonly broker: TelemetryBroker;
  readonly door: LateDoor;
  readonly history: FixtureHistory;
  readonly #built: BuiltDashboard;
  readonly #directory: string;
  /** What is retained, said anew to whoever comes after a time without readers. */
  readonly #words = new Map<string, string>();

  private constructor(
    options: Pick<FixtureFleet, "https" | "board" | "files" | "broker" | "door" | "history">,
    built: BuiltDashboard,
    directory: string,
  ) {
    ({ https: this.https, board: this.board, files: this.files, broker: this.broker, door: this.door } = options);
    this.history = options.history;
    this.#built = built;
    this.#directory = directory;
    this.broker.onReadersChange((hasReaders) => {
      if (hasReaders) for (const [topic, payload] of this.#words) this.broker.retain(topic, payload);
    });
  }

  static async open(): Promise<FixtureFleet> {
    const built = await buildDashboard("fast");
    const board = new ProcessBoard();
    const door = new LateDoor();
    const files = await FilesBench.open();
    const boards: BoardStreams = {
      open: (node, request, signal) => (request.type === "volumeFiles" ? files : board).open(node, request, signal),
    };
    const history = new FixtureHistory();
    const services: Partial<ApiServices> = {
      // Merged logs need real timers. Links and tokens expire by the date of the API's clock.
      clock: { ...systemClock, now: () => https.fleet.clock.now() },
      dashboard: { assets: built.assets, facts: { fleet, version: "0.0.0", caSha256: "ab".repeat(32) } },
      telemetry: { connections: door, isOwnHost: (host) => isOwnHost(host) },
    };
    const charts = chartsRoutePlugin(async (subject, range) => sampleCharts(subject, range));
    const https: TestHttps = await TestHttps.open(0, new MetricRegistry(), boards, undefined, services, {
      addPlugins: (store) => [history.open(store), charts],
    });
    const isOwnHost = createHostCheck({ certPem: https.board.cert });
    const credentials = {
      caPem: https.authority.caPem,
      certificatePem: https.board.cert,
      keyPem: https.board.key,
    };
    const broker = await TelemetryBroker.start({
      address: "127.0.0.1",
      port: 0,
      credentials,
      clock: systemClock,
      logger: silentLogger,
      certifiedUser: clientIdentity,
      gate: telemetryGate(https.fleet.api.access, fleet),
    });
    door.broker = broker;
    history.publishTo(broker, fleet);
    const directory = await mkdtemp(join(tmpdir(), "bramble-fixture-"));
    return new FixtureFleet({ https, board, files, broker, door, history }, built, directory);
  }

  get url(): string {
    return `https://127.0.0.1:${this.https.server.port}/dashboard/`;
  }

  /** Undefined takes back what was said. */
  say(topic: TelemetryTopic, words: unknown): void {
    const text = telemetryTopic(fleet, topic);
    const payload = words === undefined || typeof words === "string" ? words : JSON.stringify(words);
    if (payload === undefined) this.#words.delete(text);
    else this.#words.set(text, payload);
    this.broker.retain(text, payload);
  }

  /** To whoever hears it now. */
  publish(topic: TelemetryTopic, words: unknown): void {
    this.broker.publish(telemetryTopic(fleet, topic), JSON.stringify(words));
  }

  /** Ends every reader's connection, as a voter does that goes down. */
  dropReaders(): void {
    for (const stream of this.door.streams) stream.destroy();
  }

  /** A token of a ServiceAccount in `default` that may do this everywhere or in some namespaces, or nothing. */
  async token(account: string, rules?: readonly Loose[], namespaces?: readonly string[]): Promise<string> {
    const accounts = "/api/v1/namespaces/default/serviceaccounts";
    await this.create(accounts, { metadata: { name: account } });
    if (rules !== undefined) {
      const rbac = "/apis/rbac.authorization.k8s.io/v1";
      const { metadata } = await this.create(`${rbac}/clusterroles`, { metadata: { name: account }, rules });
      const clusterRole = metadata.name;
      const bindings = namespaces?.map((namespace) => `namespaces/${namespace}/rolebindings`) ?? [
        "clusterrolebindings",
      ];
      for (const place of bindings) {
        await this.create(`${rbac}/${place}`, {
          metadata: { name: account },
          roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: clusterRole },
          subjects: [{ kind: "ServiceAccount", name: account, namespace: "default" }],
        });
      }
    }
    const request = { spec: { expirationSeconds: 3600 } };
    return (await this.create(`${accounts}/${account}/token`, request)).status.token;
  }

  /** A pod of the API whose log is `lines`, and which runs commands as this machine does. */
  async addPod(
    name: string,
    container: string,
    lines: readonly string[],
    deployment?: string,
  ): Promise<{ readonly uid: string }> {
    const pods = "/api/v1/namespaces/default/pods";
    const image = "bramble/hello:1";
    const spec = { nodeName: "b1", containers: [{ name: container, image }] };
    const owner = { apiVersion: "apps/v1", kind: "Deployment", name: deployment, uid: "1", controller: true };
    const created = await this.create(pods, {
      metadata: { name, ownerReferences: deployment ? [owner] : undefined },
      spec,
    });
    const state = { running: { startedAt: "2026-01-01T00:00:00Z" } };
    const containerStatuses = [
      { name: container, image, imageID: "", ready: true, restartCount: 0, containerID: "docker://x", state },
    ];
    const status = { phase: "Running", podIP: "10.42.0.7", containerStatuses };
    await this.https.fleet.send("PUT", `${pods}/${name}/status`, { ...created, status });
    const file = join(this.#directory, container);
    await writeFile(file, `${lines.join("\n")}\n`);
    this.board.logs.set(container, file);
    return { uid: created.metadata.uid };
  }

  /** The log file of a container, to be added to. */
  logOf(container: string): string {
    return join(this.#directory, container);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.history[Symbol.dispose]();
    await this.https.server.close();
    await this.broker.close();
    await this.files[Symbol.asyncDispose]();
    await this.#built[Symbol.asyncDispose]();
    await rm(this.#directory, { recursive: true });
  }

  /** Writes the status of an object, as its controller would. */
  async setStatus(path: string, object: Loose, status: unknown): Promise<void> {
    const reply = await this.https.fleet.send("PUT", `${path}/status`, { ...object, status });
    if (reply.status !== 200) throw new Error(`${path}: ${JSON.stringify(reply.body)}`);
  }

  async create(path: string, body: unknown): Promise<Loose> {
    const reply = await this.https.fleet.send("POST", path, body);
    if (reply.status !== 201) throw new Error(`${path}: ${JSON.stringify(reply.body)}`);
    return reply.body;
  }
}
