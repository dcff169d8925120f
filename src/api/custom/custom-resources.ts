/** Builds one `Resource` for each served version of a CustomResourceDefinition. */
import { type Column, defineResource } from "../define-resource.ts";
import type { CustomResourceDefinition } from "../kinds/apiextensions/custom-resource-definition.ts";
import type { CustomVersion } from "../kinds/apiextensions/custom-resource-definition-spec.ts";
import { isConditionTrue } from "../meta/condition.ts";
import type { ApiObject } from "../meta/object-meta.ts";
import { ageColumn, formatAge, nameColumn } from "../printing.ts";
import type { AnyResource, ScaleAccess } from "../resource.ts";
import type { ConversionWebhook } from "./conversion-webhook.ts";
import { isFieldPath, type JsonPath, parseJsonPath, valuesAt, withValueAt } from "./json-path.ts";
import { objectSchema } from "./object-schema.ts";
import { createDefaulter } from "./stored-defaults.ts";
import { hasRules, parseStructuralSchema, type StructuralSchema } from "./structural-schema.ts";
import { validateValue } from "./validate-value.ts";

/** Returns the resources of a definition, or none until the definition is Established. */
export function servedResources(definition: CustomResourceDefinition): AnyResource[] {
  return isConditionTrue(definition.status.conditions, "Established") ? buildResources(definition) : [];
}

/**
 * Returns the version that controllers read: the storage version, if it is served. Other versions may need a conversion
 * webhook, which is often deleted before its kind. Undefined if the kind is not served.
 */
export function mainResource(definition: CustomResourceDefinition): AnyResource | undefined {
  const served = servedResources(definition);
  return served.find(({ version, conversion }) => version === conversion?.stored.version) ?? served[0];
}

/** Builds a resource for each served version, in the definition's order. Skips unreadable schemas. */
function buildResources(definition: CustomResourceDefinition): AnyResource[] {
  const { versions } = definition.spec;
  const converter = findConversionWebhook(definition);
  const made = versions.flatMap((version) => {
    const resource = buildResource(definition, version);
    return resource === undefined ? [] : [{ version, resource: { ...resource, ...(converter && { converter }) } }];
  });
  const storage = made.find(({ version }) => version.storage);
  if (storage === undefined) return [];
  const { resource: stored, version: storedVersion } = storage;
  return made.flatMap(({ version, resource }) => {
    if (!version.served) return [];
    const fill = createDefaulter(parseVersionSchema(converter === undefined ? storedVersion : version) ?? {});
    const isAsStored = versions.length === 1 && fill === undefined && converter === undefined;
    return [isAsStored ? resource : { ...resource, conversion: plainConversion(resource, stored, fill) }];
  });
}

function findConversionWebhook({ spec, metadata }: CustomResourceDefinition): ConversionWebhook | undefined {
  const { strategy, webhook } = spec.conversion;
  if (strategy !== "Webhook" || webhook?.clientConfig === undefined) return undefined;
  return {
    clientConfig: webhook.clientConfig,
    reviewVersions: webhook.conversionReviewVersions ?? [],
    isOptional: metadata.deletionTimestamp !== undefined,
  };
}

/**
 * Conversion for the strategy None: only `apiVersion` differs, and objects are stored in the version that they were
 * sent in. Reads apply the defaults of the storage version.
 */
function plainConversion(
  { group, version }: AnyResource,
  stored: AnyResource,
  fill: (object: ApiObject) => ApiObject = (object) => object,
) {
  const apiVersion = `${group}/${version}`;
  const named = (object: ApiObject) => (object.apiVersion === apiVersion ? object : { ...object, apiVersion });
  return { stored, toStored: (object: ApiObject) => object, fromStored: (object: ApiObject) => named(fill(object)) };
}

function parseVersionSchema({ schema }: CustomVersion): StructuralSchema | undefined {
  return parseStructuralSchema(schema?.openAPIV3Schema ?? {});
}

function buildResource({ spec, metadata }: CustomResourceDefinition, version: CustomVersion): AnyResource | undefined {
  const schema = parseVersionSchema(version);
  if (schema === undefined) return undefined;
  const { group, names, scope } = spec;
  const kind = { group, version: version.name, kind: names.kind };
  const hasStatus = version.subresources?.status !== undefined;
  const scale = scaleAccess(version);
  const resource = defineResource<ApiObject>({
    ...kind,
    plural: names.plural,
    shortNames: names.shortNames ?? [],
    categories: names.categories ?? [],
    namespaced: scope === "Namespaced",
    schema: objectSchema(kind, schema),
    columns: buildColumns(version),
    validate: (object) => [
      ...validateValue(nameSchema(schema), object.metadata, "metadata"),
      ...validateValue(bodySchema(schema), withoutTypeAndMetadata(object), ""),
    ],
    desired: hasStatus ? (object) => withoutTypeAndMetadata(withoutStatus(object)) : withoutTypeAndMetadata,
    // A selectable field is named by its path without the leading dot.
    fields: Object.fromEntries(
      (version.selectableFields ?? []).map(({ jsonPath }) => [
        jsonPath.replace(/^\./u, ""),
        createTextReader(jsonPath),
      ]),
    ),
    ...(scale !== undefined && { scale }),
  });
  const named: AnyResource = {
    ...resource,
    singular: names.singular ?? resource.singular,
    isCustom: true,
    ...(metadata.deletionTimestamp !== undefined && { isTerminating: true }),
    ...(hasRules(schema) && { rules: schema }),
    ...(version.deprecated === true && {
      deprecationWarning: version.deprecationWarning ?? `${group}/${version.name} ${names.kind} is deprecated`,
    }),
  };
  return hasStatus ? withStatusSubresource(named) : named;
}

