/** `kubectl describe` of every kind that is stored. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { type AnyResource, apiVersionOfResource, qualifiedPlural } from "#api/resource.ts";
import { collectionPath } from "#api/resource-path.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { createKeyAndCsr } from "#platform/pki/board-key.ts";
import { minimalObjects } from "#test/support/api/minimal-objects.ts";
import { Kubectl } from "#test/support/apiserver/streams/run-kubectl.ts";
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

/** kubectl before 1.34 asks for these in a beta version, which Kubernetes 1.34 does not serve either. */
const youngKinds = new Set(["IPAddress", "ServiceCIDR", "VolumeAttributesClass"]);
const deprecation = /^Warning: v1 Endpoints is deprecated .*\n/;

describe("kubectl describes", () => {
  const resources = builtInKinds.stored.filter(({ kind }) => !youngKinds.has(kind));
  it.each(resources.map((resource) => [qualifiedPlural(resource), resource] as const))(
    "%s",
    async (plural, resource) => {
      const name = bodies.get(resource)?.metadata.name ?? "";
      const cache = ["--cache-dir", join(home, "cache")];
      const { code, stdout, stderr } = await new Kubectl(config).run([...cache, "describe", plural, name]);
      expect({ code, stderr: stderr.replace(deprecation, "") }).toEqual({ code: 0, stderr: "" });
      expect(stdout.toString()).toMatch(new RegExp(`^Name: +${name.replaceAll(".", "\\.")}$`, "m"));
    },
  );
});
