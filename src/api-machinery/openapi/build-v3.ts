/**
 * Converts the OpenAPI v2 document to one v3 document per group version. kubectl parses a whole document for each
 * object that it applies, so shared parts appear only once, under `components`.
 */

import { ownValue } from "#lib/own-value.ts";
import { answeredFields } from "./answered-fields.ts";
import type { OpenApiDocument } from "./build-document.ts";
import type { OpenApiSchema } from "./definitions.ts";
import type { OpenApiOperation } from "./operation.ts";
import type { OpenApiParameter } from "./parameters.ts";
import type { OpenApiPath } from "./paths.ts";
import { SharedOptions } from "./shared-parts.ts";
import { writeMembers } from "./write-members.ts";

const prefix = { v2: "#/definitions/", v3: "#/components/schemas/" };
/** A reference in JSON text. Descriptions cannot match, because their quotes are escaped. */
const schemaReference = /"\$ref":"#\/components\/schemas\/([^"]+)"/gu;

/** Types with two forms, which OpenAPI v2 cannot express. */
const alternatives: Readonly<Record<string, object>> = {
  "io.k8s.apimachinery.pkg.api.resource.Quantity": { oneOf: [{ type: "string" }, { type: "number" }] },
  "io.k8s.apimachinery.pkg.util.intstr.IntOrString": {
    format: "int-or-string",
    oneOf: [{ type: "integer" }, { type: "string" }],
  },
};

/** Returns the group version that an API path belongs to, as its path under `/openapi/v3`: `api/v1`, `apis/apps/v1`. */
export function groupVersionPath(path: string): string {
  const segments = path.split("/").slice(1);
  return segments.slice(0, segments[0] === "api" ? 2 : 3).join("/");
}

/** Writes the document of one group version as JSON. Each piece is the work of one path or one definition. */
export function* writeOpenApiV3(document: OpenApiDocument, groupVersion: string): Generator<string> {
  const shared = new SharedOptions();
  const referenced = new Set<string>();
  const write = (part: unknown) => {
    const text = JSON.stringify(part);
    for (const [, name = ""] of text.matchAll(schemaReference)) referenced.add(name);
    return text;
  };
  const paths = Object.keys(document.paths).filter((path) => groupVersionPath(path) === groupVersion);
  yield `{"openapi":"3.0.0","info":${write(document.info)},"paths":`;
  yield* writeMembers(paths, (path) => write(toV3Path(document.paths[path] ?? {}, shared)));
  yield ',"components":{';
  for (const [section, parts] of Object.entries(shared.sections)) yield `"${section}":${write(parts)},`;
  yield '"schemas":';
  // The set grows while it is read, until it has all definitions that are referred to indirectly.
  yield* writeMembers(referenced, (name) => write(toV3Definition(document, name)));
  yield "}}";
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
