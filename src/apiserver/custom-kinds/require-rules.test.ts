/** Rules in CEL of custom kinds, as clients of the API meet them. */
import { expect, it } from "vitest";
import { TestApi } from "#test/support/apiserver/test-api.ts";

const fleet = await TestApi.open();
const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const boxes = "/apis/example.com/v1/namespaces/default/boxes";

const integer = { type: "integer" };
const spec = {
  type: "object",
  properties: {
    min: integer,
    max: integer,
    size: {
      ...integer,
      "x-kubernetes-validations": [{ rule: "self == oldSelf", message: "the size cannot be changed" }],
    },
    "open-at": { type: "string", format: "date-time" },
    ports: {
      type: "array",
      "x-kubernetes-list-type": "map",
      "x-kubernetes-list-map-keys": ["name"],
      items: {
        type: "object",
        required: ["name"],
        properties: { name: { type: "string" }, port: integer },
        "x-kubernetes-validations": [{ rule: "self.port >= oldSelf.port", message: "ports only grow" }],
      },
    },
  },
  "x-kubernetes-validations": [
    {
      rule: "!has(self.min) || !has(self.max) || self.min <= self.max",
      messageExpression: "'min %d is more than max %d'.format([self.min, self.max])",
      reason: "FieldValueForbidden",
      fieldPath: ".min",
    },
    { rule: "!has(self.open__dash__at) || self.open__dash__at > timestamp('2000-01-01T00:00:00Z')" },
    {
      rule: "!oldSelf.hasValue() || has(self.max) == has(oldSelf.value().max)",
      message: "max stays",
      optionalOldSelf: true,
    },
  ],
};

const definition = (properties: object, rules: object[] = []) => ({
  metadata: { name: "boxes.example.com" },
  spec: {
    group: "example.com",
    scope: "Namespaced",
    names: { kind: "Box", plural: "boxes" },
    versions: [
      {
        name: "v1",
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: "object", properties, "x-kubernetes-validations": rules } },
      },
    ],
  },
});

const messageOf = async (reply: Promise<{ readonly status: number; readonly body: { readonly message?: string } }>) => {
  const { status, body } = await reply;
  return status < 300 ? "" : `${status} ${body.message}`;
};
const box = (name: string, own: object) => ({ metadata: { name }, spec: own });

it("a definition's rules must be expressions", async () => {
  const wrong = definition({ spec }, [{ rule: "self.a >" }, { rule: "'text'" }, { rule: "other == 1" }]);
  const message = await messageOf(fleet.send("POST", definitions, wrong));
  const at = "spec.versions[0].schema.openAPIV3Schema.x-kubernetes-validations";
  expect(message).toContain(`${at}[0].rule: Invalid value: "self.a >": compilation failed: `);
  expect(message).toContain(`${at}[1].rule: Invalid value: "'text'": must evaluate to bool`);
  expect(message).toContain(`${at}[2].rule: Invalid value: "other == 1": compilation failed: Unknown variable: other`);
  const notList = definition({ spec: { ...integer, "x-kubernetes-validations": { rule: "self > 1" } } });
  expect(await messageOf(fleet.send("POST", definitions, notList))).toContain(
    "x-kubernetes-validations must be a list of rules",
  );
});

it("objects must obey the rules of their kind, in Kubernetes' words", async () => {
  const root = [{ rule: "self.metadata.name.startsWith('b')", message: "names begin with b" }];
  const { body, status } = await fleet.send("POST", definitions, definition({ spec }, root));
  expect({ status, message: body.message }).toEqual({ status: 201, message: undefined });
  const conditions = [{ type: "Established", status: "True" }];
  await fleet.send("PUT", `${definitions}/boxes.example.com/status`, {
    ...body,
    status: { ...body.status, conditions },
  });

  const create = (name: string, own: object) => messageOf(fleet.send("POST", boxes, box(name, own)));
  expect(await create("b1", { min: 1, max: 2, size: 3, ports: [{ name: "a", port: 80 }] })).toBe("");
  expect(await create("b2", { min: 3, max: 2 })).toBe(
    '422 Box.example.com "b2" is invalid: spec.min: Forbidden: min 3 is more than max 2',
  );
  expect(await create("c", {})).toBe('422 Box.example.com "c" is invalid: Invalid value: "object": names begin with b');
  expect(await create("b3", { "open-at": "1999-01-01T00:00:00Z" })).toContain(
    'spec: Invalid value: "object": failed rule: !has(self.open__dash__at) ||',
  );

  const update = (own: object) =>
    messageOf(fleet.send("PATCH", `${boxes}/b1`, { spec: own }, "application/merge-patch+json"));
  expect(await update({ size: 4 })).toContain('spec.size: Invalid value: "integer": the size cannot be changed');
  expect(await update({ ports: [{ name: "a", port: 79 }] })).toContain(
    'spec.ports[0]: Invalid value: "object": ports only grow',
  );
  expect(
    await update({
      ports: [
        { name: "b", port: 1 },
        { name: "a", port: 81 },
      ],
    }),
  ).toBe("");
  expect(await update({ max: null })).toContain("max stays");
});

it("an object that broke a new rule before stays as it is, with a warning", async () => {
  const stricter = {
    ...spec,
    properties: { ...spec.properties, min: { ...integer, "x-kubernetes-validations": [{ rule: "self > 5" }] } },
  };
  const next = definition({ spec: stricter }).spec;
  expect(
    await fleet.send("PATCH", `${definitions}/boxes.example.com`, { spec: next }, "application/merge-patch+json"),
  ).toMatchObject({
    status: 200,
  });
  const labels = { metadata: { labels: { a: "b" } } };
  expect(await fleet.send("PATCH", `${boxes}/b1`, labels, "application/merge-patch+json")).toMatchObject({
    status: 200,
    warnings: ['spec.min: Invalid value: "integer": failed rule: self > 5'],
  });
});
