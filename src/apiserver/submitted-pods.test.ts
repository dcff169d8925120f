import { expect, it } from "vitest";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";

const pods = "/api/v1/namespaces/default/pods";
const deployments = "/apis/apps/v1/namespaces/default/deployments";
const mergePatch = "application/merge-patch+json";
const withImage = (image: string) => ({ containers: [{ name: "a", image }] });
const podOf = (spec: object) => ({ metadata: { name: "web" }, spec: { ...withImage("web:1"), ...spec } });

function deploymentOf(spec: object) {
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: podOf(spec).spec };
  return { metadata: { name: "web" }, spec: { selector: { matchLabels: labels }, template } };
}

it.each([
  [withImage("“bramble/hello:1”"), "containers[0].image", "curly quotes"],
  [withImage("my\u2013app:1"), "containers[0].image", "U+2013"],
  [withImage("web\u200B:1"), "containers[0].image", "U+200B"],
  [{ dnsConfig: { nameservers: ["not an address"] } }, "dnsConfig.nameservers[0]", "valid IP address"],
  [{ dnsConfig: { nameservers: Array(4).fill("192.0.2.1") } }, "dnsConfig.nameservers", "more than 3"],
  [{ dnsConfig: { searches: ["a\nnameserver 192.0.2.1"] } }, "dnsConfig.searches[0]", "subdomain"],
  [{ dnsConfig: { searches: Array(33).fill("a") } }, "dnsConfig.searches", "more than 32"],
  [{ dnsConfig: { searches: Array(32).fill(`${"a".repeat(60)}.example`) } }, "dnsConfig.searches", "2048"],
  [{ dnsConfig: { options: [{ value: "1" }] } }, "dnsConfig.options[0]", "must not be empty"],
  [{ dnsConfig: { options: [{ name: "ndots", value: "1\nx" }] } }, "dnsConfig.options[0].value", "line breaks"],
  [{ hostAliases: [{ ip: "192.0.2.1\n192.0.2.2", hostnames: ["a"] }] }, "hostAliases[0].ip", "valid IP address"],
])("refuses pods and templates with %j", async (spec, field, words) => {
  const server = await TestApi.open();
  const message = expect.stringContaining(words);
  const pod = await server.send("POST", `${pods}?dryRun=All`, podOf(spec));
  expect(pod.body.details.causes).toMatchObject([{ field: `spec.${field}`, message }]);
  await server.send("POST", deployments, deploymentOf({}));
  const changed = await server.send("PATCH", `${deployments}/web`, deploymentOf(spec), mergePatch);
  expect(changed.body.details.causes).toMatchObject([{ field: `spec.template.spec.${field}`, message }]);
});

it("accepts what Kubernetes accepts", async () => {
  const server = await TestApi.open();
  const searches = [".", "example.com.", "_sip._tcp.a_b.example"];
  const dnsConfig = { nameservers: ["192.0.2.1", "2001:db8::1"], searches, options: [{ name: "edns0" }] };
  const spec = { dnsConfig, hostAliases: [{ ip: "::1", hostnames: ["a"] }] };
  expect((await server.send("POST", deployments, deploymentOf(spec))).status).toBe(201);
});

it("lets controllers copy a stored mistake, and people change and delete the object", async () => {
  const server = await TestApi.open();
  const controller = server.api.asTransport(administrator, server.store.leadership.term);
  const body = deploymentOf({ dnsConfig: { nameservers: ["not an address"] } });
  expect((await controller.request({ method: "POST", path: deployments, body })).status).toBe(201);
  const change = { spec: { replicas: 2, template: { spec: withImage("web:2") } } };
  expect((await server.send("PATCH", `${deployments}/web`, change, mergePatch)).status).toBe(200);
  expect((await server.send("DELETE", `${deployments}/web`)).status).toBe(200);
});
