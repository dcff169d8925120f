/** Objects that an extension serves, in a namespace that is deleted and with owners that go. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { afterAll, beforeEach, expect, it } from "vitest";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { selfSigned, TestExtension } from "#test/support/apiserver/extensions/test-extension.ts";
import { administrator, type Loose, TestApi } from "#test/support/apiserver/test-api.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { garbageCollectorController } from "./garbage-collector/reconcile.ts";
import { namespaceController } from "./namespace/reconcile.ts";
import { runControllers } from "./start-controllers.ts";

const verbs = ["delete", "get", "list", "watch"];
const kinds = [
  { name: "animals", namespaced: true, kind: "Animal", verbs },
  { name: "animals/feed", namespaced: true, kind: "Meal", verbs: ["create"] },
  { name: "meters", namespaced: true, kind: "Meter", verbs: ["get", "list"] },
  /** The extension does not list them. */
  { name: "cages", namespaced: false, kind: "Cage", verbs },
];
/** The extension's objects, by name. */
const animals = new Map<string, Loose>();
const watches = new Set<ServerResponse>();
/** Every watch gets all of them. */
const events: string[] = [];
const list = "/apis/zoo.example.com/v1";

/** Whether watches do not show deletions. */
let isSilent = false;

function tell(type: string, object: Loose): void {
  if (isSilent && type === "DELETED") return;
  const event = `${JSON.stringify({ type, object })}\n`;
  events.push(event);
  for (const watch of watches) watch.write(event);
}

function handle({ url = "", method }: IncomingMessage, response: ServerResponse): void {
  const [path = "", query = ""] = url.split("?");
  const name = path.split("/").at(-1) ?? "";
  const namespace = /\/namespaces\/([^/]+)\//u.exec(path)?.[1];
  const json = (body: unknown) => response.end(JSON.stringify(body));
  if (path === list) json({ kind: "APIResourceList", resources: kinds });
  else if (query.includes("resourceVersion=0&")) {
    response.writeHead(410);
    json({ kind: "Status", apiVersion: "v1", status: "Failure", reason: "Expired", code: 410 });
  } else if (query.includes("watch=true")) {
    watches.add(response.writeHead(200));
    response.write(`\n${events.join("")}`);
  } else if (name === "animals") {
    const items = [...animals.values()].filter(({ metadata }) => [undefined, metadata.namespace].includes(namespace));
    json({ kind: "AnimalList", metadata: { resourceVersion: "1" }, items });
  } else if (method === "DELETE") {
    const object = animals.get(name);
    animals.delete(name);
    tell("DELETED", object);
    json({ kind: "Status", status: "Success" });
  } else if (animals.has(name)) json(animals.get(name));
  else {
    response.writeHead(404);
    json({ kind: "Status", apiVersion: "v1", status: "Failure", reason: "NotFound", code: 404 });
  }
}

const extension = await TestExtension.open(["zoo.default.svc"], handle);
const frontProxy = await selfSigned(["front-proxy-client"]);
const server = await TestApi.open(1, undefined, undefined, {
  extensionTransport: extension.transport,
  signFrontProxy: async () => frontProxy,
});
const client = new ApiClient(server.api.asTransport(administrator));
const environment = { clock: server.clock, random: seededRandom(1), log: silentLogger };
const context = { ...environment, client, informers: new SharedInformers(client, environment) };
const end = new AbortController();
const running = runControllers(
  context,
  [namespaceController(context, builtInKinds), garbageCollectorController(context, builtInKinds)],
  end.signal,
);
afterAll(async () => {
  end.abort();
  await running;
  await extension.close();
});

const apiService = "/apis/apiregistration.k8s.io/v1/apiservices/v1.zoo.example.com";
const post = async (path: string, body: object) => {
  const reply = await server.send("POST", path, body);
  expect(reply.status).toBe(201);
  return reply.body;
};
await post("/api/v1/namespaces/default/services", { metadata: { name: "zoo" }, spec: { ports: [{ port: 443 }] } });
const subsets = [{ addresses: [{ ip: "10.42.0.7" }], ports: [{ port: 443 }] }];
await post("/api/v1/namespaces/default/endpoints", { metadata: { name: "zoo" }, subsets });
await post("/apis/apiregistration.k8s.io/v1/apiservices", {
  metadata: { name: "v1.zoo.example.com" },
  spec: {
    group: "zoo.example.com",
    version: "v1",
    groupPriorityMinimum: 1000,
    versionPriority: 15,
    service: { namespace: "default", name: "zoo" },
    caBundle: extension.caBundle,
  },
});

