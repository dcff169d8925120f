/** What topics and problems say about an application's data, from an API server in this process. */

import { expect, it, onTestFinished } from "vitest";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { restoreAnnotations } from "#capabilities/backups/contract/restoring.ts";
import { backupsTelemetry } from "#capabilities/backups/leader/backups-telemetry.ts";
import { runReader } from "#capabilities/board-jobs/contract/run-data.ts";
import { composeTelemetry } from "#capabilities/compose/leader/compose-telemetry.ts";
import { volumesTelemetry } from "#capabilities/volumes/leader/telemetry/volumes-telemetry.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { Telemetry } from "#telemetry/telemetry.ts";
import { administrator, type Loose, TestApi } from "#test/support/apiserver/test-api.ts";

const claimsPath = "/api/v1/namespaces/default/persistentvolumeclaims";
const verdictTopic = "namespaces/default/workloads/statefulsets/shop";
const amount = { usedBytes: 1, totalBytes: 100 };
const link = { receivedBytes: 0, sentBytes: 0 };
const metrics = {
  measured: "2026-01-01T00:00:00Z",
  uptimeSeconds: 1,
  load1: 0,
  memory: amount,
  disk: amount,
  link,
  pods: 1,
};

async function startFleet() {
  const ending = new AbortController();
  onTestFinished(() => ending.abort(new Error("the test is over")));
  const test = await TestApi.open();
  const client = new ApiClient(test.api.asTransport(administrator));
  const environment = { clock: test.clock, random: seededRandom(3), log: silentLogger };
  const informers = new SharedInformers(client, environment);
  const said = new Map<string, string | undefined>();
  const handlers: ((node: string, payload: Uint8Array) => void)[] = [];
  const ignore = () => {};
  const boards = { onWill: ignore, onArrival: ignore, onPresence: ignore, connected: new Set(["b1"]) };
  const telemetry = new Telemetry(
    {
      ...environment,
      self: "b1.00000001",
      fleet: "home",
      version: "0.1.0",
      client,
      informers,
      boards: { ...boards, onTelemetry: (handler) => handlers.push(handler) },
      voters: { sendToOthers: ignore, onMessage: ignore, onEnded: ignore },
      extensions: [composeTelemetry, volumesTelemetry, (context) => backupsTelemetry(context, runReader)],
      facts: () => ({ leadership: { term: 1 }, voters: [] }),
      onFactsChange: () => ignore,
    },
    ending.signal,
  );
  const retain = (topic: string, payload: string | undefined) =>
    void said.set(topic.replace("bramble/home/telemetry/v1/", ""), payload);
  telemetry.outlets.add(
    { hasReaders: true, onReadersChange: ignore, retain, publish: ignore },
    { homeAssistant: false, hasWill: false },
  );
  void informers.run(ending.signal);
  async function send(method: "POST" | "PATCH", path: string, body: object): Promise<Loose> {
    const reply = await test.send(method, path, body, method === "PATCH" ? "application/merge-patch+json" : undefined);
    expect(reply.status, reply.body.message).toBeLessThan(300);
    return reply.body;
  }
  const soon = <T>(read: () => T) =>
    expect.poll(
      () => {
        test.clock.advance(1_000);
        return read();
      },
      { timeout: 10_000, interval: 5 },
    );
  const read = (topic: string) => JSON.parse(said.get(topic) || "{}");
  const listProblems = () =>
    Array.from(said.keys())
      .filter((topic) => topic.startsWith("attention/") && !topic.includes("/node.") && said.get(topic))
      .map(read);
  const createClaim = (name: string, metadata: object = {}, spec: object = {}) =>
    send("POST", claimsPath, {
      metadata: { name, ...metadata },
      spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "100Mi" } }, ...spec },
    });
  const measure = (volumes: readonly object[]) => {
    for (const handler of handlers) handler("b1", Buffer.from(JSON.stringify({ metrics, volumes })));
  };
  return { send, soon, read, listProblems, createClaim, measure };
}

