import { describe, expect, it } from "vitest";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { celValue, compileExpression } from "./expression.ts";
import { applyTypedObject, applyTypedPatch } from "./object-patches.ts";
import { rewriteTypedLiterals } from "./typed-literals.ts";

const live = {
  metadata: { name: "web", labels: { a: "b" } },
  spec: {
    replicas: 2,
    selector: { matchLabels: { app: "web" } },
    template: {
      spec: { containers: [{ name: "web", image: "web:1", env: [{ name: "A", value: "1" }], args: ["-v"] }] },
    },
  },
};
const evaluate = (text: string, result: "object" | "patch") =>
  compileExpression(text, { object: "dyn" }, result).evaluate({ object: celValue(live) }, { left: 10_000 });
const apply = (text: string) => applyTypedObject(live, evaluate(text, "object"), deploymentResource);
const patch = (text: string) => applyTypedPatch(live, evaluate(text, "patch"));
const container = "Object.spec.template.spec.containers";

describe("an applied object", () => {
  it("is merged by the keys of lists", () => {
    const added = `${container}{name: "proxy", image: "proxy:1", args: ["-q"]}`;
    const changed = `${container}{name: "web", env: [${container}.env{name: "B", value: object.metadata.name}]}`;
    const spec = `Object.spec.template.spec{containers: [${changed}, ${added}]}`;
    const merged = apply(`Object{spec: Object.spec{
      replicas: object.spec.replicas + 1, // One more.
      template: Object.spec.template{spec: ${spec}},
    }, metadata: Object.metadata{labels: {"c{": "}d"}}}`);
    const [web] = live.spec.template.spec.containers;
    const env = [...(web?.env ?? []), { name: "B", value: "web" }];
    expect(merged).toEqual({
      metadata: { name: "web", labels: { a: "b", "c{": "}d" } },
      spec: {
        ...live.spec,
        replicas: 3,
        template: {
          spec: {
            containers: [
              { ...web, env },
              { name: "proxy", image: "proxy:1", args: ["-q"] },
            ],
          },
        },
      },
    });
  });

  it.each([
    ["Object{spec: Object.specx{replicas: 1}}", 'unexpected type name "Object.specx", expected "Object.spec"'],
    ["Object.spec{}", 'unexpected type name "Object.spec", expected "Object"'],
    [
      'Object{spec: Object.spec{selector: Object.spec.selector{matchLabels: {"l": "v"}}}}',
      "may not mutate atomic arrays, maps or structs: .spec.selector",
    ],
    ["Object{spec: Object.spec{replicasx: 1}}", ".spec.replicasx: field not declared in schema"],
    ["'teapot'", "must evaluate to Object"],
  ])("cannot be %s", (text, message) => expect(() => apply(text)).toThrow(message));
});

describe("a JSON patch", () => {
  it("may contain objects, optional fields and escaped keys", () => {
    const env = `${container}.env{name: "B", ?value: object.metadata.?missing}`;
    const at = "/spec/template/spec/containers/0/env";
    const patched = patch(`[
      JSONPatch{op: "test", path: "/spec/replicas", value: 2},
      JSONPatch{op: "add", path: "/metadata/labels/" + jsonpatch.escapeKey("example.com/x~y"), value: "z"},
      JSONPatch{op: "add", path: "${at}/-", value: ${env}},
    ]`);
    expect(patched).toMatchObject({
      metadata: { labels: { a: "b", "example.com/x~y": "z" } },
      spec: { template: { spec: { containers: [{ env: [{ name: "A" }, { name: "B" }] }] } } },
    });
  });

  it("changes nothing where a test fails", () => {
    const test = 'JSONPatch{op: "test", path: "/spec/replicas", value: 3}';
    expect(patch(`[JSONPatch{op: "remove", path: "/metadata"}, ${test}]`)).toEqual(live);
  });

  it("is a list", () => expect(() => patch('JSONPatch{op: "remove", path: "/spec"}')).toThrow("must evaluate to list"));
});

it.each([
  ["'Object{a: 1}' + r\"Object{\"", "'Object{a: 1}' + r\"Object{\""],
  ["Object . spec { a__dash__b : {'c': 1}, __in__: [2] }", 'typed("Object.spec", {"a-b" : {\'c\': 1},"in": [2] })'],
  ["MyObject{a: 1}", "MyObject{a: 1}"],
  ["r'\\\\' + Object{a: '\\\\''}.a", "r'\\\\' + typed(\"Object\", {\"a\": '\\\\''}).a"],
  // Brackets that do not match are for the parser to refuse.
  ["JSONPatch{op: (1]}", 'typed("JSONPatch", {"op": (1]})'],
])("%s is rewritten", (text, rewritten) => expect(rewriteTypedLiterals(text)).toBe(rewritten));

it("an expression of many names is read in no time", () => {
  const text = "Object.".repeat(200_000);
  expect(rewriteTypedLiterals(text)).toBe(text);
});
