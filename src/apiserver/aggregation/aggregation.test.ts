/** An extension that serves `zoo.example.com/v1` behind the Service `zoo`, and what clients see of it. */
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { request as httpsRequest } from "node:https";
import { TLSSocket } from "node:tls";
import { afterAll, beforeEach, describe, expect, it, vi } from "vitest";
import { WebSocket, WebSocketServer } from "ws";
import { MetricRegistry } from "#lib/metrics.ts";
import { selfSigned, TestExtension } from "#test/support/apiserver/extensions/test-extension.ts";
import { administrator, type Loose } from "#test/support/apiserver/test-api.ts";
import { TestHttps } from "#test/support/apiserver/test-https.ts";

const seen: IncomingMessage[] = [];
const kinds = {
  kind: "APIResourceList",
  groupVersion: "zoo.example.com/v1",
  resources: [
    { name: "animals", singularName: "animal", namespaced: true, kind: "Animal", verbs: ["get", "list", "watch"] },
    { name: "animals/feed", singularName: "", namespaced: true, kind: "Meal", verbs: ["create"] },
  ],
};
const openApi = {
  swagger: "2.0",
  paths: { "/apis/zoo.example.com/v1/namespaces/{namespace}/animals": { get: { operationId: "listAnimals" } } },
  definitions: { "com.example.zoo.v1.Animal": { type: "object", "x-kubernetes-group-version-kind": [] } },
};

/** Whether the extension keeps those waiting who ask for its OpenAPI document. */
let isSlow = false;

function handle(request: IncomingMessage, response: ServerResponse): void {
  seen.push(request);
  const { url = "", method } = request;
  const json = (body: unknown, status = 200) =>
    response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
  if (url === "/apis/zoo.example.com/v1") json(kinds);
  else if (url === "/openapi/v2") {
    if (!isSlow) json(openApi);
  } else if (url.includes("watch=1")) {
    response.writeHead(200, { "content-type": "application/json" }).flushHeaders();
    response.write('{"type":"ADDED"}\n');
  } else if (method === "POST") request.pipe(response.writeHead(201, { "content-type": "application/json" }));
  else json({ kind: "AnimalList", apiVersion: "zoo.example.com/v1", items: [] });
}

const extension = await TestExtension.open(["zoo.default.svc"], handle);
const verifyClient = ({ req }: { readonly req: IncomingMessage }, accept: (isAccepted: boolean) => void) => {
  if (req.url?.includes("/mute/") !== true) accept(true);
};
new WebSocketServer({ server: extension.server, verifyClient }).on("connection", (socket) => {
  socket.on("message", (message) => socket.send(`${message}, too`));
});
const frontProxy = await selfSigned(["front-proxy-client"]);
const server = await TestHttps.open(0, new MetricRegistry(), undefined, undefined, undefined, {
  extensionTransport: extension.transport,
  signFrontProxy: async () => frontProxy,
});
afterAll(async () => {
  await server.server.close();
  await extension.close();
});

const inDefault = "/api/v1/namespaces/default";
const apiServices = "/apis/apiregistration.k8s.io/v1/apiservices";
const animals = "/apis/zoo.example.com/v1/namespaces/default/animals";
const post = (path: string, body: unknown) => server.fleet.send("POST", path, body);
const ports = [{ port: 443, targetPort: 8443 }];
await post(`${inDefault}/services`, { metadata: { name: "zoo" }, spec: { ports } });
const subsets = [{ addresses: [{ ip: "10.42.0.7" }], ports: [{ port: 8443 }] }];
await post(`${inDefault}/endpoints`, { metadata: { name: "zoo" }, subsets });
const spec = {
  group: "zoo.example.com",
  version: "v1",
  groupPriorityMinimum: 2000,
  versionPriority: 200,
  service: { namespace: "default", name: "zoo" },
  caBundle: extension.caBundle,
};
expect(await post(apiServices, { metadata: { name: "v1.zoo.example.com" }, spec })).toMatchObject({ status: 201 });