/** Removes `apiVersion`, `kind` and `metadata` from the schema, because the server validates them itself. */
function bodySchema({ properties = {}, required = [], ...schema }: StructuralSchema): StructuralSchema {
  const { apiVersion: _, kind: __, metadata: ___, ...own } = properties;
  const given = new Set(["apiVersion", "kind", "metadata"]);
  return { ...schema, properties: own, required: required.filter((name) => !given.has(name)) };
}

/** Returns the schema for `name` and `generateName`, the only metadata that a custom kind may restrict. */
function nameSchema({ properties = {} }: StructuralSchema): StructuralSchema {
  const { name, generateName } = properties["metadata"]?.properties ?? {};
  return { properties: { ...(name && { name }), ...(generateName && { generateName }) } };
}

function withoutTypeAndMetadata({ apiVersion: _, kind: __, metadata: ___, ...body }: ApiObject): unknown {
  return body;
}

function buildColumns({ additionalPrinterColumns = [] }: CustomVersion): Column<ApiObject>[] {
  if (additionalPrinterColumns.length === 0) return [nameColumn, ageColumn];
  const own = additionalPrinterColumns.map(({ name, type, description, priority = 0, jsonPath }) => {
    const path = parseJsonPath(jsonPath);
    const read = (object: ApiObject) => (path === undefined ? undefined : valuesAt(path, object)[0]);
    const column: Column<ApiObject> = {
      name,
      type: type === "integer" || type === "boolean" ? type : "string",
      description: description || `Custom resource definition column (in JSONPath format): ${jsonPath}`,
      wide: priority > 0,
      cell: (object, nowMs) => formatCell(type, read(object), nowMs),
      ...(type === "number" && {
        values: { [name]: (object) => [read(object)].find((value) => typeof value === "number") },
      }),
      ...(type === "date" && { values: { [name]: (object) => formatCell("string", read(object), 0) } }),
    };
    return column;
  });
  return [nameColumn, ...own];
}

/** Formats a value as a table cell. The cell is empty if the value is missing or has the wrong type. */
function formatCell(type: string, value: unknown, nowMs: number) {
  switch (type) {
    case "integer":
      return typeof value === "number" ? Math.trunc(value) : null;
    case "number":
      return typeof value === "number" ? String(value) : null;
    case "boolean":
      return typeof value === "boolean" ? value : null;
    case "date":
      return typeof value === "string" ? formatAge(value, nowMs) : null;
    default:
      return value === undefined ? null : typeof value === "string" ? value : JSON.stringify(value);
  }
}

function createTextReader(jsonPath: string): (object: ApiObject) => string | undefined {
  const path = parseJsonPath(jsonPath);
  return (object) => {
    const value = path && valuesAt(path, object)[0];
    return value === undefined ? undefined : String(value);
  };
}

function scaleAccess({ subresources }: CustomVersion): ScaleAccess<ApiObject> | undefined {
  if (subresources?.scale === undefined) return undefined;
  const { specReplicasPath, statusReplicasPath, labelSelectorPath = "" } = subresources.scale;
  const desired = parseJsonPath(specReplicasPath);
  const observed = parseJsonPath(statusReplicasPath);
  if (desired === undefined || observed === undefined || !isFieldPath(desired)) return undefined;
  const selector = createTextReader(labelSelectorPath);
  return {
    desired: (object) => readNumberAtPath(desired, object),
    observed: (object) => readNumberAtPath(observed, object),
    selector: (object) => selector(object) ?? "",
    withDesired: (object, replicas) => ({ ...object, ...Object(withValueAt(desired, object, replicas)) }),
  };
}

function readNumberAtPath(path: JsonPath, object: ApiObject): number {
  const [value] = valuesAt(path, object);
  return typeof value === "number" ? value : 0;
}

function withStatusSubresource(resource: AnyResource): AnyResource {
  return {
    ...resource,
    subresources: ["status", ...resource.subresources],
    prepareForCreate: (object) => resource.prepareForCreate(withoutStatus(object)),
    prepareForUpdate: (next, current) => resource.prepareForUpdate(withStatusOf(next, current), current),
    prepareForStatusUpdate: (next, current) => withStatusOf(resource.prepareForStatusUpdate(next, current), next),
  };
}

function withoutStatus(object: ApiObject): ApiObject {
  if (!("status" in object)) return object;
  const { status: _, ...rest } = object;
  return rest;
}

function withStatusOf(object: ApiObject, source: ApiObject): ApiObject {
  const own = withoutStatus(object);
  if (!("status" in source)) return own;
  const { status } = source;
  return Object.assign({}, own, { status });
}
