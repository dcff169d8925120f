/** Stricter validation for a version of a custom kind. Without it, these mistakes would show only on Kubernetes. */

import { ownValue } from "#lib/own-value.ts";
import type { CustomVersion } from "../kinds/apiextensions/custom-resource-definition-spec.ts";
import type { Cause } from "../validation/cause.ts";
import { forbidden, invalid, markAsWarnings, required } from "../validation/cause.ts";
import { validateChoice, validateEach, validateText, validateUnique } from "../validation/checks.ts";
import type { TextRule } from "../validation/names.ts";
import type { StructuralSchema } from "./structural-schema.ts";
import { parseStructuralSchema } from "./structural-schema.ts";
import { validateValue } from "./validate-value.ts";

const columnFormats = ["byte", "date", "date-time", "double", "float", "int32", "int64", "password"];
const ruleReasons = ["FieldValueDuplicate", "FieldValueForbidden", "FieldValueInvalid", "FieldValueRequired"];

export function validateSubmittedVersion(version: CustomVersion, path: string): Cause[] {
  const schema = parseStructuralSchema(version.schema?.openAPIV3Schema);
  return [
    ...validateScalePaths(version, `${path}.subresources.scale`),
    ...validateEach(version.additionalPrinterColumns, `${path}.additionalPrinterColumns`, ({ format }, at) =>
      validateChoice(format, columnFormats, `${at}.format`),
    ),
    ...(schema === undefined
      ? []
      : [
          ...validateSelectable(version, schema, `${path}.selectableFields`),
          ...validateNode(schema, `${path}.schema.openAPIV3Schema`),
        ]),
  ];
}

function validateScalePaths({ subresources }: CustomVersion, path: string): Cause[] {
  const under =
    (...roots: readonly string[]): TextRule =>
    (text) =>
      roots.some((root) => text.startsWith(`${root}.`))
        ? undefined
        : `should be a json path under ${roots.join(" or ")}`;
  const { specReplicasPath, statusReplicasPath, labelSelectorPath } = subresources?.scale ?? {};
  return [
    ...validateText(specReplicasPath, under(".spec"), `${path}.specReplicasPath`),
    ...validateText(statusReplicasPath, under(".status"), `${path}.statusReplicasPath`),
    ...validateText(labelSelectorPath || undefined, under(".spec", ".status"), `${path}.labelSelectorPath`),
  ];
}

function validateSelectable({ selectableFields = [] }: CustomVersion, root: StructuralSchema, path: string): Cause[] {
  const paths = selectableFields.map(({ jsonPath }) => jsonPath);
  const pathOf = (index: number) => `${path}[${index}].jsonPath`;
  const member = (schema: StructuralSchema | undefined, name: string) =>
    ownValue(schema?.properties, name) ??
    (typeof schema?.additionalProperties === "object" ? schema.additionalProperties : undefined);
  const declared: TextRule = (text) =>
    text.split(".").slice(1).reduce(member, root) === undefined ? "does not refer to a valid field" : undefined;
  return [
    ...validateUnique(paths, pathOf),
    ...paths.flatMap((text, index) => validateText(text, declared, pathOf(index))),
  ];
}

function validateNode(schema: StructuralSchema, path: string): Cause[] {
  const { properties = {}, additionalProperties, items } = schema;
  const quadratic = "uniqueItems cannot be set to true since the runtime complexity becomes quadratic";
  return [
    ...validateDefault(schema, `${path}.default`),
    ...validateMapKeys(schema, path),
    ...(schema.uniqueItems === true ? markAsWarnings([forbidden(`${path}.uniqueItems`, quadratic)]) : []),
    ...validateEach(schema["x-kubernetes-validations"], `${path}.x-kubernetes-validations`, ({ reason }, at) =>
      validateChoice(reason, ruleReasons, `${at}.reason`),
    ),
    ...Object.entries(properties).flatMap(([name, member]) => validateNode(member, `${path}.properties[${name}]`)),
    ...(typeof additionalProperties === "object"
      ? validateNode(additionalProperties, `${path}.additionalProperties`)
      : []),
    ...(items === undefined ? [] : validateNode(items, `${path}.items`)),
  ];
}

/** Validates a schema's default, if it is a scalar. An object or list would first need its members' defaults. */
function validateDefault(schema: StructuralSchema, path: string): Cause[] {
  return schema.default === undefined || typeof schema.default === "object"
    ? []
    : validateValue({ ...schema, enum: schema.enum?.length ? schema.enum : undefined }, schema.default, path);
}

function validateMapKeys(schema: StructuralSchema, node: string): Cause[] {
  if (schema["x-kubernetes-list-type"] !== "map") return [];
  const path = `${node}.x-kubernetes-list-map-keys`;
  const detail = "this property is in x-kubernetes-list-map-keys, so it must have a default or be a required property";
  const keys = schema["x-kubernetes-list-map-keys"] ?? [];
  if (keys.length === 0) return [required(path, "must not be empty if x-kubernetes-list-type is map")];
  return keys.flatMap((key) => {
    const property = ownValue(schema.items?.properties, key);
    if (property === undefined) return [invalid(path, key, "entries must all be names of item properties")];
    const isAlwaysThere = property.default !== undefined || schema.items?.required?.includes(key) === true;
    return isAlwaysThere ? [] : [required(`${node}.items.properties[${key}].default`, detail)];
  });
}