async function setAvailable(status: "True" | "False") {
  const conditions = [{ type: "Available", status, reason: "Test" }];
  await server.send("PATCH", `${apiService}/status`, { status: { conditions } }, "application/merge-patch+json");
}
beforeEach(() => setAvailable("True"));

function addAnimal(name: string, namespace: string, ownerReferences: readonly object[] = []) {
  const metadata = { name, namespace, uid: `uid-${name}`, resourceVersion: "1", ownerReferences };
  animals.set(name, { apiVersion: "zoo.example.com/v1", kind: "Animal", metadata });
  tell("ADDED", animals.get(name));
}

/** Every connection to the extension costs a slow machine some time. */
const waitMsMax = 15_000;

/** Retries are due when the clock says so. */
const inTime = (what: string, isSo: () => Promise<boolean> | boolean) =>
  eventually(
    what,
    () => {
      server.clock.advance(1000);
      return isSo();
    },
    waitMsMax,
  );

it("go with their namespace, which waits for an extension that does not answer", async () => {
  await post("/api/v1/namespaces", { metadata: { name: "n" } });
  await post("/api/v1/namespaces/n/configmaps", { metadata: { name: "own" } });
  addAnimal("rex", "n");
  addAnimal("ada", "default");
  await setAvailable("False");
  await server.send("DELETE", "/api/v1/namespaces/n");
  await inTime("the condition names the group", async () => {
    const { conditions = [] } = (await server.get("/api/v1/namespaces/n")).body.status;
    const [failed] = conditions.filter(({ status }: Loose) => status === "True");
    return failed?.type === "NamespaceDeletionDiscoveryFailure" && failed.message.includes("zoo.example.com/v1");
  });
  expect((await server.get("/api/v1/namespaces/n/configmaps/own")).status).toBe(404);
  await setAvailable("True");
  await inTime("the namespace is gone", async () => (await server.get("/api/v1/namespaces/n")).status === 404);
  expect([...animals.keys()]).toEqual(["ada"]);
});

it("go with their owners, and take along what they own", async () => {
  const maps = "/api/v1/namespaces/default/configmaps";
  const { metadata } = await post(maps, { metadata: { name: "owner" } });
  addAnimal("rex", "default", [{ apiVersion: "v1", kind: "ConfigMap", name: "owner", uid: metadata.uid }]);
  const rex = { apiVersion: "zoo.example.com/v1", kind: "Animal", name: "rex", uid: "uid-rex" };
  await post(maps, { metadata: { name: "leaf", ownerReferences: [rex] } });
  await server.send("DELETE", `${maps}/owner`);
  await inTime("the extension's object is gone", () => !animals.has("rex"));
  await inTime("its dependent is gone", async () => (await server.get(`${maps}/leaf`)).status === 404);
});

it("delay an owner only for a while if they cannot be listed", async () => {
  const maps = "/api/v1/namespaces/default/configmaps";
  await post(maps, { metadata: { name: "owner" } });
  await server.send("DELETE", `${maps}/owner`, { propagationPolicy: "Foreground" });
  await inTime("the owner is gone", async () => (await server.get(`${maps}/owner`)).status === 404);
});

it("hold up no other deletion if their extension does not report theirs", async () => {
  const maps = "/api/v1/namespaces/default/configmaps";
  const ownedBy = ({ name, uid }: Loose) => [{ apiVersion: "v1", kind: "ConfigMap", name, uid }];
  const { metadata } = await post(maps, { metadata: { name: "owner" } });
  isSilent = true;
  // One more than are deleted at a time.
  for (let index = 0; index < 17; index += 1) addAnimal(`ant-${index}`, "default", ownedBy(metadata));
  await server.send("DELETE", `${maps}/owner`);
  await inTime("all of them are gone", () => !animals.keys().some((name) => name.startsWith("ant-")));
  isSilent = false;
});

it("say why they cannot be watched", async () => {
  const request = { method: "GET", path: `${list}/animals`, query: { resourceVersion: "0", watch: "true" } } as const;
  const events: unknown[] = [];
  for await (const event of server.api.watch(request, administrator, end.signal)) events.push(event);
  expect(events).toMatchObject([{ type: "ERROR", object: { reason: "Expired" } }]);
});
