/** A voter over HTTPS with the DaemonSet `kiosk`, whose pod on the board `b1` is `kiosk-b1`. */
import { setTimeout as pause } from "node:timers/promises";
import type { CliActions } from "#cli/cli-actions.ts";
import { MetricRegistry } from "#lib/metrics.ts";
import { HttpsTransport } from "#platform/host/clients/https-transport.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { LoggingBoards } from "#test/support/apiserver/streams/logging-boards.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { TestHttps } from "#test/support/apiserver/test-https.ts";
import { brambleCommand, connectionTo, type Trial } from "./bramble-command.ts";

const pods = "/api/v1/namespaces/default/pods";
const daemonSets = "/apis/apps/v1/namespaces/default/daemonsets";
const labels = { app: "kiosk" };
const containers = [{ name: "screen", image: "kiosk:1" }];

export class KioskFleet implements AsyncDisposable {
  readonly https: TestHttps;
  readonly boards: LoggingBoards;
  readonly transport: HttpsTransport;
  readonly #uid: string;

  private constructor(https: TestHttps, boards: LoggingBoards, uid: string) {
    const {
      authority,
      administrator: { cert, key },
      server,
    } = https;
    this.https = https;
    this.boards = boards;
    this.transport = new HttpsTransport({
      server: `127.0.0.1:${server.port}`,
      caPem: authority.caPem,
      certificatePem: cert,
      keyPem: key,
    });
    this.#uid = uid;
  }

  /** The odd boards have the label `shop=north`. Each pod has logged `begun on BOARD`, the last board's first. */
  static async open(size: number): Promise<KioskFleet> {
    const boards = new LoggingBoards();
    const https = await TestHttps.open(0, new MetricRegistry(), boards, undefined, { clock: systemClock });
    await https.fleet.send("POST", "/api/v1/namespaces/default/serviceaccounts", { metadata: { name: "default" } });
    const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } };
    const metadata = {
      name: "screen",
      labels: { "bramble.io/compose-project": "default.kiosk", "app.kubernetes.io/name": "screen" },
    };
    const { body } = await https.fleet.send("POST", daemonSets, { metadata, spec });
    const fleet = new KioskFleet(https, boards, body.metadata.uid);
    for (let number = size; number > 0; number -= 1) {
      const name = `b${number}`;
      await https.fleet.send("POST", "/api/v1/nodes", {
        metadata: { name, labels: { shop: number % 2 ? "north" : "south" } },
      });
      boards.print(`kiosk-${name}`, `begun on ${name}`);
      await fleet.addPod(`kiosk-${name}`, name);
    }
    return fleet;
  }

  async addPod(name: string, nodeName: string): Promise<void> {
    const owner = { apiVersion: "apps/v1", kind: "DaemonSet", name: "screen", uid: this.#uid, controller: true };
    const metadata = { name, labels: { ...labels, "app.kubernetes.io/name": "screen" }, ownerReferences: [owner] };
    await this.https.fleet.send("POST", pods, { metadata, spec: { nodeName, containers } });
    await this.reportRun(name, 0);
  }

  async reportRun(pod: string, restartCount: number): Promise<void> {
    const { body } = await this.https.fleet.get(`${pods}/${pod}`);
    const lastState =
      restartCount === 0 ? {} : { terminated: { exitCode: 1, containerID: `docker://${restartCount - 1}` } };
    const container = {
      ...containers[0],
      imageID: "",
      ready: true,
      restartCount,
      containerID: `docker://${restartCount}`,
      state: { running: {} },
      lastState,
    };
    await this.https.fleet.send("PUT", `${pods}/${pod}/status`, {
      ...body,
      status: { phase: "Running", containerStatuses: [container] },
    });
  }

  async removePod(pod: string): Promise<void> {
    this.boards.restart(pod);
    await this.https.fleet.send("DELETE", `${pods}/${pod}?gracePeriodSeconds=0`);
  }

  /** Deletes the application, which ends its followers. */
  async remove(): Promise<void> {
    for (const { metadata } of (await this.https.fleet.get(pods)).body.items) await this.removePod(metadata.name);
    await this.https.fleet.send("DELETE", `${daemonSets}/screen`);
  }

  /** `said` grows while the command runs. Long pauses are short. */
  start(line: string, actions: Trial["actions"] & Partial<CliActions> = {}, more: Pick<Trial, "interruption"> = {}) {
    const said = { out: "", err: "" };
    const api = this.https.fleet.api.asTransport(administrator);
    const connect = async () => connectionTo(api, { text: (...given) => this.transport.stream(...given) });
    const meanwhile = (delayMs: number) => pause(Math.min(delayMs, 200));
    return { said, ended: brambleCommand(line, { actions: { connect, ...actions }, meanwhile, said, ...more }) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.transport.close();
    await this.https.server.close();
  }
}
