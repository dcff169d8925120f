/** Adds the paths and definitions of extensions to the fleet's OpenAPI document. */
import { z } from "zod";
import type { OpenApiDocument } from "#api-machinery/openapi/build-document.ts";
import { ownValue } from "#lib/own-value.ts";

const objects = z.record(z.string(), z.looseObject({}));
const documentSchema = z.object({ paths: objects, definitions: objects.default({}), parameters: objects.default({}) });
const referenceSchema = z.object({ $ref: z.string() });
const methods = new Set(["get", "put", "post", "delete", "options", "head", "patch"]);

/** Merges the extensions' OpenAPI documents into the fleet's. For duplicate names, the fleet's entries win. */
export function mergeOpenApi(own: OpenApiDocument, further: readonly unknown[]): OpenApiDocument {
  const merged = { paths: { ...own.paths }, definitions: { ...own.definitions } };
  for (const document of further) {
    const parsed = documentSchema.safeParse(document);
    if (!parsed.success) continue;
    const { definitions, parameters } = parsed.data;
    const paths = Object.entries(parsed.data.paths).filter(([path]) => /^\/apis\/[^/]+\/[^/]+\//u.test(path));
    Object.assign(merged, {
      paths: {
        ...Object.fromEntries(paths.map(([path, item]) => [path, completePathItem(item, parameters)])),
        ...merged.paths,
      },
      definitions: { ...definitions, ...merged.definitions },
    });
  }
  return { ...own, ...merged };
}

type Named = Readonly<Record<string, object>>;

/** Adds the optional lists to a path item, and inlines the document's common parameters. */
function completePathItem(item: Readonly<Record<string, unknown>>, common: Named): object {
  const lists = { consumes: [], produces: [], parameters: [], responses: {} };
  return Object.fromEntries(
    Object.entries(withParameters(item, common)).map(([key, value]) => [
      key,
      methods.has(key) && typeof value === "object" ? { ...lists, ...withParameters({ ...value }, common) } : value,
    ]),
  );
}

/** Inlines parameters, because `{"$ref": "#/parameters/limit"}` does not resolve in the fleet's document. */
function withParameters(part: Readonly<Record<string, unknown>>, common: Named): object {
  const { parameters } = part;
  if (!Array.isArray(parameters)) return part;
  const prefix = "#/parameters/";
  return {
    ...part,
    parameters: parameters.map((parameter) => {
      const reference = referenceSchema.safeParse(parameter).data?.$ref;
      return reference?.startsWith(prefix)
        ? (ownValue(common, reference.slice(prefix.length)) ?? parameter)
        : parameter;
    }),
  };
}
