/** What a real API server keeps of deleted applications, and when the leader removes that. */
import { afterEach, beforeEach, expect, it } from "vitest";
import { administrator, type Loose, TestApi } from "../../../../test/support/apiserver/test-api.ts";
import { ApiClient } from "../../../client/api-client.ts";
import { createSender } from "../../../client/reply.ts";
import { SharedInformers } from "../../../client/shared-informers.ts";
import { runControllers } from "../../../controllers/start-controllers.ts";
import { silentLogger } from "../../../lib/logger.ts";
import { seededRandom } from "../../../lib/random.ts";
import { listRecords } from "../contract/deleted/deleted-application.ts";
import { applicationsLeader } from "./reconcile.ts";

const core = "/api/v1/namespaces/default";
const deployments = "/apis/apps/v1/namespaces/default/deployments";
let api: TestApi;
let term: AbortController;

async function send(method: "POST" | "PATCH" | "DELETE", path: string, body?: object): Promise<Loose> {
  const reply = await api.send(method, path, body, method === "PATCH" ? "application/merge-patch+json" : undefined);
  expect(reply.status, reply.body.message).toBeLessThan(300);
  return reply.body;
}

async function listKept(): Promise<string[][]> {
  const records = await listRecords(createSender(api.api.asTransport(administrator)));
  return records.map(({ deleted }) => deleted.objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`).sort());
}

async function passMinutes(minutes: number, step = 5): Promise<void> {
  for (let passed = 0; passed < minutes; passed += step) {
    api.clock.advance(step * 60_000);
    for (let turn = 0; turn < 100; turn += 1) await new Promise((resolve) => setImmediate(resolve));
  }
}

function reportTrash(text: string): Promise<unknown> {
  return send("PATCH", "/api/v1/nodes/b1", { metadata: { annotations: { "bramble.io/volumes": text } } });
}

beforeEach(async () => {
  api = await TestApi.open();
  term = new AbortController();
  const environment = { clock: api.clock, random: seededRandom(1), log: silentLogger };
  const client = new ApiClient(api.api.asTransport(administrator));
  const context = { ...environment, client, informers: new SharedInformers(client, environment) };
  void runControllers(context, applicationsLeader(context).controllers, term.signal);
  await send("POST", "/api/v1/nodes", { metadata: { name: "b1" } });
  const storage = { accessModes: ["ReadWriteOnce"], storageClassName: "local" };
  const spec = { ...storage, volumeName: "pv", resources: { requests: { storage: "1Mi" } } };
  const { metadata } = await send("POST", `${core}/persistentvolumeclaims`, { metadata: { name: "pages" }, spec });
  await send("POST", "/api/v1/persistentvolumes", {
    metadata: { name: "pv", labels: { "bramble.io/board": "b1" }, annotations: { "bramble.io/created": "true" } },
    spec: {
      ...storage,
      capacity: { storage: "1Mi" },
      hostPath: { path: "/srv/pv" },
      claimRef: { namespace: "default", name: "pages", uid: metadata.uid },
    },
  });
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "pages" } }];
  const containers = [{ name: "a", image: "a", envFrom: [{ secretRef: { name: "login" } }] }];
  const template = { metadata: { labels: { app: "wiki" } }, spec: { volumes, containers } };
  await send("POST", deployments, {
    metadata: { name: "wiki" },
    spec: { selector: { matchLabels: { app: "wiki" } }, template },
  });
  await send("POST", `${core}/secrets`, { metadata: { name: "login" }, stringData: { PASSWORD: "horse" } });
  await send("POST", `${core}/services`, {
    metadata: { name: "wiki" },
    spec: { selector: { app: "wiki" }, ports: [{ port: 80 }] },
  });
});
afterEach(() => term.abort(new Error("the test is over")));

it("keeps all objects of a deletion that takes them one by one, but nothing for a dry run", async () => {
  await send("DELETE", `${deployments}/wiki`, { dryRun: ["All"] });
  expect(await listKept()).toEqual([]);
  for (const path of [`${core}/services/wiki`, `${core}/secrets/login`, `${deployments}/wiki`])
    await send("DELETE", path);
  expect(await listKept()).toEqual([
    ["Deployment wiki", "PersistentVolumeClaim pages", "Secret login", "Service wiki"],
  ]);
});

it("soon forgets a Secret that was deleted from an application that goes on", async () => {
  await send("DELETE", `${core}/secrets/login`);
  expect(await listKept()).toHaveLength(1);
  await passMinutes(20);
  expect(await listKept()).toEqual([]);
});

it("keeps the objects beside their claims for seven days", async () => {
  await send("DELETE", `${deployments}/wiki`);
  await passMinutes(6 * 1_440, 1_440);
  expect(await listKept()).toHaveLength(1);
  await passMinutes(3 * 1_440, 1_440);
  expect(await listKept()).toEqual([]);
});

it("keeps them for as long as a trash has their data, or may have it", async () => {
  await send("DELETE", `${deployments}/wiki`);
  await send("DELETE", "/api/v1/persistentvolumes/pv");
  await api.send(
    "PATCH",
    "/api/v1/persistentvolumes/pv",
    { metadata: { finalizers: null } },
    "application/merge-patch+json",
  );
  for (const text of [JSON.stringify({ trash: [{ id: "a", name: "pv", reason: "deleted", keepMs: 1 }] }), "damaged"]) {
    await reportTrash(text);
    await passMinutes(10 * 1_440, 1_440);
    expect(await listKept()).toHaveLength(1);
  }
  await reportTrash("{}");
  await passMinutes(30);
  expect(await listKept()).toEqual([]);
});

it("bounds what one namespace can leave on the voters", async () => {
  const { spec } = (await api.get(`${deployments}/wiki`)).body;
  await send("PATCH", `${core}/secrets/login`, { stringData: { PASSWORD: "x".repeat(700_000) } });
  for (let number = 0; number < 8; number += 1) {
    await send("POST", deployments, { metadata: { name: `copy-${number}` }, spec });
    await send("DELETE", `${deployments}/copy-${number}`);
  }
  await passMinutes(1, 1);
  await expect.poll(async () => (await listKept()).length).toBe(6);
}, 60_000);
