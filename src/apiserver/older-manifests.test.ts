/** Manifests of older books, applied with kubectl. */

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { removedVersions } from "#api/removed-versions.ts";
import { kubernetesKinds } from "#api/resources.ts";
import { Kubectl } from "#test/support/apiserver/streams/run-kubectl.ts";
import { TestHttps } from "#test/support/apiserver/test-https.ts";

const server = await TestHttps.open();
const home = await mkdtemp(join(tmpdir(), "bramble-older-"));
const config = join(home, "config");
const base64 = (pem: string) => Buffer.from(pem).toString("base64");
const { port } = server.server;
const cluster = { server: `https://127.0.0.1:${port}`, "certificate-authority-data": base64(server.authority.caPem) };
const user = {
  "client-certificate-data": base64(server.administrator.cert),
  "client-key-data": base64(server.administrator.key),
};
await writeFile(
  config,
  JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    "current-context": "test",
    clusters: [{ name: "test", cluster }],
    users: [{ name: "test", user }],
    contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
  }),
);

afterAll(async () => {
  await server.server.close();
  await rm(home, { recursive: true });
});

const template = { metadata: { labels: { app: "kubia" } }, spec: { containers: [{ name: "nodejs", image: "kubia" }] } };
const manifest = (apiVersion: string, kind: string, name: string, spec: object) => ({
  apiVersion,
  kind,
  metadata: { name },
  spec,
});
const backend = { serviceName: "kubia-nodeport", servicePort: 80 };
const manifests = [
  manifest("extensions/v1beta1", "Deployment", "kubia", { replicas: 3, template }),
  manifest("apps/v1alpha1", "PetSet", "kubia", { serviceName: "kubia", replicas: 2, template }),
  manifest("extensions/v1beta1", "Ingress", "kubia", {
    rules: [{ host: "kubia.example.com", http: { paths: [{ path: "/", backend }] } }],
  }),
];

it("kubectl applies them as today's kinds, and shows those alone", { timeout: 60_000 }, async () => {
  const kubectl = async (args: string, input?: string) => {
    const { code, stdout, stderr } = await new Kubectl(config).run(
      ["--cache-dir", join(home, "cache"), ...args.split(" ")],
      input,
    );
    return { code, stdout: stdout.toString(), stderr };
  };
  const list = JSON.stringify({ apiVersion: "v1", kind: "List", items: manifests });
  const applied = await kubectl("apply -f -", list);
  expect(applied).toMatchObject({
    code: 0,
    stdout: [
      "deployment.extensions/kubia created",
      "petset.apps/kubia created",
      "ingress.extensions/kubia created\n",
    ].join("\n"),
  });
  expect(applied.stderr).toContain("use apps/v1 Deployment");
  expect(applied.stderr).toContain("use apps/v1 StatefulSet");
  expect(applied.stderr).toContain("use networking.k8s.io/v1 Ingress");
  expect(await kubectl("apply -f -", list)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("deployment.extensions/kubia unchanged"),
  });
  expect(await kubectl("get deploy,sts,ing -o name")).toMatchObject({
    stdout: "deployment.apps/kubia\nstatefulset.apps/kubia\ningress.networking.k8s.io/kubia\n",
    stderr: "",
  });
  expect((await kubectl("get all -o name")).stdout).not.toMatch(/\.extensions|petset/);
  expect((await kubectl("api-resources -o name")).stdout).not.toMatch(/\.extensions|petset/);
  // It reads its input twice, so this one must be a file.
  const file = join(home, "deployment.json");
  await writeFile(file, JSON.stringify(manifests[0]));
  expect(await kubectl(`scale --replicas=5 -f ${file}`)).toMatchObject({ code: 0 });
  expect((await kubectl("get deploy kubia -o jsonpath={.spec.replicas}")).stdout).toBe("5");
  expect((await kubectl("delete -f -", list)).code).toBe(0);
});

it("kubectl finds no removed version, and applies the successor's manifest over an object of that version", async () => {
  const kubectl = new Kubectl(config);
  const apply = (body: object) =>
    kubectl.run(["--cache-dir", join(home, "cache"), "apply", "-f", "-"], JSON.stringify(body));
  const budget = (version: string, spec: object) => manifest(`policy/${version}`, "PodDisruptionBudget", "kubia", spec);
  const removed = budget("v1beta1", { minAvailable: 1 });
  expect(await apply(removed)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('no matches for kind "PodDisruptionBudget" in version "policy/v1beta1"'),
  });

  const budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
  const annotations = { "kubectl.kubernetes.io/last-applied-configuration": JSON.stringify(removed) };
  await server.fleet.send("POST", budgets, { metadata: { name: "kubia", annotations }, spec: removed.spec });
  expect(await apply(budget("v1", { maxUnavailable: 1 }))).toMatchObject({ code: 0, stderr: "" });
  expect((await server.fleet.get(`${budgets}/kubia`)).body.spec).toEqual({ maxUnavailable: 1 });
});

it.each(removedVersions)("$apiVersion $kind is not found, and $successor is served", async (removed) => {
  const { apiVersion, kind, successor } = removed;
  const { plural } = kubernetesKinds.findKind(successor, kind) ?? expect.unreachable();
  expect(await server.fleet.get(`/apis/${apiVersion}/${plural}`)).toMatchObject({
    status: 404,
    body: { reason: "NotFound", message: "the server could not find the requested resource" },
  });
});
