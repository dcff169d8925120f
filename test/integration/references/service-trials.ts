/** Tries the references of Services and NetworkPolicies. */
import { expect } from "vitest";
import { serviceRecords } from "#capabilities/names/board/service-records.ts";
import { aService } from "#test/support/capabilities/names/board/services.ts";
import type { Tenant, TwoNamespaces } from "#test/support/two-namespaces.ts";
import { annotated, expectRefused, pod, service, type Trials } from "./trial.ts";

const withPorts = (...ports: readonly number[]) => ({ ports: ports.map((port) => ({ name: `p${port}`, port })) });
const balancer = (port: number, annotations?: object) =>
  service({ type: "LoadBalancer", ...withPorts(port) }, annotations);

const addressOf = async (tenant: Tenant, name: string): Promise<string | undefined> =>
  (await tenant.find("Service", name)).status.loadBalancer.ingress?.[0].ip;

async function createServed({ fleet }: TwoNamespaces, tenant: Tenant, name: string, fields: object): Promise<void> {
  await tenant.create("Service", name, fields);
  await fleet.until(`${name} has an address`, async () => (await addressOf(tenant, name)) !== undefined);
  await fleet.pass(1000);
}

export const serviceTrials: Trials = {
  async "Peers of a policy"({ fleet, shop, team }) {
    const spec = { podSelector: {}, ingress: [{ from: [{ namespaceSelector: {} }] }] };
    const slice = () => Array.from(fleet.boards.get("b1")?.slice.keys() ?? []);
    await team.create("NetworkPolicy", "open", { spec });
    await shop.create("NetworkPolicy", "closed", { spec: { podSelector: {} } });
    await shop.create("Pod", "web", pod({ nodeName: "b1" }));
    await fleet.until("the board has the pod's policy", () => slice().includes("NetworkPolicy shop/closed"));
    expect(slice()).not.toContain("NetworkPolicy team/open");
  },

  async "Numbers of a Service"({ shop, team }) {
    const { clusterIP, ports } = (await shop.create("Service", "web", service({ type: "NodePort" }))).spec;
    for (const spec of [{ clusterIP }, { type: "NodePort", ports }])
      await expectRefused(team.tryCreate("Service", "web", service(spec)), "already allocated", 422);
    for (const spec of [{ clusterIP: "10.99.0.1" }, { type: "NodePort", ports: [{ port: 80, nodePort: 6443 }] }])
      await expectRefused(team.tryCreate("Service", "web", service(spec)), "range", 422);
  },

  async "External IPs"({ fleet, shop, team }) {
    const refusal = "needs the right to use externalips.bramble.io";
    await expectRefused(team.tryCreate("Service", "grab", service({ externalIPs: ["10.99.0.1"] })), refusal);
    await shop.in("team").create("Service", "old", service({ externalIPs: ["192.0.2.1"] }));
    await fleet.until("the address is reported", async () =>
      /HasExternalIPs: .*192.0.2.1/.test(await team.events("old")),
    );
    await team.patch("Service", "old", { spec: { selector: { app: "new" } } });
    await expectRefused(team.tryPatch("Service", "old", { spec: withPorts(80, 443) }), refusal);
    await expectRefused(team.tryPatch("Service", "old", { spec: { externalIPs: ["192.0.2.2"] } }), refusal);

    const headless = { spec: { clusterIP: "None", externalIPs: ["192.0.2.3"] } };
    await shop.in("team").create("Service", "headless", headless);
    const fixed = { annotations: { "bramble.io/fixed-addresses": "192.0.2.3" } };
    await expectRefused(team.tryPatch("Service", "headless", { metadata: fixed }), refusal);

    const rule = {
      verbs: ["use"],
      apiGroups: ["bramble.io"],
      resources: ["externalips"],
      resourceNames: ["192.0.2.2"],
    };
    await shop.create("ClusterRole", "address", { rules: [rule] });
    await shop.create("ClusterRoleBinding", "address", {
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "address" },
      subjects: [{ kind: "ServiceAccount", namespace: "team", name: "user" }],
    });
    await team.create("Service", "allowed", service({ externalIPs: ["192.0.2.2"] }));
    await expectRefused(team.tryCreate("Service", "grab", service({ externalIPs: ["10.99.0.1"] })), refusal);
  },

  async "Ports of a LoadBalancer"(namespaces) {
    const { fleet, shop, team } = namespaces;
    await shop.patch("Node", "b1", annotated({ "bramble.io/ingress-ports": "80,443" }));
    await createServed(namespaces, team, "older", balancer(1000));
    await createServed(namespaces, shop, "broker", balancer(1883));
    const [{ nodePort }] = (await shop.find("Service", "broker")).spec.ports;
    for (const port of [1883, 443, nodePort])
      await expectRefused(team.tryPatch("Service", "older", { spec: withPorts(1000, port) }), "is in use");
    await team.patch("Service", "older", { spec: withPorts(1000, 1001) });
    await team.create("Service", "newer", balancer(1883));
    await fleet.until("it is refused", async () => (await team.events("newer")).includes("PortTaken"));
    expect([await addressOf(shop, "broker"), await addressOf(team, "newer")]).toEqual(["10.99.0.1", undefined]);
  },

  async "Addresses of a LoadBalancer"(namespaces) {
    const { fleet, shop, team } = namespaces;
    await shop.in("kube-system").create("ConfigMap", "load-balancer", { data: { addresses: "192.0.2.1-192.0.2.9" } });
    const sharing = { "bramble.io/share-address": "key" };
    await createServed(namespaces, team, "older", balancer(1000, sharing));
    await createServed(namespaces, shop, "shared", balancer(1883, sharing));
    await createServed(namespaces, shop, "web", balancer(80));
    await expectRefused(team.tryPatch("Service", "older", { spec: withPorts(1883) }), "is in use");
    const held = await addressOf(shop, "web");
    for (const [index, address] of [held, "10.99.0.1", "192.0.2.99"].entries()) {
      await team.patch("Service", "older", annotated({ "metallb.io/loadBalancerIPs": address }));
      const refusal = `cannot assign the address ${address}`;
      await fleet.until(`refusal ${index}`, async () => (await team.events("older")).includes(refusal));
    }
    expect(await addressOf(shop, "web")).toBe(held);
  },

  async "DNS names"({ team }) {
    const aliases = { "bramble.io/aliases": "web.shop.svc.cluster.local,web.shop.svc.cluster.local.,web.shop" };
    const { metadata, spec } = await team.create("Service", "web", service({}, aliases));
    const records = serviceRecords(aService({ ...metadata, clusterIP: spec.clusterIP }), "cluster.local");
    const names = records.filter((record) => record.includes(" A ")).map((record) => record.split(" ")[0]);
    expect(names).toHaveLength(3);
    expect(names.filter((name) => !name?.endsWith(".team.svc.cluster.local."))).toEqual([]);
    await expectRefused(team.tryCreate("Pod", "app", pod({ subdomain: "web.shop" })), "spec.subdomain", 422);
  },
};
