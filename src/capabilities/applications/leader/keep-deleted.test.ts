/** What a real API server keeps of deleted applications, and when the leader removes that. */
import { afterEach, beforeEach, expect, it } from "vitest";
import { secretHolding } from "#capabilities/theft/contract/holding.ts";
import { theftRecord, toExposure } from "#capabilities/theft/contract/theft-record.ts";
import { ApiClient } from "#client/api-client.ts";
import { createSender } from "#client/reply.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { runControllers } from "#controllers/start-controllers.ts";
import { epochMs } from "#lib/dates.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { administrator, type Loose, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { listRecords } from "../contract/deleted/deleted-application.ts";
import { applicationsLeader } from "./reconcile.ts";

const core = "/api/v1/namespaces/default";
const deployments = "/apis/apps/v1/namespaces/default/deployments";
let api: TestApi;
let term: AbortController;
let leaderRequests: number;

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
  const transport = api.api.asTransport(administrator);
  const counting = Object.assign(Object.create(transport), {
    request(request: Loose, signal: Loose) {
      leaderRequests += 1;
      return transport.request(request, signal);
    },
    watch: transport.watch.bind(transport),
  });
  leaderRequests = 0;
  const client = new ApiClient(counting);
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

it("keeps what a failed restore has not brought back, although the application runs again", async () => {
  for (const path of [`${core}/services/wiki`, `${deployments}/wiki`]) await send("DELETE", path);
  const transport = api.api.asTransport(administrator);
  const failing: Loose = {
    request: (request: Loose, signal: Loose) =>
      request.method === "POST" && request.path.endsWith("/services")
        ? { status: 403, body: { message: "refused" } }
        : transport.request(request, signal),
  };
  const restore = (through: Loose) =>
    brambleCommand("volume trash restore app/wiki", {
      actions: { connect: async () => connectionTo(through) },
      nowMs: epochMs(api.clock.now()),
    });
  expect((await restore(failing)).err).toContain("wiki has its data, but lacks service/wiki");
  await passMinutes(60);
  expect(await restore(transport)).toMatchObject({ code: 0, out: expect.stringContaining("service/wiki created") });
  expect(await listKept()).toEqual([]);
});

it("keeps no record that is larger than a Secret may be, also if the claims alone are", async () => {
  const home = "/api/v1/namespaces/large";
  await send("POST", "/api/v1/namespaces", { metadata: { name: "large" } });
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
  const [labels, annotations] = [{ "bramble.io/compose-project": "large" }, { note: "x".repeat(250_000) }];
  for (let number = 0; number < 20; number += 1)
    await send("POST", `${home}/persistentvolumeclaims`, {
      metadata: { name: `c${number}`, labels, annotations },
      spec,
    });
  await send("DELETE", home);
  expect(await listKept()).toEqual([]);
}, 60_000);

it("does not look at all records of a namespace again for each further one", async () => {
  const { spec } = (await api.get(`${deployments}/wiki`)).body;
  const counts: number[] = [];
  for (let number = 0; number < 4; number += 1) {
    leaderRequests = 0;
    await send("POST", deployments, { metadata: { name: `copy-${number}` }, spec });
    await send("DELETE", `${deployments}/copy-${number}`);
    await passMinutes(1, 1);
    counts.push(leaderRequests);
  }
  expect(counts[3]).toBe(counts[1]);
});

it("warns in a restore that a stolen voter had the Secrets of the deleted application", async () => {
  for (const path of [`${core}/secrets/login`, `${deployments}/wiki`]) await send("DELETE", path);
  const secrets = "/api/v1/namespaces/kube-system/secrets";
  const [record] = (await api.get(secrets)).body.items;
  const holding = secretHolding("kube-system", record.metadata.name, "a Secret in the fleet's state");
  await send("POST", secrets, theftRecord("shed", [toExposure(holding, { secret: () => record } as Loose)]));
  const { code, err } = await brambleCommand("volume trash restore app/wiki", {
    actions: { connect: async () => connectionTo(api.api.asTransport(administrator)) },
  });
  expect([code, err]).toEqual([0, expect.stringMatching(/the Secrets of wiki, which the stolen board shed had/)]);
});