async function setAvailable(status: "True" | "False") {
  const condition = { type: "Available", status, reason: "FailedDiscoveryCheck", message: "no answer" };
  const path = `${apiServices}/v1.zoo.example.com/status`;
  const body = { status: { conditions: [condition] } };
  const patched = await server.fleet.send("PATCH", path, body, "application/merge-patch+json");
  expect(patched.status).toBe(200);
}
const ask = (path: string, rest: Parameters<typeof server.ask>[1] = {}) => server.ask(path, rest);
const discovery = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";
const discovered = async (): Promise<Loose> => {
  const { items } = (await ask("/apis", { headers: { accept: discovery } })).json;
  return items.find(({ metadata }: Loose) => metadata.name === "zoo.example.com");
};

beforeEach(() => setAvailable("True"));

describe("a request to an aggregated API", () => {
  it("reaches the extension in its caller's name, by the certificate of the front proxy", async () => {
    const headers = {
      "content-type": "application/json",
      "x-remote-user": "eve",
      authorization: "Basic eve",
      "impersonate-user": "anna",
      "impersonate-group": "system:masters",
      "impersonate-extra-example.com%2fzoo": "north",
    };
    const created = await ask(`${animals}?dryRun=All`, { method: "POST", headers, body: '{"kind":"Animal"}' });
    expect(created).toMatchObject({ status: 201, json: { kind: "Animal" } });
    const got = seen.at(-1);
    expect(got?.url).toBe(`${animals}?dryRun=All`);
    expect(got?.headers).toMatchObject({
      "x-remote-user": "anna",
      "x-remote-group": "system:masters, system:authenticated",
      host: "zoo.default.svc",
      "x-remote-extra-example.com%2fzoo": "north",
    });
    for (const name of ["authorization", "impersonate-user"]) expect(got?.headers[name]).toBeUndefined();
    const { socket } = got ?? {};
    expect(socket instanceof TLSSocket && socket.getPeerCertificate().subject.CN).toBe("front-proxy-client");
  });

  it("needs the caller's rights here, before the extension's own", async () => {
    const before = seen.length;
    const refused = await ask(animals, { headers: { "impersonate-user": "anna" } });
    expect(refused).toMatchObject({ status: 403, json: { reason: "Forbidden" } });
    expect(seen.length).toBe(before);
  });

  it("brings a watch's events as they come, and ends the watch with its client", async () => {
    const request = httpsRequest({ ...server.options({}), path: `${animals}?watch=1` }).end();
    const [response]: IncomingMessage[] = await once(request, "response");
    const [event] = await once(response ?? request, "data");
    expect(String(event)).toBe('{"type":"ADDED"}\n');
    const ended = once(seen.at(-1)?.socket ?? request, "close");
    request.destroy();
    await ended;
  });

  it("carries WebSockets", async () => {
    const { ca, cert, key } = { ca: server.authority.caPem, ...server.administrator };
    const socket = new WebSocket(`wss://127.0.0.1:${server.server.port}${animals}/leo/feed`, { ca, cert, key });
    await once(socket, "open");
    socket.send("meat");
    const [message] = await once(socket, "message");
    expect(String(message)).toBe("meat, too");
    socket.close();
  });

  it("ends if a connection is neither accepted nor refused", async () => {
    const { setTimeout: after } = globalThis;
    const timers = vi.spyOn(globalThis, "setTimeout");
    timers.mockImplementation((act, delayMs, ...rest) => after(act, delayMs === 60_000 ? 100 : delayMs, ...rest));
    const { ca, cert, key } = { ca: server.authority.caPem, ...server.administrator };
    const socket = new WebSocket(`wss://127.0.0.1:${server.server.port}${animals}/mute/feed`, { ca, cert, key });
    const [, response] = await once(socket, "unexpected-response");
    timers.mockRestore();
    expect(response.statusCode).toBe(503);
    socket.on("error", () => {}).terminate();
  });

  it("is answered for the voter's own controllers, too", async () => {
    const reply = await server.fleet.api.request(
      { method: "GET", path: animals, query: { limit: "5" } },
      administrator,
    );
    expect(reply).toMatchObject({ status: 200, body: { kind: "AnimalList" } });
    expect(seen.at(-1)?.url).toBe(`${animals}?limit=5`);
  });
});

