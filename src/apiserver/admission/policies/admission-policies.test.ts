/** ValidatingAdmissionPolicies, as clients of the API meet them. */
import { afterEach, describe, expect, it } from "vitest";
import { TestApi } from "#test/support/apiserver/test-api.ts";

const fleet = await TestApi.open();
const group = "/apis/admissionregistration.k8s.io/v1";
const maps = "/api/v1/namespaces/default/configmaps";
const onMaps = { apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE", "UPDATE"], resources: ["configmaps"] };

async function policy(spec: object, binding: object = {}) {
  const matchConstraints = { resourceRules: [onMaps] };
  const created = await fleet.send("POST", `${group}/validatingadmissionpolicies`, {
    metadata: { name: "sizes" },
    spec: { matchConstraints, ...spec },
  });
  expect(created.body.message).toBeUndefined();
  const bound = await fleet.send("POST", `${group}/validatingadmissionpolicybindings`, {
    metadata: { name: "everywhere" },
    spec: { policyName: "sizes", validationActions: ["Deny"], ...binding },
  });
  expect(bound.body.message).toBeUndefined();
}

const create = (name: string, data: object, labels: object = {}) =>
  fleet.send("POST", maps, { metadata: { name, labels }, data });

afterEach(async () => {
  for (const kind of ["validatingadmissionpolicies", "validatingadmissionpolicybindings"])
    await fleet.send("DELETE", `${group}/${kind}`);
  await fleet.send("DELETE", maps);
});

describe("a policy", () => {
  it("refuses what breaks its expressions, in Kubernetes' words", async () => {
    await policy({
      variables: [{ name: "size", expression: "int(object.data.size)" }],
      validations: [
        {
          expression: "variables.size < 10 || variables.size > 100",
          messageExpression: "'size %d is between 10 and 100'.format([variables.size])",
        },
        { expression: "oldObject == null || variables.size >= int(oldObject.data.size)", reason: "Forbidden" },
      ],
      matchConditions: [{ name: "sized", expression: "has(object.data) && has(object.data.size)" }],
    });
    expect(await create("a", { size: "5" })).toMatchObject({ status: 201 });
    expect(await create("b", {})).toMatchObject({ status: 201 });
    const why = "ValidatingAdmissionPolicy 'sizes' with binding 'everywhere' denied request";
    expect(await create("c", { size: "50" })).toMatchObject({
      status: 422,
      body: { reason: "Invalid", message: `configmaps "c" is forbidden: ${why}: size 50 is between 10 and 100` },
    });
    const smaller = { data: { size: "4" } };
    expect(await fleet.send("PATCH", `${maps}/a`, smaller, "application/merge-patch+json")).toMatchObject({
      status: 403,
      body: { message: expect.stringContaining("failed expression: oldObject == null ||") },
    });
    expect(await create("d", { size: "much" })).toMatchObject({
      status: 422,
      body: { message: expect.stringContaining("resulted in error: ") },
    });
  });

  it("reads its parameters from objects that the binding names", async () => {
    await create("limits", { max: "3" });
    const paramRef = { name: "limits", parameterNotFoundAction: "Deny" };
    const matchResources = { objectSelector: { matchLabels: { sized: "yes" } } };
    const validations = [{ expression: "int(object.data.size) <= int(params.data.max)", message: "too large" }];
    await policy({ paramKind: { apiVersion: "v1", kind: "ConfigMap" }, validations }, { paramRef, matchResources });
    expect(await create("a", { size: "4" }, { sized: "yes" })).toMatchObject({
      status: 422,
      body: { message: expect.stringContaining("too large") },
    });
    expect(await create("a", { size: "4" })).toMatchObject({ status: 201 });
    await fleet.send("DELETE", `${maps}/limits`);
    expect(await create("b", { size: "1" }, { sized: "yes" })).toMatchObject({
      body: { message: expect.stringContaining("no params found for policy binding with `Deny`") },
    });
  });

  it("may only warn, and is about nothing without a binding", async () => {
    await policy(
      { validations: [{ expression: "false", message: "old habits" }] },
      { validationActions: ["Warn", "Audit"] },
    );
    expect(await create("a", {})).toMatchObject({
      status: 201,
      warnings: ["Validation failed for ValidatingAdmissionPolicy 'sizes' with binding 'everywhere': old habits"],
    });
    await fleet.send("DELETE", `${group}/validatingadmissionpolicybindings`);
    expect((await create("b", {})).warnings).toBeUndefined();
  });

  it("must have expressions that can be evaluated", async () => {
    const spec = { matchConstraints: { resourceRules: [onMaps] }, validations: [{ expression: "object.a ==" }] };
    const reply = await fleet.send("POST", `${group}/validatingadmissionpolicies`, { metadata: { name: "a" }, spec });
    expect(reply).toMatchObject({
      status: 422,
      body: { message: expect.stringContaining("spec.validations[0].expression: Invalid value: ") },
    });
  });

  it("says which expressions do not fit the kinds", async () => {
    const rule = { apiGroups: ["apps"], apiVersions: ["v1"], operations: ["*"], resources: ["deployments"] };
    const expressions = [
      "object.spec.replicas > 1 && object.metadata.labels['a'] != 'b' && has(object.spec.strategy.rollingUpdate)",
      "object.spec.template.spec.containers.all(c, c.image.contains('/') && (!has(c.env) || c.env[0].name != 'a'))",
      "object.spec.replicas > '1'",
      "object.spec.foo == 1",
      "oldObject == null || oldObject.spec.template.spec.containers.exists(c, c.nothing)",
    ];
    const validations = expressions.map((expression) => ({ expression }));
    await policy({ matchConstraints: { resourceRules: [rule] }, validations });
    const { status } = (await fleet.get(`${group}/validatingadmissionpolicies/sizes`)).body;
    expect(status).toMatchObject({ observedGeneration: 1 });
    const warnings = status.typeChecking.expressionWarnings;
    expect(warnings.map(({ fieldRef }: { fieldRef: string }) => fieldRef)).toEqual(
      [2, 3, 4].map((index) => `spec.validations[${index}].expression`),
    );
    expect(warnings[0].warning).toContain("found no matching overload for '_>_' applied to '(int, string)'");
    const place = "ERROR: <input>:1:12: undefined field 'foo'\n | object.spec.foo == 1\n | ...........^";
    expect(warnings[1].warning).toBe(`apps/v1, Kind=Deployment: ${place}`);
  });
});
