/**
 * Converts the OpenAPI v2 document to one v3 document per group version. kubectl parses a whole document for each
 * object that it applies, so shared parts appear only once, under `components`.
 */

import { ownValue } from "../../lib/own-value.ts";
import { answeredFields } from "./answered-fields.ts";
import type { OpenApiDocument } from "./build-document.ts";
import type { OpenApiSchema } from "./definitions.ts";
import type { OpenApiOperation } from "./operation.ts";
import type { OpenApiParameter } from "./parameters.ts";
import type { OpenApiPath } from "./paths.ts";
import { SharedOptions } from "./shared-parts.ts";

const prefix = { v2: "#/definitions/", v3: "#/components/schemas/" };

/** Types with two forms, which OpenAPI v2 cannot express. */
const alternatives: Readonly<Record<string, object>> = {
  "io.k8s.apimachinery.pkg.api.resource.Quantity": { oneOf: [{ type: "string" }, { type: "number" }] },
  "io.k8s.apimachinery.pkg.util.intstr.IntOrString": {
    format: "int-or-string",
    oneOf: [{ type: "integer" }, { type: "string" }],
  },
};

/** Returns the documents by their path under `/openapi/v3`, such as `api/v1` or `apis/apps/v1`. */
export function buildOpenApiV3(document: OpenApiDocument): ReadonlyMap<string, unknown> {
  const places = Map.groupBy(Object.entries(document.paths), ([path]) => groupVersionPath(path));
  return new Map(
    Array.from(places, ([place, paths]) => {
      const shared = new SharedOptions();
      const items = Object.fromEntries(paths.map(([path, item]) => [path, toV3Path(item, shared)]));
      const { sections } = shared;
      const schemas = Object.fromEntries(
        Array.from(findReferencedDefinitions(document, { items, sections }), (name): [string, unknown] => [
          name,
          toV3Definition(document, name),
        ]),
      );
      const { info } = document;
      return [place, { openapi: "3.0.0", info, paths: items, components: { ...sections, schemas } }];
    }),
  );
}

function groupVersionPath(path: string): string {
  const segments = path.split("/").slice(1);
  return segments.slice(0, segments[0] === "api" ? 2 : 3).join("/");
}

function toV3Path({ parameters = [], ...operations }: OpenApiPath, shared: SharedOptions): object {
  const methods = Object.entries(operations).map(([method, operation]) => [method, toV3Operation(operation, shared)]);
  return {
    ...Object.fromEntries(methods),
    ...(parameters.length > 0 && { parameters: parameters.map((parameter) => sharedParameter(parameter, shared)) }),
  };
}

function toV3Operation(
  { consumes, produces, schemes: _, parameters, responses, ...same }: OpenApiOperation,
  shared: SharedOptions,
): object {
  const contentOf = (types: readonly string[], schema: OpenApiSchema) =>
    Object.fromEntries(types.map((type) => [type, { schema: toV3Schema(schema) }]));
  const body = parameters.find((parameter) => parameter.in === "body");
  const others = parameters.filter((parameter) => parameter !== body);
  const isPatch = same["x-kubernetes-action"] === "patch";
  return {
    ...same,
    ...(others.length > 0 && {
      parameters: others.map((parameter) =>
        // Write `fieldValidation` inline, because kubectl looks for it and does not follow references.
        isPatch && parameter.name === "fieldValidation" ? toV3Parameter(parameter) : sharedParameter(parameter, shared),
      ),
    }),
    ...(body?.schema !== undefined && {
      requestBody: shared.storeAndRef("requestBodies", nameOf(body.schema), {
        content: contentOf(consumes, body.schema),
        required: body.required ?? false,
      }),
    }),
    responses: Object.fromEntries(
      Object.entries(responses).map(([code, { description, schema }]) => [
        code,
        shared.storeAndRef("responses", `${description}${schema === undefined ? "" : `.${nameOf(schema)}`}`, {
          description,
          ...(schema !== undefined && { content: contentOf(produces, schema) }),
        }),
      ]),
    ),
  };
}

/** The last part of a definition's name: `ConfigMap`. */
function nameOf({ $ref, type }: OpenApiSchema): string {
  return $ref?.split(".").at(-1) ?? String(type);
}

function sharedParameter(parameter: OpenApiParameter, shared: SharedOptions): object {
  return shared.storeAndRef("parameters", parameter.name, toV3Parameter(parameter));
}

function toV3Parameter({ type, uniqueItems, ...same }: OpenApiParameter): object {
  return { ...same, schema: { type, uniqueItems } };
}

function toV3Definition({ definitions }: OpenApiDocument, name: string): unknown {
  const definition = definitions[name] ?? {};
  const alternative = Object.hasOwn(alternatives, name) ? alternatives[name] : undefined;
  if (alternative === undefined) return toV3Schema(withRequiredResponseFields(definition, name));
  return { description: definition.description, ...alternative };
}

/** Marks fields that every response has as required. Only in v3: in v2, kubectl would refuse valid manifests. */
function withRequiredResponseFields(definition: OpenApiSchema, name: string): OpenApiSchema {
  const answered = ownValue(answeredFields, name)?.split(" ");
  return answered === undefined
    ? definition
    : { ...definition, required: [...(definition.required ?? []), ...answered] };
}

/** Converts a schema to v3. There a `$ref` may have no sibling fields, so it is wrapped in `allOf`. */
function toV3Schema({ $ref, properties, items, additionalProperties, ...same }: OpenApiSchema): object {
  if ($ref !== undefined) {
    const reference = { $ref: $ref.replace(prefix.v2, prefix.v3) };
    return Object.keys(same).length === 0 ? reference : { ...same, allOf: [reference] };
  }
  return {
    ...same,
    ...(items !== undefined && { items: toV3Schema(items) }),
    ...(additionalProperties !== undefined && { additionalProperties: toV3Schema(additionalProperties) }),
    ...(properties !== undefined && {
      properties: Object.fromEntries(Object.entries(properties).map(([name, member]) => [name, toV3Schema(member)])),
    }),
  };
}

/** Returns the sorted names of all definitions that `parts` refer to, directly or indirectly. */
function findReferencedDefinitions(document: OpenApiDocument, parts: object): string[] {
  const found = new Set<string>();
  const queue: unknown[] = [parts];
  while (queue.length > 0) {
    for (const name of referencesIn(queue.pop())) {
      if (found.has(name)) continue;
      found.add(name);
      queue.push(toV3Definition(document, name));
    }
  }
  return Array.from(found).sort();
}

function referencesIn(value: unknown): string[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, member]) => {
    if (key !== "$ref" || typeof member !== "string") return referencesIn(member);
    return member.startsWith(prefix.v3) ? [member.slice(prefix.v3.length)] : [];
  });
}
