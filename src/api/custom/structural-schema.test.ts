import * as fc from "fast-check";
import { expect, it } from "vitest";
import { parseStructuralSchema, structuralIssues } from "./structural-schema.ts";

const { node } = fc.letrec((tie) => ({
  node: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom<unknown>({}, { type: "string" }, true, null, [], "object"),
    fc.record(
      {
        type: fc.constantFrom("object", "array", "text"),
        nullable: fc.constantFrom(false, null),
        default: fc.constantFrom(null, 0),
        properties: fc.oneof(fc.dictionary(fc.constantFrom("a", "constructor"), tie("node")), tie("node")),
        additionalProperties: tie("node"),
        items: tie("node"),
        anyOf: fc.array(tie("node"), { maxLength: 1 }),
        "x-kubernetes-validations": fc.constantFrom([{ rule: "true" }], 7),
      },
      { requiredKeys: [] },
    ),
  ),
}));

it("refuses a schema exactly if it can say why", async () => {
  await fc.assert(
    fc.property(node, (value) => {
      expect(parseStructuralSchema(value) === undefined).toBe(structuralIssues(value).length > 0);
    }),
    { numRuns: 300 },
  );
});

it("drops unknown keywords and malformed rules at every depth", () => {
  const leaf = { type: "string", example: "x", "x-kubernetes-validations": 7 };
  const given = { properties: { list: { items: leaf }, map: { additionalProperties: leaf } }, anyOf: [leaf] };
  const kept = { type: "string" };
  expect(parseStructuralSchema(given)).toEqual({
    properties: { list: { items: kept }, map: { additionalProperties: kept } },
    anyOf: [kept],
  });
});
