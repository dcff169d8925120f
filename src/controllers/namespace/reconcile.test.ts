import { expect, it } from "vitest";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { administrator, type Loose, TestApi } from "#test/support/apiserver/test-api.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { runControllers } from "../start-controllers.ts";
import { namespaceController } from "./reconcile.ts";

it("empties a namespace of every kind, says what it waits for, and lets it go", async () => {
  const server = await TestApi.open();
  const client = new ApiClient(server.api.asTransport(administrator));
  const environment = { clock: server.clock, random: seededRandom(1), log: silentLogger };
  const context = { ...environment, client, informers: new SharedInformers(client, environment) };
  const end = new AbortController();
  const running = runControllers(context, [namespaceController(context, builtInKinds)], end.signal);
  const namespace = "/api/v1/namespaces/n";
  await server.send("POST", "/api/v1/namespaces", { metadata: { name: "n" } });
  const create = async (path: string, body: object) =>
    expect((await server.send("POST", `${path}`, body)).status).toBe(201);
  await create(`${namespace}/pods`, {
    metadata: { name: "p" },
    spec: { nodeName: "b1", containers: [{ name: "a", image: "hello" }] },
  });
  await create(`${namespace}/secrets`, { metadata: { name: "s" } });
  await create("/apis/coordination.k8s.io/v1/namespaces/n/leases", { metadata: { name: "l" } });
  await create(`${namespace}/configmaps`, { metadata: { name: "held", finalizers: ["example.com/x"] } });
  for (const name of ["bramble:access:bob", "Büro 1?", "a\\b"])
    await create("/apis/rbac.authorization.k8s.io/v1/namespaces/n/roles", { metadata: { name } });
  await server.send("DELETE", namespace);

  const shows = (type: string, text: string) =>
    eventually(text, async () => {
      server.clock.advance(1000);
      const { conditions = [] } = (await server.get(namespace)).body.status;
      return conditions.some((condition: Loose) => condition.type === type && condition.message.includes(text));
    });
  await shows("NamespaceContentRemaining", "pods. has 1 resource instances");
  expect((await server.get(`${namespace}/secrets/s`)).status).toBe(200);
  await server.send("DELETE", `${namespace}/pods/p?gracePeriodSeconds=0`);
  await eventually("the rest is gone", async () => {
    server.clock.advance(1000);
    return (await server.get(`${namespace}/secrets`)).body.items.length === 0;
  });
  await shows("NamespaceContentRemaining", "remaining: configmaps. has 1 resource instances");
  await shows("NamespaceFinalizersRemaining", "example.com/x in 1 resource instances");
  const release = { metadata: { finalizers: null } };
  await server.send("PATCH", `${namespace}/configmaps/held`, release, "application/merge-patch+json");
  await eventually("the namespace is gone", async () => {
    server.clock.advance(1000);
    return (await server.get(namespace)).status === 404;
  });
  end.abort();
  await running;
});
