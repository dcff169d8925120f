import { afterAll, expect, it } from "vitest";
import { autoscalerResource } from "#api/kinds/autoscaling/horizontal-pod-autoscaler.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { TestExtension } from "#test/support/apiserver/extensions/test-extension.ts";
import { administrator, type Loose, TestApi } from "#test/support/apiserver/test-api.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { measureMetrics } from "../horizontal-pod-autoscaler/measure.ts";
import { runControllers } from "../start-controllers.ts";
import { apiServiceController } from "./reconcile.ts";

const group = "custom.metrics.k8s.io";
const value = { describedObject: { kind: "Pod", name: "web-0" }, metric: { name: "qps" }, value: "7" };
let isUp = true;
const extension = await TestExtension.open(["adapter.default.svc"], ({ url }, response) => {
  const items = url === `/apis/${group}/v1beta2/namespaces/default/pods/*/qps?labelSelector=app%3Dweb` ? [value] : [];
  response.writeHead(isUp ? 200 : 500).end(JSON.stringify({ kind: "MetricValueList", resources: [], items }));
});
const fleet = await TestApi.open(1, undefined, undefined, {
  extensionTransport: extension.transport,
  signFrontProxy: () => Promise.resolve({ certificatePem: "", keyPem: "" }),
});
const client = new ApiClient(fleet.api.asTransport(administrator));
const environment = { clock: fleet.clock, random: seededRandom(1), log: silentLogger };
const context = { ...environment, client, informers: new SharedInformers(client, environment) };
const ending = new AbortController();
void runControllers(
  context,
  [apiServiceController(context, "-----BEGIN CERTIFICATE-----\n", builtInKinds)],
  ending.signal,
);
afterAll(async () => {
  ending.abort();
  await extension.close();
});

const apiServices = "/apis/apiregistration.k8s.io/v1/apiservices";
const inDefault = "/api/v1/namespaces/default";
const find = async (name: string): Promise<Loose> => (await fleet.get(`${apiServices}/${name}`)).body;
const reasonIs = (reason: string) =>
  eventually(reason, async () => (await find(`v1beta2.${group}`)).status.conditions?.[0]?.reason === reason);

it("lists the fleet's own APIs, and those of definitions as long as they exist", async () => {
  await eventually("v1.apps", async () => (await find("v1.apps")).status.conditions?.[0].reason === "Local");
  expect((await fleet.get(`${apiServices}/v1.`)).status).toBe(200);
  expect((await fleet.get(`${apiServices}/v1beta1.metrics.k8s.io`)).status).toBe(404);
  await fleet.send("DELETE", `${apiServices}/v1.apps`);
  await eventually("it is back", async () => (await fleet.get(`${apiServices}/v1.apps`)).status === 200);

  const schema = { openAPIV3Schema: { type: "object" } };
  const names = { plural: "dogs", kind: "Dog" };
  const versions = [{ name: "v1", served: true, storage: true, schema }];
  const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
  const spec = { group: "example.com", names, scope: "Cluster", versions };
  await fleet.send("POST", definitions, { metadata: { name: "dogs.example.com" }, spec });
  const status = { acceptedNames: names, conditions: [{ type: "Established", status: "True" }] };
  await fleet.send("PATCH", `${definitions}/dogs.example.com/status`, { status }, "application/merge-patch+json");
  await eventually("v1.example.com", async () => (await fleet.get(`${apiServices}/v1.example.com`)).status === 200);
  await fleet.send("DELETE", `${definitions}/dogs.example.com`);
  await eventually("it is gone", async () => (await fleet.get(`${apiServices}/v1.example.com`)).status === 404);
});

it("publishes how extensions recognize the API server", async () => {
  const path = "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication";
  await eventually("the ConfigMap", async () => (await fleet.get(path)).status === 200);
  expect((await fleet.get(path)).body.data).toMatchObject({
    "requestheader-allowed-names": '["front-proxy-client"]',
    "requestheader-client-ca-file": "-----BEGIN CERTIFICATE-----\n",
  });
});

it("finds out whether an extension can be used, from which an autoscaler then gets its metrics", async () => {
  const service = { namespace: "default", name: "adapter" };
  const priorities = { groupPriorityMinimum: 100, versionPriority: 100 };
  const spec = { group, version: "v1beta2", service, caBundle: extension.caBundle, ...priorities };
  await fleet.send("POST", apiServices, { metadata: { name: `v1beta2.${group}` }, spec });
  await reasonIs("ServiceNotFound");
  await fleet.send("POST", `${inDefault}/services`, {
    metadata: { name: "adapter" },
    spec: { ports: [{ port: 443 }] },
  });
  await reasonIs("EndpointsNotFound");
  const subsets = [{ addresses: [{ ip: "10.42.0.7" }], ports: [{ port: 443 }] }];
  await fleet.send("POST", `${inDefault}/endpoints`, { metadata: { name: "adapter" }, subsets });
  await reasonIs("Passed");

  const metrics = [
    { type: "Pods", pods: { metric: { name: "qps" }, target: { type: "AverageValue", averageValue: "1" } } },
  ];
  const autoscaler = autoscalerResource.schema.parse({
    apiVersion: "autoscaling/v2",
    kind: "HorizontalPodAutoscaler",
    metadata: { name: "web" },
    spec: { scaleTargetRef: { kind: "Deployment", name: "web" }, maxReplicas: 2, metrics },
  });
  const pods = { namespace: "default", selector: "app=web" };
  const [reading] = await measureMetrics(client, autoscaler, pods, ending.signal);
  expect(reading).toMatchObject({ type: "pods", values: new Map([["web-0", { milli: 7000 }]]) });

  const before = fleet.store.transactions;
  fleet.clock.advance(120_000);
  isUp = false;
  await eventually("it is asked again", async () => {
    fleet.clock.advance(30_000);
    return (await find(`v1beta2.${group}`)).status.conditions[0].reason === "FailedDiscoveryCheck";
  });
  // Four checks that passed, and the one that did not.
  expect(fleet.store.transactions).toBe(before + 1);
});
