/** Custom kinds whose versions a webhook converts: a real HTTPS server of the test's own. */
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { TestExtension } from "#test/support/apiserver/extensions/test-extension.ts";
import { type Loose, TestApi } from "#test/support/apiserver/test-api.ts";

const group = "example.com";
const at = (version: string) => `/apis/${group}/${version}/namespaces/default/sites`;
const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

/** `v1` has `address: "host:port"`, `v2` has both apart. */
function convertSite(object: Loose, apiVersion: string): Loose {
  const { spec } = object;
  const [host, port] = (spec.address ?? "").split(":");
  const next = apiVersion.endsWith("/v1") ? { address: `${spec.host}:${spec.port}` } : { host, port: Number(port) };
  return { ...object, apiVersion, spec: { ...next, unknown: true } };
}

const convertAll = ({ uid, desiredAPIVersion, objects }: Loose): Loose => ({
  uid,
  result: { status: "Success" },
  convertedObjects: objects.map((object: Loose) => convertSite(object, desiredAPIVersion)),
});

/** What the webhook was asked, and how it answers. */
let asked: Loose[] = [];
/** What an admission webhook of the same server was asked. */
const admitted: Loose[] = [];
let answer: (request: Loose) => Loose | string = convertAll;

const webhook = await TestExtension.open(["sites.default.svc", "sites.example.com"], async (incoming, response) => {
  const chunks: Buffer[] = [];
  for await (const chunk of incoming) chunks.push(chunk);
  const { apiVersion, kind, request } = JSON.parse(Buffer.concat(chunks).toString());
  if (kind === "AdmissionReview") {
    admitted.push(request);
    const patch = Buffer.from('[{"op":"add","path":"/spec/address","value":"c:82"}]').toString("base64");
    const allowed = { uid: request.uid, allowed: true, patchType: "JSONPatch", patch };
    response.end(JSON.stringify({ apiVersion, kind, response: allowed }));
    return;
  }
  asked.push(request);
  const said = answer(request);
  response.end(typeof said === "string" ? said : JSON.stringify({ apiVersion, kind, response: said }));
});
const fleet = await TestApi.open(1, undefined, undefined, { extensionTransport: webhook.transport });
afterAll(() => webhook.close());

const versionOf = (name: string, storage: boolean, properties: object) => ({
  name,
  served: true,
  storage,
  subresources: { status: {} },
  schema: {
    openAPIV3Schema: {
      type: "object",
      properties: { spec: { type: "object", properties }, status: { type: "object", properties: { up: text } } },
    },
  },
});
const text = { type: "string" };

beforeAll(async () => {
  const spec = {
    group,
    names: { plural: "sites", kind: "Site" },
    scope: "Namespaced",
    versions: [
      versionOf("v1", true, { address: text }),
      versionOf("v2", false, { host: text, port: { type: "integer" }, scheme: { ...text, default: "https" } }),
    ],
    conversion: {
      strategy: "Webhook",
      webhook: {
        conversionReviewVersions: ["v1"],
        clientConfig: { url: "https://sites.example.com/convert", caBundle: webhook.caBundle },
      },
    },
  };
  const { status } = await fleet.send("POST", definitions, { metadata: { name: `sites.${group}` }, spec });
  expect(status).toBe(201);
  const conditions = [{ type: "Established", status: "True" }];
  const established = { status: { conditions, acceptedNames: spec.names, storedVersions: ["v1"] } };
  const path = `${definitions}/sites.${group}/status`;
  expect(await fleet.send("PATCH", path, established, "application/merge-patch+json")).toMatchObject({ status: 200 });
});
beforeEach(async () => {
  answer = convertAll;
  await fleet.send("DELETE", at("v1"));
  asked = [];
});

const site = (name: string, spec: object) => ({ metadata: { name, labels: { a: "b" } }, spec });

