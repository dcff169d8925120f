import { describe, expect, it } from "vitest";
import { z } from "zod";
import { apiVersionOfResource } from "#api/resource.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { answeredFields } from "./answered-fields.ts";
import { buildOpenApiDocument } from "./build-document.ts";
import { groupVersionPath, writeOpenApiV3 } from "./build-v3.ts";

const { resources } = builtInKinds;

const operation = z.looseObject({ parameters: z.array(z.unknown()).optional() });
const documentSchema = z.looseObject({
  openapi: z.literal("3.0.0"),
  paths: z.record(z.string(), z.looseObject({ patch: operation.optional(), post: operation.optional() })),
  components: z.object({
    schemas: z.record(z.string(), z.looseObject({ properties: z.record(z.string(), z.unknown()).optional() })),
    parameters: z.record(z.string(), z.unknown()),
    requestBodies: z.record(z.string(), z.unknown()),
    responses: z.record(z.string(), z.unknown()),
  }),
});

const v2 = buildOpenApiDocument(resources);
const documents = new Map(
  Array.from(new Set(Object.keys(v2.paths).map(groupVersionPath)), (place) => [
    place,
    documentSchema.parse(JSON.parse([...writeOpenApiV3(v2, place)].join(""))),
  ]),
);
const core = documents.get("api/v1");

describe("writeOpenApiV3", () => {
  it("has a document for every version of a group", () => {
    const places = resources.map(
      (resource) => `${resource.group === "" ? "api" : "apis"}/${apiVersionOfResource(resource)}`,
    );
    expect(new Set(documents.keys())).toEqual(new Set(places));
  });

  it.each([...documents])("%s refers to nothing outside of it", (_place, document) => {
    const references = [...JSON.stringify(document).matchAll(/"\$ref":"([^"]*)"/gu)].map(([, name]) => name);
    expect(references.length).toBeGreaterThan(0);
    const known = new Set(
      Object.entries(document.components).flatMap(([section, parts]) =>
        Object.keys(parts).map((name) => `#/components/${section}/${name}`),
      ),
    );
    expect(references.filter((name) => !known.has(name ?? ""))).toEqual([]);
  });

  it.each([...documents])("%s names its components as OpenAPI allows", (_place, document) => {
    const names = Object.values(document.components).flatMap((parts) => Object.keys(parts));
    expect(names.filter((name) => !/^[\w.-]+$/.test(name))).toEqual([]);
  });

  it("says where fieldValidation is, by which kubectl leaves validation to the server", () => {
    const patch = core?.paths["/api/v1/namespaces/{namespace}/pods/{name}"]?.patch;
    expect(patch?.["x-kubernetes-group-version-kind"]).toEqual({ group: "", version: "v1", kind: "Pod" });
    expect(patch?.parameters).toContainEqual(
      expect.objectContaining({ name: "fieldValidation", in: "query", schema: { type: "string", uniqueItems: true } }),
    );
  });

  it("describes bodies by media type", () => {
    const post = core?.paths["/api/v1/namespaces/{namespace}/pods"]?.post;
    expect(post).toMatchObject({
      requestBody: { $ref: "#/components/requestBodies/Pod" },
      responses: { "201": { $ref: "#/components/responses/Created.Pod" } },
    });
    const schema = { $ref: "#/components/schemas/io.k8s.api.core.v1.Pod" };
    const content = { "application/json": { schema } };
    expect(core?.components.requestBodies["Pod"]).toMatchObject({ required: true, content });
    expect(core?.components.responses["Created.Pod"]).toMatchObject({ content });
    expect(JSON.stringify(core)).not.toContain('"in":"body"');
  });

  it("is short, because kubectl parses it for each object that it applies", () => {
    expect(JSON.stringify(core?.paths).length).toBeLessThan(150_000);
  });

  it("keeps what is said beside a reference, and the two forms of a type", () => {
    const schemas = core?.components.schemas ?? {};
    expect(schemas["io.k8s.api.core.v1.Pod"]?.properties?.["metadata"]).toEqual({
      $ref: "#/components/schemas/io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta",
    });
    expect(schemas["io.k8s.api.core.v1.Event"]?.properties?.["involvedObject"]).toEqual({
      description: "The object that it happened to.",
      allOf: [{ $ref: "#/components/schemas/io.k8s.api.core.v1.ObjectReference" }],
    });
    expect(schemas["io.k8s.apimachinery.pkg.util.intstr.IntOrString"]).toMatchObject({
      format: "int-or-string",
      oneOf: [{ type: "integer" }, { type: "string" }],
    });
  });
});

describe("required fields and choices", () => {
  const { definitions } = buildOpenApiDocument(resources);
  const schemaOf = (name: string): unknown => core?.components.schemas[`io.k8s.api.core.v1.${name}`];

  it("v3 requires what every answer has, and v2 only what a request needs", () => {
    expect(schemaOf("HTTPHeader")).toMatchObject({ required: ["name", "value"] });
    expect(definitions["io.k8s.api.core.v1.HTTPHeader"]?.required).toEqual(["name"]);
    expect(schemaOf("HostPathVolumeSource")).toMatchObject({ required: ["path"] });
  });

  it("each of those fields exists, and is optional in requests", () => {
    const stale = Object.entries(answeredFields).flatMap(([name, fields]) => {
      const { properties = {}, required = [] } = definitions[name] ?? {};
      return fields.split(" ").filter((field) => !(field in properties) || required.includes(field));
    });
    expect(stale).toEqual([]);
  });

  it("lists the choices that validation checks, but not those of a condition's status", () => {
    const scopes = { items: { enum: expect.arrayContaining(["BestEffort"]) } };
    expect(schemaOf("ResourceQuotaSpec")).toMatchObject({ properties: { scopes } });
    expect(definitions["io.k8s.api.core.v1.PodCondition"]?.properties?.["status"]).toEqual({ type: "string" });
  });
});
