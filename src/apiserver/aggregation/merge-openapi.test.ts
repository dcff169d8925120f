import { expect, it } from "vitest";
import { buildOpenApiDocument } from "#api-machinery/openapi/build-document.ts";
import { writeOpenApiV3 } from "#api-machinery/openapi/build-v3.ts";
import { mergeOpenApi } from "./merge-openapi.ts";

const fieldValidation = { name: "fieldValidation", in: "query", type: "string", uniqueItems: true };
const name = { name: "name", in: "path", required: true, type: "string", uniqueItems: true };

/** As API servers since Kubernetes 1.27 write it. */
const zoo = {
  paths: {
    "/apis/zoo.example.com/v1/animals/{name}": {
      parameters: [{ $ref: "#/parameters/name-1" }],
      patch: {
        "x-kubernetes-action": "patch",
        parameters: [{ $ref: "#/parameters/fieldValidation-2" }],
        responses: { "404": { description: "Not found / gone", schema: { type: "string" } } },
      },
    },
  },
  parameters: { "name-1": name, "fieldValidation-2": fieldValidation },
};

const path = "/apis/zoo.example.com/v1/animals/{name}";
const merged = mergeOpenApi(buildOpenApiDocument([]), [zoo]);

it("puts an extension's common parameters where they are used", () => {
  expect(merged.paths[path]).toMatchObject({ parameters: [name], patch: { parameters: [fieldValidation] } });
});

it("gives OpenAPI v3 only names that it allows", () => {
  const document = JSON.parse([...writeOpenApiV3(merged, "apis/zoo.example.com/v1")].join(""));
  expect(document).toMatchObject({
    paths: {
      [path]: {
        parameters: [{ $ref: "#/components/parameters/name" }],
        patch: {
          parameters: [{ name: "fieldValidation", schema: { type: "string" } }],
          responses: { "404": { $ref: "#/components/responses/Not-found-gone.string" } },
        },
      },
    },
    components: { responses: { "Not-found-gone.string": { description: "Not found / gone" } } },
  });
});
