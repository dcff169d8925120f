/** From the fleet's objects, through a voter's telemetry with all its extensions, to a webhook on loopback. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { expect, it, onTestFinished, vi } from "vitest";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { formatTime } from "#api/meta/time.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { rolloutStateResource } from "#capabilities/rollouts/contract/rollout-state.ts";
import { rolloutStateName } from "#capabilities/rollouts/contract/rollout-state-name.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { telemetryExtensions } from "#daemon/lists/telemetry.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { Telemetry } from "#telemetry/telemetry.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { makeDeployment, makeNode, makePod, readyConditions } from "#test/support/client/objects.ts";
import { alertReceiverResource } from "../../contract/alert-receiver.ts";

const web = { namespace: "default", name: "web" };
const page = "https://home.example.org:6443/dashboard/#/workloads/default/deployments/web";

const answeringBoard: BoardStreams = {
  open: async () => ({
    async *read() {
      yield Buffer.from("no printer\n");
    },
    write: async () => {},
    finish() {},
    resize() {},
    close() {},
    ended: Promise.resolve({ type: "closed" }),
  }),
};
const silentBoard: BoardStreams = { open: () => new Promise(() => {}) };

/** Opens a fleet whose Deployment `web` has a ready pod on the voter b1. */
async function openFleet(spec: object, boardStreams: BoardStreams) {
  const { api, clock } = await TestApi.open();
  const heard: unknown[] = [];
  const server = createServer(async (request, response) => {
    heard.push(await json(request));
    response.end();
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const ending = new AbortController();
  onTestFinished(() => {
    ending.abort(new Error("the test is over"));
    server.close().closeAllConnections();
  });
  const client = new ApiClient(api.asTransport(administrator));
  const environment = { clock, random: seededRandom(3), log: silentLogger };
  const informers = new SharedInformers(client, environment);
  const ignore = () => {};
  const telemetry = new Telemetry(
    {
      ...environment,
      self: "b1.00000001",
      fleet: "home",
      version: "0.7.0",
      client,
      informers,
      boards: { onTelemetry: ignore, onWill: ignore, onArrival: ignore, onPresence: ignore, connected: new Set() },
      voters: { sendToOthers: ignore, onMessage: ignore, onEnded: ignore },
      onFactsChange: () => ignore,
      extensions: telemetryExtensions,
      facts: () => ({ leadership: { term: 1 }, voters: [{ node: "b1", address: "", role: "voter" }] }),
    },
    ending.signal,
  );
  const annotations = { "bramble.io/time-zone": "Asia/Tokyo", "bramble.io/server-names": "home.example.org" };
  await client.create(nodeResource, { ...makeNode("b1"), metadata: { name: "b1", annotations } });
  const deployment = await client.create(deploymentResource, { ...makeDeployment("web"), metadata: web });
  const owner = { apiVersion: "apps/v1", kind: "ReplicaSet", name: "web-abc", uid: "1", controller: true };
  const metadata = { ...web, labels: { "pod-template-hash": "abc" }, ownerReferences: [owner] };
  await client.create(podResource, { ...makePod("web", { spec: { nodeName: "b1" } }), metadata });
  await client.mergePatchStatus(podResource, web, { status: { phase: "Running", conditions: readyConditions } });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const receiver = { apiVersion: "bramble.io/v1", kind: "AlertReceiver", metadata: { name: "phone" } };
  await client.create(
    alertReceiverResource,
    parseOrRefuse(alertReceiverResource, { ...receiver, spec: { type: "webhook", url, ...spec } }),
  );
  void informers.run(ending.signal);
  const ownApi = { address: "10.0.0.1", port: 6443, serverNames: [] };
  const fail = (error: unknown) => void heard.push(error);
  telemetry.startLeaderWork({ boardStreams, ownApi, clientAs: () => client, fail }, ending.signal);

  /** Lets time pass until the next message arrives. */
  const nextMessage = () =>
    vi.waitUntil(
      () => {
        if (heard.length === 0) clock.advance(250);
        return heard.shift();
      },
      { interval: 1, timeout: 20_000 },
    );
  return { client, clock, deployment, nextMessage };
}

it.each([
  ["with its log on request", { logLines: true }, answeringBoard, "\nIts last log line: no printer"],
  ["without its log otherwise", {}, answeringBoard, ""],
  ["even if its board does not send the log", { logLines: true }, silentBoard, ""],
])("a crash is sent with its board and the time that it began, %s", async (_, spec, board, log) => {
  const { client, clock, nextMessage } = await openFleet(spec, board);
  const began = formatTime(clock.nowMs() - 600_000);
  const state = { waiting: { reason: "CrashLoopBackOff" } };
  const containerStatuses = [{ name: "main", image: "a", imageID: "", ready: false, restartCount: 3, state }];
  const conditions = [{ type: "Ready", status: "False", lastTransitionTime: began }];
  await client.mergePatchStatus(podResource, web, { status: { conditions, containerStatuses } });
  const time = new Date(began).toLocaleTimeString("en-GB", { timeZone: "Asia/Tokyo", timeStyle: "short" });
  const advice = "See its last log lines: bramble logs -n default web --previous";
  const message = `default/web is Down.\nOn b1 since ${time} Tokyo time.\n${advice}${log}`;
  expect(await nextMessage()).toMatchObject({
    title: "default/web keeps crashing",
    message,
    text: `⚠️ home: default/web keeps crashing\n${message}\n${page}`,
    url: page,
    alerts: [{ node: "b1", impact: "default/web is Down: it keeps crashing", startsAt: began }],
  });
});

it("each stage that waits for approval raises an alert", async () => {
  const { client, deployment, nextMessage } = await openFleet({}, silentBoard);
  const owner = {
    apiVersion: "apps/v1",
    kind: "Deployment",
    name: "web",
    uid: deployment.metadata.uid,
    controller: true,
  };
  const metadata = { ...web, name: rolloutStateName("Deployment", "web"), ownerReferences: [owner] };
  const status = { version: "b", attempt: 2, phase: "Progressing", good: "a", approval: "b.2/shops" };
  const state = { apiVersion: "bramble.io/v1", kind: "RolloutState", metadata, status };
  await client.create(rolloutStateResource, parseOrRefuse(rolloutStateResource, state));
  const advice = "If the new version works, start the stage shops: bramble rollout approve -n default deployments/web";
  expect(await nextMessage()).toMatchObject({
    title: "The rollout of default/web waits for approval",
    url: page,
    alerts: [{ advice }],
  });
  await client.mergePatch(rolloutStateResource, metadata, { status: { approval: "b.2/rest" } });
  expect([await nextMessage(), await nextMessage()]).toMatchObject([
    { title: "Resolved: The rollout of default/web no longer waits for approval" },
    { alerts: [{ problem: "approval.default.deployments.web.rest" }] },
  ]);
});
