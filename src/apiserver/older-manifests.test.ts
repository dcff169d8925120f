/** Manifests of older books, applied with each kubectl that the tests have. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { Kubectl, kubectls } from "#test/support/apiserver/streams/run-kubectl.ts";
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
  manifest("apiextensions.k8s.io/v1beta1", "CustomResourceDefinition", "websites.extensions.example.com", {
    group: "extensions.example.com",
    version: "v1",
    scope: "Namespaced",
    names: { kind: "Website", singular: "website", plural: "websites" },
  }),
];

it.each(kubectls)(
  "kubectl %s applies them as today's kinds, and shows those alone",
  { timeout: 60_000 },
  async (_, program) => {
    const kubectl = async (args: string, input?: string) => {
      const { code, stdout, stderr } = await new Kubectl(program, config).run(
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
        "ingress.extensions/kubia created",
        "customresourcedefinition.apiextensions.k8s.io/websites.extensions.example.com created\n",
      ].join("\n"),
    });
    expect(applied.stderr).toContain("use apps/v1 Deployment");
    expect(applied.stderr).toContain("use apps/v1 StatefulSet");
    expect(applied.stderr).toContain("use networking.k8s.io/v1 Ingress");
    expect(applied.stderr).toContain("use apiextensions.k8s.io/v1 CustomResourceDefinition");
    expect(await kubectl("apply -f -", list)).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("websites.extensions.example.com unchanged"),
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
  },
);
