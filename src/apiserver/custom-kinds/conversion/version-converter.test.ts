import { randomUUID } from "node:crypto";
import { expect, it } from "vitest";
import { servedResources } from "#api/custom/custom-resources.ts";
import { customResourceDefinitionResource } from "#api/kinds/apiextensions/custom-resource-definition.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { Extensions } from "../../extensions/extensions.ts";
import { VersionConverter } from "./version-converter.ts";

it("asks no webhook about objects of the same version, however early releases wrote them", async () => {
  const webhook = { clientConfig: { url: "https://dogs.example.com/" }, conversionReviewVersions: ["v1"] };
  const schema = { openAPIV3Schema: { type: "object" } };
  const definition = parseOrRefuse(customResourceDefinitionResource, {
    metadata: { name: "dogs.example.com" },
    spec: {
      group: "example.com",
      scope: "Namespaced",
      names: { plural: "dogs", kind: "Dog" },
      versions: [{ name: "v1", served: true, storage: true, schema }],
      conversion: { strategy: "Webhook", webhook },
    },
    status: { conditions: [{ type: "Established", status: "True" }] },
  });
  const [v1] = servedResources(definition);
  if (v1 === undefined) throw new Error("the kind is served");
  // Without a transport, every question fails.
  const converter = new VersionConverter(new Extensions({ get: async () => undefined }, undefined), randomUUID);
  const early = '{"apiVersion":"example.com/v1","kind":"Dog","metadata":{"name":"rex"}}';
  let aside = 0;
  const stepAside = () => {
    aside += 1;
  };
  expect(await converter.convert(v1, [early], stepAside)).toEqual([early]);
  expect(aside).toBe(0);
  const older = early.replace("/v1", "/v0");
  // Both wait for the same answer, and neither keeps its place among the requests that are served.
  const both = Promise.allSettled([1, 2].map(() => converter.convert(v1, [older], stepAside)));
  expect(aside).toBe(2);
  expect(await both).toMatchObject(
    [1, 2].map(() => ({ reason: { message: /^Internal error.*conversion webhook for/u } })),
  );
});
