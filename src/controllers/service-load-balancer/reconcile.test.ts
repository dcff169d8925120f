import { afterAll, expect, it } from "vitest";
import { isIngressService } from "#capabilities/ingress/leader/address/plan.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { runControllers } from "../start-controllers.ts";
import { serviceLoadBalancerController } from "./reconcile.ts";

const server = await TestApi.open();
const ending = new AbortController();
const client = new ApiClient(server.api.asTransport(administrator));
const environment = { clock: server.clock, random: seededRandom(1), log: silentLogger };
const context = { ...environment, client, informers: new SharedInformers(client, environment) };
const running = runControllers(
  context,
  [serviceLoadBalancerController(context, [22], { isProxyService: isIngressService })],
  ending.signal,
);
afterAll(async () => {
  ending.abort();
  await running;
});

const services = "/api/v1/namespaces/default/services";
const settings = "/api/v1/namespaces/kube-system/configmaps";
const create = (name: string, loadBalancerIP?: string) =>
  server.send("POST", services, {
    metadata: { name },
    spec: { type: "LoadBalancer", loadBalancerIP, ports: [{ port: 80 }] },
  });
const addressOf = async (name: string) =>
  (await server.get(`${services}/${name}`)).body.status.loadBalancer.ingress?.[0]?.ip;
const reasons = async (namespace: string) =>
  (await server.get(`/api/v1/namespaces/${namespace}/events`)).body.items.map(
    ({ reason, involvedObject }: { reason: string; involvedObject: { name: string } }) =>
      `${involvedObject.name} ${reason}`,
  );

it("follows the fleet's range: Services wait for a free address, and an invalid range changes nothing", async () => {
  await create("asking", "192.168.1.7");
  await expect.poll(() => reasons("default")).toEqual(["asking AllocationFailed"]);

  const name = "load-balancer";
  await server.send("POST", settings, { metadata: { name }, data: { addresses: "192.168.1.7-192.168.1.8" } });
  await expect.poll(() => addressOf("asking")).toBe("192.168.1.7");
  await create("second");
  await create("third");
  await expect.poll(() => addressOf("second")).toBe("192.168.1.8");
  await expect.poll(() => reasons("default")).toContain("third AllocationFailed");

  await server.send("DELETE", `${services}/second`);
  await expect.poll(() => addressOf("third")).toBe("192.168.1.8");

  await server.send("PUT", `${settings}/${name}`, { metadata: { name }, data: { addresses: "my LAN" } });
  await expect.poll(() => reasons("kube-system")).toEqual(["load-balancer InvalidAddressRange"]);
  expect(await addressOf("third")).toBe("192.168.1.8");

  await server.send("DELETE", `${settings}/${name}`);
  await expect.poll(() => addressOf("third")).toBeUndefined();
});

it("leaves the Ingresses no address that another Service has just given up", async () => {
  for (const name of ["asking", "third"]) await server.send("DELETE", `${services}/${name}`);
  await server.send("POST", settings, { metadata: { name: "load-balancer" }, data: { addresses: "192.168.1.9" } });
  await create("shop");
  await expect.poll(() => addressOf("shop")).toBe("192.168.1.9");
  const ofIngresses = "/api/v1/namespaces/kube-system/services";
  await server.send("POST", ofIngresses, {
    metadata: { name: "ingress-bramble", labels: { "bramble.io/ingress-class": "bramble" } },
    spec: { type: "LoadBalancer", ports: [{ port: 80 }] },
  });
  const addressOfIngresses = async () =>
    (await server.get(`${ofIngresses}/ingress-bramble`)).body.status.loadBalancer.ingress?.[0]?.ip;
  await expect.poll(() => reasons("kube-system")).toContain("ingress-bramble AllocationFailed");

  await server.send("DELETE", `${services}/shop`);
  await server.clock.advance(30_000);
  expect(await addressOfIngresses()).toBeUndefined();
  await create("shop");
  await expect.poll(() => addressOf("shop")).toBe("192.168.1.9");

  await server.send("DELETE", `${services}/shop`);
  await expect
    .poll(async () => {
      await server.clock.advance(10_000);
      return addressOfIngresses();
    })
    .toBe("192.168.1.9");

  const ask = (address: string) => {
    const body = { metadata: { annotations: { "bramble.io/load-balancer-ip": address } } };
    return server.send("PATCH", `${ofIngresses}/ingress-bramble`, body, "application/merge-patch+json");
  };
  await ask("10.0.0.1");
  await expect.poll(addressOfIngresses).toBeUndefined();
  await ask("192.168.1.9");
  await expect.poll(addressOfIngresses).toBe("192.168.1.9");
});

it("without a range, an address is shown only where it leads to the Service", async () => {
  await server.send("DELETE", `${settings}/load-balancer`);
  for (const { metadata } of (await server.get(services)).body.items)
    await server.send("DELETE", `${services}/${metadata.name}`);
  for (const name of ["b1", "b2"]) {
    const status = {
      conditions: [{ type: "Ready", status: "True" }],
      addresses: [{ type: "InternalIP", address: `10.99.0.${name[1]}` }],
    };
    await server.send("POST", "/api/v1/nodes", {
      metadata: { name, annotations: { "bramble.io/ingress-ports": "80,443" } },
      status,
    });
  }
  const expose = (name: string, port: number, more = {}) =>
    server.send("POST", services, { metadata: { name }, spec: { type: "LoadBalancer", ports: [{ port }], ...more } });
  const eventsOf = async (name: string) =>
    JSON.stringify(
      (await server.get(`/api/v1/namespaces/default/events?fieldSelector=involvedObject.name=${name}`)).body.items,
    );
  await expose("older", 1883);
  await expect.poll(() => addressOf("older")).toBe("10.99.0.1");
  for (const [name, port, holder] of [
    ["later", 1883, "the Service default/older"],
    ["pihole", 80, "the Ingresses"],
    ["git", 22, "the boards themselves"],
  ] as const) {
    await expose(name, port);
    await expect.poll(() => eventsOf(name)).toContain(`port ${port}/TCP of the boards' addresses belongs to ${holder}`);
    expect(await addressOf(name)).toBeUndefined();
  }
  await expose("forge", 22, {
    ports: [
      { name: "ssh", port: 22 },
      { name: "web", port: 3000 },
    ],
  });
  await expect.poll(() => addressOf("forge")).toBe("10.99.0.1");
  await expect.poll(() => eventsOf("forge")).toContain("port 22/TCP");
  await server.send("DELETE", `${services}/older`);
  await expect.poll(() => addressOf("later")).toBe("10.99.0.1");

  await expose("local", 53, { externalTrafficPolicy: "Local" });
  await server.send("POST", "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", {
    metadata: { name: "local", labels: { "kubernetes.io/service-name": "local" } },
    addressType: "IPv4",
    endpoints: [
      { addresses: ["10.42.1.2"], nodeName: "b1", conditions: { ready: false } },
      { addresses: ["10.42.2.2"], nodeName: "b2" },
    ],
  });
  await expect.poll(() => addressOf("local")).toBe("10.99.0.2");
});
