import { expect, it } from "vitest";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { runControllers } from "../start-controllers.ts";
import { resourceQuotaController } from "./reconcile.ts";

const core = "/api/v1/namespaces/default";

/** Kubernetes' own tests wait for 30 s. */
it("gives back what deleted objects took: of pods at once, of other kinds within 15 s", async () => {
  const server = await TestApi.open();
  const client = new ApiClient(server.api.asTransport(administrator));
  const environment = { clock: server.clock, random: seededRandom(1), log: silentLogger };
  const context = { ...environment, client, informers: new SharedInformers(client, environment) };
  const end = new AbortController();
  void runControllers(context, [resourceQuotaController(context, builtInKinds)], end.signal);
  const used = async (name: string) => (await server.get(`${core}/resourcequotas/${name}`)).body.status.used;

  const quotas = { pods: { pods: "5" }, maps: { "count/configmaps": "5" } };
  for (const [name, hard] of Object.entries(quotas))
    await server.send("POST", `${core}/resourcequotas`, { metadata: { name }, spec: { hard } });
  await eventually("both are counted", async () => (await used("pods")) && (await used("maps")));
  const before = Number((await used("maps"))["count/configmaps"]);

  await server.send("POST", `${core}/pods`, {
    metadata: { name: "a" },
    spec: { containers: [{ name: "a", image: "a" }] },
  });
  await server.send("POST", `${core}/configmaps`, { metadata: { name: "a" } });
  expect([await used("pods"), await used("maps")]).toEqual([{ pods: "1" }, { "count/configmaps": `${before + 1}` }]);
  await server.send("DELETE", `${core}/pods/a`, { gracePeriodSeconds: 0 });
  await server.send("DELETE", `${core}/configmaps/a`);
  await eventually("the pod is not counted", async () => (await used("pods")).pods === "0");
  server.clock.advance(15_000);
  await eventually("the other is not, either", async () => (await used("maps"))["count/configmaps"] === `${before}`);
  end.abort();
});
