/** `kubectl describe` of every kind that is stored, with each kubectl that the tests have. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { type AnyResource, apiVersionOfResource, qualifiedPlural } from "#api/resource.ts";
import { collectionPath } from "#api/resource-path.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { createKeyAndCsr } from "#platform/pki/board-key.ts";
import { minimalObjects } from "#test/support/api/minimal-objects.ts";
import { Kubectl, kubectls } from "#test/support/apiserver/streams/run-kubectl.ts";
import { TestHttps } from "#test/support/apiserver/test-https.ts";

const server = await TestHttps.open();
const home = await mkdtemp(join(tmpdir(), "bramble-describe-"));
const base64 = (pem: string) => Buffer.from(pem).toString("base64");
const config = join(home, "config");
await writeFile(
  config,
  JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    "current-context": "test",
    clusters: [
      {
        name: "test",
        cluster: {
          server: `https://127.0.0.1:${server.server.port}`,
          "certificate-authority-data": base64(server.authority.caPem),
        },
      },
    ],
    users: [
      {
        name: "test",
        user: {
          "client-certificate-data": base64(server.administrator.cert),
          "client-key-data": base64(server.administrator.key),
        },
      },
    ],
    contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
  }),
);

afterAll(async () => {
  await server.server.close();
  await rm(home, { recursive: true });
});

/** kubectl 1.20 reads CronJobs in the version of its time. */
const olderCronJobs = /^Warning: batch\/v1beta1 CronJob is deprecated .*\n/;

interface Body {
  readonly metadata: { readonly name: string };
  readonly spec?: object;
}

/** The least of a kind that kubectl can make sense of: it looks into requests for certificates. */
async function bodyOf(resource: AnyResource): Promise<Body> {
  const body = minimalObjects[`${apiVersionOfResource(resource)}/${resource.kind}`] as Body;
  if (resource.kind !== "CertificateSigningRequest") return body;
  const { csrPem } = await createKeyAndCsr("anna");
  return { ...body, spec: { ...body.spec, request: base64(csrPem) } };
}

const bodies = new Map<AnyResource, Body>();
for (const resource of builtInKinds.stored) {
  const body = await bodyOf(resource);
  bodies.set(resource, body);
  const path = collectionPath(resource, resource.namespaced ? "default" : undefined);
  const reply = await server.fleet.send("POST", path, body);
  if (reply.status !== 201) throw new Error(`${resource.kind}: ${JSON.stringify(reply.body)}`);
}

/** Some kubectls before 1.34 ask for these in a beta version, which Kubernetes 1.34 does not serve either. */
const youngKinds = new Set(["IPAddress", "ServiceCIDR", "VolumeAttributesClass"]);

describe.each(kubectls)("kubectl %s describes", (version, program) => {
  const asksForBeta = /^v1\.(2[7-9]|3[0-3])\./.test(version);
  const resources = builtInKinds.stored.filter(({ kind }) => !(asksForBeta && youngKinds.has(kind)));
  it.each(resources.map((resource) => [qualifiedPlural(resource), resource] as const))(
    "%s",
    async (plural, resource) => {
      const name = bodies.get(resource)?.metadata.name ?? "";
      const cache = ["--cache-dir", join(home, "cache")];
      const { code, stdout, stderr } = await new Kubectl(program, config).run([...cache, "describe", plural, name]);
      expect({ code, stderr: stderr.replace(olderCronJobs, "") }).toEqual({ code: 0, stderr: "" });
      expect(stdout.toString()).toMatch(new RegExp(`^Name: +${name.replaceAll(".", "\\.")}$`, "m"));
    },
  );
});