/** The pod of `shop` waits for the claim `db`, and has no board. */
async function startShop() {
  const fleet = await startFleet();
  await fleet.createClaim("db");
  const spec = {
    volumes: [{ name: "db", persistentVolumeClaim: { claimName: "db" } }],
    containers: [{ name: "app", image: "app" }],
  };
  const labels = { app: "shop" };
  const { metadata } = await fleet.send("POST", "/apis/apps/v1/namespaces/default/statefulsets", {
    metadata: { name: "shop" },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  });
  const owner = { apiVersion: "apps/v1", kind: "StatefulSet", name: "shop", uid: metadata.uid, controller: true };
  await fleet.send("POST", "/api/v1/namespaces/default/pods", {
    metadata: { name: "shop-0", labels, ownerReferences: [owner] },
    spec,
  });
  await fleet
    .soon(() => fleet.listProblems().map(({ title }) => title))
    .toEqual([expect.stringContaining("cannot be scheduled")]);
  return fleet;
}

it.each([
  ["is gone", { type: "bramble.io/DataMissing", reason: "DataMissing" }],
  ["waits for a person's choice", { type: "bramble.io/FindingData", reason: "NewestUnknown" }],
])("an application whose data %s is down, with one problem that says so", async (_, condition) => {
  const { send, soon, read, listProblems } = await startShop();
  await send("PATCH", `${claimsPath}/db/status`, {
    status: { conditions: [{ ...condition, status: "True", message: "Restore it" }] },
  });
  await soon(() => read(verdictTopic).verdict).toEqual({ state: "Down", reason: "its data is missing" });
  await soon(listProblems).toMatchObject([
    { advice: "Restore it", impact: "default/shop is Down: its data is missing" },
  ]);
  expect(read("namespaces/default/claims/db").isMissing).toBe(true);
});

it("a restore that a person has asked for is no problem, nor is the data that it puts aside", async () => {
  const { send, soon, read, listProblems, createClaim } = await startShop();
  const annotations = restoreAnnotations({ schedule: "nightly", backup: "0000000a" });
  await send("PATCH", `${claimsPath}/db`, { metadata: { annotations } });
  await soon(() => read(verdictTopic).verdict).toEqual({ state: "Updating", reason: "its data is being restored" });
  for (const epoch of [20270104215333, 2])
    await createClaim(`db-aside-b1-${epoch}`, { annotations: { "bramble.io/aside-of": "db" } });
  await soon(listProblems).toMatchObject([{ name: "db-aside-b1-2" }]);
});

it.each([
  { action: "RestoreFile", claims: [{ name: "db" }], command: { state: "Working", beat: 1 } },
  { action: "UseDirectory", claims: [{ name: "db", board: "b1", directory: "77a5b1" }] },
])("the operation $action is no problem until it halts", async (order) => {
  const { send, soon, read, listProblems } = await startShop();
  await send("PATCH", `${claimsPath}/db`, { spec: { operation: { id: "1", ...order } } });
  const operation = { id: "1", attempt: 0, phase: "Acting", message: "", claims: [], pods: [] };
  await send("PATCH", `${claimsPath}/db/status`, { status: { operation } });
  await soon(() => read(verdictTopic).verdict).toEqual({ state: "Updating", reason: "its data is being restored" });
  await soon(listProblems).toEqual([]);
  await send("PATCH", `${claimsPath}/db/status`, { status: { operation: { phase: "Halted" } } });
  await soon(() => read(verdictTopic).verdict.state).toBe("Down");
});

it("a Compose volume is not full at a size that nobody has chosen", async () => {
  const { send, soon, listProblems, createClaim, measure } = await startFleet();
  await send("POST", "/api/v1/nodes", { metadata: { name: "b1" } });
  for (const [name, labels] of Object.entries({ compose: { [composeProjectLabel]: "shop" }, sized: {} })) {
    const claimRef = { namespace: "default", name };
    await send("POST", "/api/v1/persistentvolumes", {
      metadata: { name },
      spec: {
        accessModes: ["ReadWriteOnce"],
        capacity: { storage: "100Mi" },
        hostPath: { path: `/${name}` },
        claimRef,
      },
    });
    await createClaim(name, { labels }, { volumeName: name });
    await send("PATCH", `${claimsPath}/${name}/status`, { status: { phase: "Bound", capacity: { storage: "100Mi" } } });
  }
  await soon(() => {
    measure(["compose", "sized"].map((volume) => ({ volume, usedBytes: 150e6, freeBytes: 1e9 })));
    return listProblems();
  }).toMatchObject([{ name: "sized", advice: expect.stringContaining("allowVolumeExpansion") }]);
});
