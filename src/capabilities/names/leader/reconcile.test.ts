import { afterAll, expect, it } from "vitest";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { runControllers } from "#controllers/start-controllers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { clusterDnsController } from "./reconcile.ts";

const server = await TestApi.open();
const ending = new AbortController();
const client = new ApiClient(server.api.asTransport(administrator));
const environment = { clock: server.clock, random: seededRandom(1), log: silentLogger };
const context = { ...environment, client, informers: new SharedInformers(client, environment) };

const services = "/api/v1/namespaces/default/services";
const spec = { clusterIP: "10.43.0.10", ports: [{ port: 80 }] };
await server.send("POST", services, { metadata: { name: "rival" }, spec });
const running = runControllers(context, [clusterDnsController(context, "10.43.0.10")], ending.signal);
afterAll(async () => {
  ending.abort();
  await running;
});

it("leaves the name server's address to another Service, says what to do, and takes it when it is free", async () => {
  const events = async () => (await server.get("/api/v1/namespaces/default/events")).body.items;
  await expect
    .poll(events)
    .toMatchObject([
      { reason: "NameServerAddressTaken", message: expect.stringContaining("create it again without spec.clusterIP") },
    ]);
  const clusterDns = () => server.get("/api/v1/namespaces/kube-system/services/kube-dns");
  expect((await clusterDns()).status).toBe(404);
  await server.send("DELETE", `${services}/rival`);
  await expect.poll(async () => (await clusterDns()).body.spec?.clusterIP).toBe("10.43.0.10");
  await server.send("DELETE", "/api/v1/namespaces/kube-system/services/kube-dns");
  await expect.poll(async () => (await clusterDns()).status).toBe(200);
});
