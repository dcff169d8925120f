import { expect, it } from "vitest";
import { customResourceDefinitionResource } from "../kinds/apiextensions/custom-resource-definition.ts";
import { parseOrRefuse } from "../parse-object.ts";
import { mainResource, servedResources } from "./custom-resources.ts";

function established(conversion: object, ...versions: readonly object[]) {
  return parseOrRefuse(customResourceDefinitionResource, {
    metadata: { name: "dogs.example.com" },
    spec: {
      group: "example.com",
      scope: "Namespaced",
      names: { plural: "dogs", kind: "Dog" },
      conversion,
      versions: versions.map((version) => ({
        served: true,
        schema: { openAPIV3Schema: { type: "object" } },
        ...version,
      })),
    },
    status: { conditions: [{ type: "Established", status: "True" }] },
  });
}

it("a kind is served although its definition has unreadable rules, which earlier releases stored", () => {
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-validations": { rule: 5 } } };
  expect(servedResources(established({ strategy: "None" }, { name: "v1", storage: true, schema }))).toHaveLength(1);
});

it("controllers read a kind in its stored version, which needs no webhook", () => {
  const webhook = { clientConfig: { url: "https://dogs.example.com/" }, conversionReviewVersions: ["v1"] };
  const older = { name: "v1", storage: false };
  const newer = { name: "v2", storage: true };
  for (const conversion of [{ strategy: "Webhook", webhook }, { strategy: "None" }])
    expect(mainResource(established(conversion, older, newer))?.version).toBe("v2");
  expect(mainResource(established({ strategy: "None" }, older, { ...newer, served: false }))?.version).toBe("v1");
});

it("a schema may require the fields that every object has, and restrict names", () => {
  const metadata = { type: "object", properties: { name: { type: "string", maxLength: 3 } } };
  const required = ["apiVersion", "kind", "metadata", "spec"];
  const openAPIV3Schema = { type: "object", required, properties: { metadata, spec: { type: "object" } } };
  const [dogs] = servedResources(
    established({ strategy: "None" }, { name: "v1", storage: true, schema: { openAPIV3Schema } }),
  );
  if (dogs === undefined) throw new Error("the kind is served");
  const fields = (name: string, body: object) =>
    dogs.validate(parseOrRefuse(dogs, { metadata: { name, namespace: "default" }, ...body })).map(({ field }) => field);
  expect(fields("rex", { spec: {} })).toEqual([]);
  expect(fields("rexy", {})).toEqual(["metadata.name", "spec"]);
});
