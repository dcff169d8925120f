/** What `kubectl` is told about names that other clusters have built in. */
import { beforeEach, expect, it } from "vitest";
import { apiPlugins } from "#daemon/lists/api-plugins.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { aRule } from "#test/support/capabilities/ingress/contract/ingresses.ts";
import { ensureBootstrapObjects } from "../bootstrap-objects.ts";

let server: TestApi;
beforeEach(async () => {
  server = await TestApi.open();
});

const core = "/api/v1/namespaces/default";
const systemMaps = "/api/v1/namespaces/kube-system/configmaps";
const ownClass = "/apis/networking.k8s.io/v1/ingressclasses/bramble";
const metadata = { name: "a" };

async function warningsOf(path: string, body: object): Promise<readonly string[]> {
  const { status, warnings = [] } = await server.send("POST", `${path}?dryRun=All`, body);
  expect(status).toBe(201);
  return warnings;
}

const site = (spec: object, annotations: object = {}) =>
  warningsOf("/apis/networking.k8s.io/v1/namespaces/default/ingresses", {
    metadata: { ...metadata, annotations },
    spec: { rules: [aRule("a.example.org", "web")], ...spec },
  });

it("a new fleet serves the classes traefik and nginx; an existing one says how to switch them on", async () => {
  expect(await site({ ingressClassName: "traefik" })).toEqual([]);
  expect(await site({ ingressClassName: "haproxy" })).toEqual([
    expect.stringContaining("also-serves=traefik,nginx,haproxy"),
  ]);
  await server.send("DELETE", ownClass);
  await ensureBootstrapObjects(server.api.asTransport(administrator), apiPlugins);
  expect(Object.keys((await server.get(ownClass)).body.metadata.annotations)).toEqual([
    "ingressclass.kubernetes.io/is-default-class",
  ]);
  const advice = "bramble annotate --overwrite ingressclass bramble bramble.io/also-serves=nginx";
  expect(await site({}, { "kubernetes.io/ingress.class": "Nginx" })).toContainEqual(expect.stringContaining(advice));
});

it.each([
  [{ "whitelist-source-range": "10.0.0.0/8, home" }, '"home" is neither an address nor a network'],
  [{ "whitelist-source-range": "10.0.0.0/8", "allowlist-source-range": "0.0.0.0/0" }, "it contradicts"],
  [{ "auth-type": "digest", "auth-secret": "a" }, "only basic is supported"],
  [{ "auth-type": "basic", "auth-secret": "other/a" }, "a Secret of the Ingress's namespace"],
  [{ "auth-url": "http://gate/$cookie_a" }, "the variable $cookie_a is not supported"],
  [{ "auth-url": "http://gate/", "auth-snippet": "return 200;" }, "of snippets, only those"],
])("an Ingress with %j is closed with the cause", async (settings, cause) => {
  const annotations = Object.entries(settings).map(([name, value]) => [`nginx.ingress.kubernetes.io/${name}`, value]);
  expect(await site({}, Object.fromEntries(annotations))).toEqual([expect.stringContaining(cause)]);
});

it("a class's list of trusted proxies must be readable", async () => {
  const patch = { metadata: { annotations: { "bramble.io/trusted-proxies": "10.0.0.0/8,cloudflare" } } };
  const { status, body } = await server.send("PATCH", ownClass, patch, "application/merge-patch+json");
  expect([status, body.message]).toEqual([422, expect.stringContaining('"cloudflare" is neither')]);
});

it("a claim is warned of a class that does not exist, and local-path does", async () => {
  const claim = (storageClassName: string) =>
    warningsOf(`${core}/persistentvolumeclaims`, {
      metadata,
      spec: { storageClassName, accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
    });
  expect(await claim("local-path")).toEqual([]);
  expect(await claim("longhorn")).toEqual([expect.stringContaining("storageClassName: local")]);
});

it("a workload is warned of a well-known label until a board has it", async () => {
  const labels = { "node-role.kubernetes.io/control-plane": "true" };
  const spec = { restartPolicy: "Never", nodeSelector: labels, containers: [{ name: "a", image: "a:1" }] };
  const job = () => warningsOf("/apis/batch/v1/namespaces/default/jobs", { metadata, spec: { template: { spec } } });
  const withoutValue = { "node-role.kubernetes.io/control-plane": "" };
  await server.send("POST", "/api/v1/nodes", { metadata: { name: "b0", labels: withoutValue } });
  expect(await job()).toEqual([expect.stringMatching(/kube-system bramble.io\/voter-roles=control-plane=true$/)]);
  await server.send("POST", "/api/v1/nodes", { metadata: { name: "b1", labels } });
  expect(await job()).toEqual([]);
});

it("a new leader gives the voters of an existing fleet no new role, and a misspelt role is named", async () => {
  const path = "/api/v1/namespaces/kube-system";
  const annotate = (roles: string | null) =>
    server.send(
      "PATCH",
      path,
      { metadata: { annotations: { "bramble.io/voter-roles": roles } } },
      "application/merge-patch+json",
    );
  expect((await annotate("controlplane")).warnings).toEqual([expect.stringContaining('"controlplane" has no effect')]);
  await annotate(null);
  await ensureBootstrapObjects(server.api.asTransport(administrator), apiPlugins);
  expect((await server.get(path)).body.metadata.annotations ?? {}).toEqual({});
});

it("settings of CoreDNS and MetalLB name their counterparts", async () => {
  expect(await warningsOf(systemMaps, { metadata: { name: "coredns-custom" } })).toEqual([
    expect.stringContaining("kube-system/fleet-names"),
  ]);
  const annotations = { "metallb.io/address-pool": "a", "metallb.io/allow-shared-ip": "a" };
  const service = { metadata: { ...metadata, annotations }, spec: { type: "LoadBalancer", ports: [{ port: 80 }] } };
  expect(await warningsOf(`${core}/services`, service)).toEqual([
    expect.stringMatching(/^metallb.io\/address-pool has no effect/),
  ]);
});

it.each([
  [{ forward: "example.org 10.43.0.10:53" }, "would ask itself"],
  [{ forward: "a.example.org 192.0.2.1\nsvc.cluster.local 192.0.2.1" }, "line 2: the names in cluster.local"],
  [{ forward: "example.org" }, "write a domain and its name servers"],
  [{ hosts: "192.0.2.1 *.local" }, "the names in cluster.local"],
  [{ hosts: '192.0.2.1 a"b' }, "is not a name"],
  [{ hosts: "nas 192.0.2.1" }, "write an address and its names"],
  [{ hosts: `192.0.2.1${" a".repeat(501)}` }, "more than 500 names"],
  [{ host: "" }, "only the keys hosts and forward"],
])("the fleet's names %j are refused", async (data, cause) => {
  const { status, body } = await server.send("POST", systemMaps, { metadata: { name: "fleet-names" }, data });
  expect([status, body.message]).toEqual([422, expect.stringContaining(cause)]);
});