describe("a kind with a conversion webhook", () => {
  it("is stored in one version, and read, listed, changed and watched in each", async () => {
    const watch = fleet.watch(`${at("v2")}?watch=true`);
    const firstEvent = watch.next();
    expect(await fleet.send("POST", at("v2"), site("one", { host: "a", port: 80 }))).toMatchObject({
      status: 201,
      body: { apiVersion: "example.com/v2", spec: { host: "a", port: 80, scheme: "https" } },
    });
    await fleet.send("POST", at("v1"), site("two", { address: "b:81" }));
    const first = (await fleet.get(`${at("v1")}/one`)).body;
    expect(first).toMatchObject({ apiVersion: "example.com/v1", metadata: { labels: { a: "b" } } });
    expect(first.spec).toEqual({ address: "a:80" });

    expect(await firstEvent).toMatchObject({ type: "ADDED", object: { spec: { host: "a" } } });
    expect(await watch.next()).toMatchObject({ type: "ADDED", object: { spec: { host: "b", port: 81 } } });

    const { items } = (await fleet.get(at("v2"))).body;
    expect(items.map(({ spec }: Loose) => spec)).toEqual([
      { host: "a", port: 80, scheme: "https" },
      { host: "b", port: 81, scheme: "https" },
    ]);
    const patch = { spec: { port: 443 } };
    await fleet.send("PATCH", `${at("v2")}/two`, patch, "application/merge-patch+json");
    await fleet.send("PATCH", `${at("v2")}/two/status`, { status: { up: "yes" } }, "application/merge-patch+json");
    expect((await fleet.get(`${at("v1")}/two`)).body).toMatchObject({ spec: { address: "b:443" } });
    expect(await watch.next()).toMatchObject({ type: "MODIFIED", object: { spec: { host: "b", port: 443 } } });
    expect(await watch.next()).toMatchObject({
      type: "MODIFIED",
      object: { spec: { port: 443 }, status: { up: "yes" } },
    });
    watch.end();
  });

  it("is converted once for all readers", async () => {
    await fleet.send("POST", at("v1"), site("one", { address: "a:80" }));
    await fleet.get(`${at("v1")}/one`);
    expect(asked).toHaveLength(0);
    for (let turn = 0; turn < 3; turn += 1) await fleet.get(at("v2"));
    await Promise.all([1, 2, 3].map(() => fleet.get(`${at("v2")}/one`)));
    expect(asked).toHaveLength(1);
    expect(asked[0]).toMatchObject({
      desiredAPIVersion: "example.com/v2",
      objects: [{ apiVersion: "example.com/v1", kind: "Site", metadata: { name: "one" }, spec: { address: "a:80" } }],
    });
  });

  it("is shown to admission webhooks in the version that their rules name", async () => {
    const path = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations";
    const rules = [{ apiGroups: [group], apiVersions: ["v1"], operations: ["CREATE"], resources: ["sites"] }];
    const clientConfig = { url: "https://sites.example.com/admit", caBundle: webhook.caBundle };
    const hook = { name: "a.sites.example.com", rules, clientConfig, sideEffects: "None" };
    const webhooks = [{ ...hook, admissionReviewVersions: ["v1"] }];
    expect(await fleet.send("POST", path, { metadata: { name: "sites" }, webhooks })).toMatchObject({ status: 201 });
    const created = await fleet.send("POST", at("v2"), site("one", { host: "a", port: 80 }));
    await fleet.send("DELETE", `${path}/sites`);
    expect(admitted).toMatchObject([{ object: { apiVersion: "example.com/v1", spec: { address: "a:80" } } }]);
    expect(created).toMatchObject({
      status: 201,
      body: { apiVersion: "example.com/v2", spec: { host: "c", port: 82 } },
    });
  });

  it("is a policy's parameter in the version that the policy names", async () => {
    await fleet.send("POST", at("v1"), site("one", { address: "a:80" }));
    const path = "/apis/admissionregistration.k8s.io/v1";
    const resourceRules = [{ apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["configmaps"] }];
    const validations = [{ expression: "object.data.host == params.spec.host" }];
    const paramKind = { apiVersion: `${group}/v2`, kind: "Site" };
    const policy = {
      metadata: { name: "hosts" },
      spec: { paramKind, matchConstraints: { resourceRules }, validations },
    };
    const paramRef = { name: "one", namespace: "default", parameterNotFoundAction: "Deny" };
    const binding = {
      metadata: { name: "hosts" },
      spec: { policyName: "hosts", paramRef, validationActions: ["Deny"] },
    };
    for (const [plural, body] of Object.entries({
      validatingadmissionpolicies: policy,
      validatingadmissionpolicybindings: binding,
    }))
      expect(await fleet.send("POST", `${path}/${plural}`, body)).toMatchObject({ status: 201 });
    const create = (name: string) =>
      fleet.send("POST", "/api/v1/namespaces/default/configmaps", { metadata: { name }, data: { host: name } });
    expect([(await create("a")).status, (await create("b")).status]).toEqual([201, 422]);
    await fleet.send("DELETE", `${path}/validatingadmissionpolicybindings/hosts`);
  });

  it.each<[string, (request: Loose) => Loose | string, string]>([
    ["HTML", () => "<html></html>", 'the answer is not JSON: it begins with "<html></html>"'],
    [
      "a refusal",
      ({ uid }) => ({ uid, result: { status: "Failure", message: "no such port" } }),
      "failed: no such port",
    ],
    ["fewer objects", ({ uid }) => ({ uid, result: { status: "Success" } }), "returned 0 objects, expected 1"],
    [
      "another name",
      (request) => {
        const said = convertAll(request);
        said.convertedObjects[0].metadata.name = "three";
        return said;
      },
      "must have the same name: one != three",
    ],
    [
      "the version it was given",
      (request) => convertAll({ ...request, desiredAPIVersion: "example.com/v1" }),
      "invalid groupVersion (expected example.com/v2, received example.com/v1)",
    ],
    ["the answer to another question", (request) => ({ ...convertAll(request), uid: "x" }), 'got "x"'],
  ])("says why it cannot be read when its webhook answers with %s", async (_, wrong, message) => {
    await fleet.send("POST", at("v1"), site("one", { address: "a:80" }));
    answer = wrong;
    const { status, body } = await fleet.get(`${at("v2")}/one`);
    expect(status).toBe(500);
    expect(body.message).toContain("conversion webhook for example.com/v1, Kind=Site failed: ");
    expect(body.message).toContain(message);
    expect(await fleet.get(`${at("v1")}/one`)).toMatchObject({ status: 200 });
    answer = convertAll;
    expect(await fleet.get(`${at("v2")}/one`)).toMatchObject({ status: 200 });
  });
});

