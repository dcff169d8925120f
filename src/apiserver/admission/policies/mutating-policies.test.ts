/** MutatingAdmissionPolicies, as clients of the API meet them. */
import { afterEach, describe, expect, it } from "vitest";
import { TestApi } from "#test/support/apiserver/test-api.ts";

const fleet = await TestApi.open();
const group = "/apis/admissionregistration.k8s.io/v1";
const inDefault = "/api/v1/namespaces/default";
const rule = { apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["pods", "configmaps"] };
const apply = (expression: string) => ({ patchType: "ApplyConfiguration", applyConfiguration: { expression } });
const patch = (expression: string) => ({ patchType: "JSONPatch", jsonPatch: { expression } });
const label = (name: string, value: string) =>
  apply(`Object{metadata: Object.metadata{labels: {"${name}": ${value}}}}`);

async function policy(name: string, spec: object, binding: object = {}) {
  const created = await fleet.send("POST", `${group}/mutatingadmissionpolicies`, {
    metadata: { name },
    spec: { matchConstraints: { resourceRules: [rule] }, ...spec },
  });
  expect(created.body.message).toBeUndefined();
  const bound = await fleet.send("POST", `${group}/mutatingadmissionpolicybindings`, {
    metadata: { name },
    spec: { policyName: name, ...binding },
  });
  expect(bound.body.message).toBeUndefined();
}

const create = (name: string, data: object = {}) =>
  fleet.send("POST", `${inDefault}/configmaps`, { metadata: { name }, data });

afterEach(async () => {
  for (const kind of ["mutatingadmissionpolicies", "mutatingadmissionpolicybindings"])
    await fleet.send("DELETE", `${group}/${kind}`);
  await fleet.send("DELETE", `${inDefault}/configmaps`);
});

describe("a mutating policy", () => {
  it("adds a sidecar to pods that have none, as Kubernetes' documentation shows", async () => {
    const expression = `Object{
      spec: Object.spec{
        initContainers: [
          Object.spec.initContainers{
            name: "mesh-proxy",
            image: "mesh/proxy:v1.0.0",
            args: ["proxy", "sidecar"],
            restartPolicy: "Always"
          }
        ]
      }
    }`;
    const missing = "!has(object.spec.initContainers) || !object.spec.initContainers.exists(c, c.name == 'mesh-proxy')";
    await policy("sidecar", {
      matchConditions: [{ name: "no-sidecar", expression: missing }],
      reinvocationPolicy: "IfNeeded",
      mutations: [apply(expression)],
    });
    const containers = [{ name: "a", image: "a:1" }];
    const created = await fleet.send("POST", `${inDefault}/pods`, { metadata: { name: "a" }, spec: { containers } });
    expect(created.body.spec.initContainers).toMatchObject([{ name: "mesh-proxy", restartPolicy: "Always" }]);
    // The server completes what a policy adds, too.
    expect(created.body.spec.initContainers[0].volumeMounts).toHaveLength(1);
  });

  it("changes objects step by step, with variables and parameters", async () => {
    await create("settings", { owner: "anna" });
    const variables = [{ name: "owner", expression: "params.data.owner + '@' + object.metadata.namespace" }];
    const key = 'jsonpatch.escapeKey("example.com/owner")';
    await policy(
      "owners",
      {
        paramKind: { apiVersion: "v1", kind: "ConfigMap" },
        variables,
        mutations: [
          label("first", '"1"'),
          patch(`[JSONPatch{op: "add", path: "/metadata/labels/" + ${key}, value: variables.owner.replace("@", ".")}]`),
          patch('[JSONPatch{op: "test", path: "/metadata/name", value: "x"}, JSONPatch{op: "remove", path: "/data"}]'),
        ],
      },
      { paramRef: { name: "settings", parameterNotFoundAction: "Deny" } },
    );
    const { body } = await create("a", { k: "v" });
    expect(body).toMatchObject({
      metadata: { labels: { first: "1", "example.com/owner": "anna.default" } },
      data: { k: "v" },
    });
  });

  it("sees later changes again only if it wants to", async () => {
    const count = (name: string) =>
      label(name, "string(has(object.metadata.labels) ? object.metadata.labels.size() : 0)");
    await policy("a-again", { reinvocationPolicy: "IfNeeded", mutations: [count("again")] });
    await policy("b-once", { mutations: [count("once")] });
    expect((await create("a")).body.metadata.labels).toEqual({ again: "2", once: "1" });
  });

  it("refuses the request where it fails, or lets it pass as it is", async () => {
    const wrong = label("size", "string(int(object.data.size))");
    await policy("sizes", { mutations: [wrong] });
    const why = "policy 'sizes' with binding 'sizes' denied request: ";
    expect(await create("a", { size: "much" })).toMatchObject({
      status: 403,
      body: { reason: "Invalid", message: expect.stringContaining(why) },
    });
    await fleet.send("DELETE", `${group}/mutatingadmissionpolicies`);
    await policy("ignored", { failurePolicy: "Ignore", mutations: [wrong] });
    expect(await create("b", { size: "much" })).toMatchObject({ status: 201 });
  });

  it("must have mutations that can be evaluated", async () => {
    const spec = { matchConstraints: { resourceRules: [rule] }, mutations: [apply("'teapot'"), patch("[")] };
    const path = `${group}/mutatingadmissionpolicies`;
    const { status, body } = await fleet.send("POST", path, { metadata: { name: "x" }, spec });
    expect(status).toBe(422);
    expect(body.details.causes).toMatchObject([
      {
        field: "spec.mutations[0].applyConfiguration.expression",
        message: expect.stringContaining("must evaluate to Object"),
      },
      { field: "spec.mutations[1].jsonPatch.expression" },
    ]);
    const empty = { matchConstraints: spec.matchConstraints, mutations: [{ patchType: "JSONPatch" }] };
    expect(await fleet.send("POST", path, { metadata: { name: "x" }, spec: empty })).toMatchObject({
      body: { message: expect.stringContaining("spec.mutations[0].jsonPatch: Required value") },
    });
  });
});
