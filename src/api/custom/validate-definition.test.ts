import { describe, expect, it } from "vitest";
import { customResourceDefinitionResource } from "../kinds/apiextensions/custom-resource-definition.ts";
import { parseOrRefuse } from "../parse-object.ts";
import { definitionWarnings } from "./definition-warnings.ts";

function definition(version: object, schema: object = { type: "object" }) {
  return parseOrRefuse(customResourceDefinitionResource, {
    metadata: { name: "dogs.example.com" },
    spec: {
      group: "example.com",
      scope: "Namespaced",
      names: { plural: "dogs", kind: "Dog" },
      versions: [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema: schema }, ...version }],
    },
  });
}

const fields = (version: object, schema?: object) =>
  customResourceDefinitionResource.validate(definition(version, schema)).map(({ field }) => field);
const column = (jsonPath: string, type = "string") => ({
  additionalPrinterColumns: [{ name: "A", type, jsonPath }],
});

describe("definitions of custom kinds", () => {
  it.each<[object, string[]]>([
    [column(".spec.a"), []],
    [column(".metadata.creationTimestamp", "date"), []],
    [column("spec.a"), ["spec.versions[0].additionalPrinterColumns[0].jsonPath"]],
    [column(".spec.a", "text"), ["spec.versions[0].additionalPrinterColumns[0].type"]],
    [{ selectableFields: [{ jsonPath: ".spec.color" }] }, []],
    [{ selectableFields: [{ jsonPath: ".spec.colors[0]" }] }, ["spec.versions[0].selectableFields[0].jsonPath"]],
  ])("%j", (version, expected) => expect(fields(version)).toEqual(expected));

  it("have schemas that can be kept to", () => {
    expect(fields({}, { type: "object", properties: { a: {} } })).toEqual([
      "spec.versions[0].schema.openAPIV3Schema.properties[a].type",
    ]);
  });

  it("may have columns in words that are not understood, which a warning says", () => {
    const odd = definition(column("..name"));
    expect(customResourceDefinitionResource.validate(odd)).toEqual([]);
    expect(definitionWarnings(odd)).toEqual([expect.stringContaining("the column A stays empty")]);
  });

  it("has no webhook with the strategy None", () => {
    const current = definition({});
    const conversion = { strategy: "None", webhook: { clientConfig: { url: "https://dogs.example.com/" } } };
    const changed = parseOrRefuse(customResourceDefinitionResource, {
      ...current,
      spec: { ...current.spec, conversion },
    });
    expect(customResourceDefinitionResource.validate(changed)).toMatchObject([{ field: "spec.conversion.webhook" }]);
  });
});