it("a kind that is being deleted can be read without its webhook, so that it can go", async () => {
  await fleet.send("POST", at("v1"), site("one", { address: "a:80" }));
  const own = `${definitions}/sites.${group}`;
  const finalizers = (names: readonly string[] | null) =>
    fleet.send("PATCH", own, { metadata: { finalizers: names } }, "application/merge-patch+json");
  await finalizers(["example.com/hold"]);
  await fleet.send("DELETE", own);
  answer = () => "<html></html>";
  expect(await fleet.get(at("v2"))).toMatchObject({
    status: 200,
    body: { items: [{ apiVersion: `${group}/v2`, metadata: { name: "one" } }] },
  });
  expect(await fleet.send("DELETE", `${at("v2")}/one`)).toMatchObject({ status: 200 });
});

it("a definition must name the webhook and the reviews that it reads", async () => {
  const spec = {
    group,
    names: { plural: "others", kind: "Other" },
    scope: "Namespaced",
    versions: [versionOf("v1", true, {})],
    conversion: { strategy: "Webhook", webhook: { conversionReviewVersions: ["v7"] } },
  };
  const { status, body } = await fleet.send("POST", definitions, { metadata: { name: `others.${group}` }, spec });
  expect(status).toBe(422);
  expect(body.message).toContain("spec.conversion.webhook.clientConfig: Required value");
  expect(body.message).toContain("must include at least one of v1, v1beta1");
});