describe("discovery", () => {
  it("lists the extension's group and kinds, in old and new documents", async () => {
    const group = { name: "zoo.example.com", preferredVersion: { groupVersion: "zoo.example.com/v1", version: "v1" } };
    expect((await ask("/apis")).json.groups.at(-1)).toMatchObject(group);
    expect((await ask("/apis/zoo.example.com")).json).toMatchObject({ kind: "APIGroup", ...group });
    expect((await ask("/apis/zoo.example.com/v1")).json).toEqual(kinds);
    expect((await discovered()).versions).toMatchObject([
      {
        version: "v1",
        freshness: "Current",
        resources: [{ resource: "animals", scope: "Namespaced", subresources: [{ subresource: "feed" }] }],
      },
    ]);
  });

  it("has its OpenAPI documents, beside the fleet's own", async () => {
    const { paths, definitions } = (await ask("/openapi/v2")).json;
    expect(paths["/apis/zoo.example.com/v1/namespaces/{namespace}/animals"]).toBeDefined();
    expect(paths["/api/v1/namespaces/{namespace}/pods"]).toBeDefined();
    expect(definitions["com.example.zoo.v1.Animal"]).toBeDefined();
    const index = (await ask("/openapi/v3")).json.paths;
    const document = await ask(index["apis/zoo.example.com/v1"].serverRelativeURL);
    expect(Object.keys(document.json.paths)).toEqual(["/apis/zoo.example.com/v1/namespaces/{namespace}/animals"]);
    const accept = "application/com.github.proto-openapi.spec.v2@v1.0+protobuf";
    expect((await ask("/openapi/v2", { headers: { accept } })).status).toBe(200);
  });
});

describe("an extension that is down", () => {
  it("costs its own group a 503 at once, and others nothing", async () => {
    await setAvailable("False");
    const before = seen.length;
    const down = await ask(animals);
    expect(down).toMatchObject({ status: 503, json: { reason: "ServiceUnavailable" } });
    expect(down.json.message).toBe(
      "the server is currently unable to handle the request: APIService v1.zoo.example.com is not available (FailedDiscoveryCheck: no answer)",
    );
    expect((await discovered()).versions).toEqual([{ version: "v1", freshness: "Stale", resources: [] }]);
    expect((await ask(`${inDefault}/pods`)).status).toBe(200);
    expect((await ask("/openapi/v2")).status).toBe(200);
    expect(seen.length).toBe(before);
  });

  it("delays nobody who asks for OpenAPI documents, and keeps its last one", async () => {
    isSlow = true;
    await setAvailable("False");
    await setAvailable("True");
    const before = seen.length;
    const { definitions } = (await ask("/openapi/v2")).json;
    expect(definitions["com.example.zoo.v1.Animal"]).toBeDefined();
    await expect.poll(() => seen.slice(before).map(({ url }) => url)).toContain("/openapi/v2");
    isSlow = false;
  });

  it("is described where nobody has noticed yet", async () => {
    const missing = { ...spec, group: "gone.example.com", service: { namespace: "default", name: "gone" } };
    await post(apiServices, { metadata: { name: "v1.gone.example.com" }, spec: missing });
    const message = 'error trying to reach service: service "gone" not found';
    expect(await ask("/apis/gone.example.com/v1/things")).toMatchObject({ status: 503, json: { message } });
    await server.fleet.send("DELETE", `${apiServices}/v1.gone.example.com`);
    expect((await ask("/apis/gone.example.com/v1/things")).status).toBe(404);
  });
});

it("takes no API from the server itself", async () => {
  const metrics = { ...spec, group: "metrics.k8s.io", version: "v1beta1" };
  await post(apiServices, { metadata: { name: "v1beta1.metrics.k8s.io" }, spec: metrics });
  const before = seen.length;
  expect((await ask("/apis/metrics.k8s.io/v1beta1/nodes")).json).toMatchObject({ kind: "NodeMetricsList", items: [] });
  expect(seen.length).toBe(before);
});
