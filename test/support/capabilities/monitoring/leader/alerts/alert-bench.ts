/** Runs the leader's alerts from an API server in this process to a web server on loopback, in virtual time. */
import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";
import { onTestFinished } from "vitest";
import { secretResource } from "#api/kinds/secret.ts";
import { serviceResource } from "#api/kinds/service.ts";
import { formatTime } from "#api/meta/time.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { alertReceiverResource } from "#capabilities/monitoring/contract/alert-receiver.ts";
import { telemetryExportResource } from "#capabilities/monitoring/contract/telemetry-export.ts";
import { serveDestinations } from "#capabilities/monitoring/leader/destinations/serve-destinations.ts";
import type { Carrier } from "#capabilities/monitoring/leader/ports.ts";
import { outsideCarrier } from "#capabilities/monitoring/linux/outside-carrier.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import type { Attention } from "#protocol/telemetry/news.ts";
import type { AttentionListener } from "#telemetry/attention/attention-watch.ts";
import { Outlets } from "#telemetry/outlets.ts";
import type { Application } from "#telemetry/verdicts/application.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { makeNode } from "#test/support/client/objects.ts";

interface Heard {
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export const offline = (node: string) => [`node.${node}.offline`, { title: `${node} is offline`, node }] as const;
export const crash = (pod: string, name = "web") =>
  [
    `pod.shop.${pod}`,
    {
      title: `${pod} keeps crashing`,
      namespace: "shop",
      application: { resource: "deployments", name, verdict: { state: "Down" } },
    },
  ] as const;

/** A fleet with one receiver, whose problems the test sets. */
export async function openAlertBench(spec: object = {}) {
  const fleet = await TestApi.open();
  const { clock } = fleet;
  const client = new ApiClient(fleet.api.asTransport(administrator));
  const heard: Heard[] = [];
  const state = {
    answer: (response: ServerResponse): unknown => response.end(),
    isHanging: false,
    sending: 0,
    cordoned: "",
    away: "",
    applications: [] as Application[],
  };
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      heard.push({ url: request.url ?? "", headers: request.headers, body });
      if (!state.isHanging) state.answer(response);
    });
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const type = { apiVersion: "bramble.io/v1", kind: "AlertReceiver", metadata: { name: "phone" } };
  await client.create(
    alertReceiverResource,
    parseOrRefuse(alertReceiverResource, { ...type, spec: { type: "webhook", url: `${origin}/home`, ...spec } }),
  );

  const listeners = new Set<AttentionListener>();
  let problems = new Map<string, Attention>();
  const tell = (listener: AttentionListener) =>
    listener(
      problems,
      {
        nodes: ["shed", "hall"].map((name) => makeNode(name, { spec: { unschedulable: name === state.cordoned } })),
        presence: (node) => ({ state: node === state.away ? "offline" : "online" }),
        metrics: () => undefined,
        isVoter: () => false,
        nowMs: clock.nowMs(),
        pods: [],
        applications: state.applications,
        services: [],
        volumes: [],
        claims: [],
      },
      new Map(),
    );
  const carrier: Carrier = {
    ...outsideCarrier,
    request(...request) {
      state.sending += 1;
      return outsideCarrier.request(...request).finally(() => (state.sending -= 1));
    },
  };
  let term = new AbortController();
  const elect = async () => {
    term.abort(new Error("another voter leads"));
    term = new AbortController();
    const environment = { clock, random: seededRandom(1), log: silentLogger };
    const informers = new SharedInformers(client, environment);
    informers.for(alertReceiverResource);
    informers.for(telemetryExportResource);
    informers.for(secretResource);
    informers.for(serviceResource);
    void informers.run(term.signal);
    const watching = Promise.withResolvers<void>();
    const watchAttention = (listener: AttentionListener) => {
      tell(listener);
      listeners.add(listener);
      watching.resolve();
      return () => void listeners.delete(listener);
    };
    const telemetry = { outlets: new Outlets(() => {}), watchAttention };
    const options = {
      ...environment,
      fleet: "home",
      boardStreams: { open: () => Promise.reject(new Error("no board is connected")) },
      ownApi: { address: "192.168.1.11", port: 6443, serverNames: [] },
      client,
      informers,
      telemetry,
      fail: watching.reject,
    };
    await serveDestinations({ ...options, openCarrier: async () => carrier }, term.signal);
    await watching.promise;
  };
  onTestFinished(() => {
    term.abort(new Error("the test is over"));
    server.close().closeAllConnections();
  });
  await elect();
  const receiver = () => client.get(alertReceiverResource, type.metadata);
  return {
    fleet,
    client,
    heard,
    state,
    origin,
    elect,
    receiver,
    patch: (patch: object) => client.mergePatch(alertReceiverResource, type.metadata, patch),
    messages: () => heard.map(({ body }) => JSON.parse(body)),
    failure: async () => (await receiver()).status.conditions?.find(({ status }) => status === "False")?.message,
    set(...entries: readonly (readonly [string, Partial<Attention>])[]) {
      const usual = {
        severity: "warning",
        title: "",
        advice: "Look at it.",
        since: formatTime(clock.nowMs()),
      } as const;
      problems = new Map(entries.map(([id, entry]) => [id, { ...usual, ...entry }]));
      for (const listener of listeners) tell(listener);
    },
    /** Time stands still while a request is on its way, and until the leader has done what follows from it. */
    async pass(seconds: number, step = 1) {
      for (let passed = 0; passed < seconds; passed += step) {
        clock.advance(step * 1000);
        for (let quiet = 0, version = ""; quiet < 2;) {
          await pause(0);
          const { resourceVersion = "" } = (await receiver()).metadata;
          quiet = resourceVersion === version && (state.sending === 0 || state.isHanging) ? quiet + 1 : 0;
          version = resourceVersion;
        }
      }
    },
  };
}
