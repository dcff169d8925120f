/** Warnings about fields and annotations that have no effect, and about valid values that are probably mistakes. */

import { isClaim, isVolume } from "../kinds/kind-guards.ts";
import type { PodSpec } from "../kinds/pod-spec.ts";
import type { ApiObject } from "../meta/object-meta.ts";
import { definitionPrefix, isPlainObject } from "../meta/schema.ts";
import { fieldsOf, type Unwrapped, unwrap } from "../meta/schema-walk.ts";
import type { AnyResource } from "../resource.ts";
import { type Around, fieldsWithoutEffect, type WithoutEffect } from "./fields-without-effect.ts";
import { otherClusterWarnings } from "./other-clusters.ts";
import { type ContainerWarnings, podWarnings } from "./pod-warnings.ts";
import { nodeSelectorWarnings } from "./selector-warnings.ts";
import { byteWarnings } from "./typing-warnings.ts";

const podSpecDefinition = `${definitionPrefix.core}.PodSpec`;

/**
 * Returns warnings such as `spec.hostUsers has no effect yet: …`, one for each field, at its first occurrence. `object`
 * must already be parsed by the schema of `resource`.
 */
export function effectWarnings(
  resource: AnyResource,
  object: ApiObject,
  containerWarnings?: ContainerWarnings,
): readonly string[] {
  if (resource.isCustom === true) return [];
  const found: Found = { warnings: new Map(), containerWarnings };
  collectWarnings(unwrap(resource.schema), { ...object, status: undefined }, "", [], found);
  const affinity = isVolume(object) ? object.spec.nodeAffinity?.required : undefined;
  return [
    ...found.warnings.values(),
    ...nodeSelectorWarnings(affinity, "spec.nodeAffinity.required"),
    ...deprecationWarnings(object),
    ...sizeWarnings(object),
    ...otherClusterWarnings(object),
  ];
}

function sizeWarnings(object: ApiObject): readonly string[] {
  if (isVolume(object)) return byteWarnings(object.spec.capacity?.["storage"], "spec.capacity[storage]");
  if (!isClaim(object)) return [];
  return byteWarnings(object.spec.resources?.requests?.["storage"], "spec.resources.requests[storage]");
}

/** Returns deprecation warnings, with the same text as Kubernetes. */
function deprecationWarnings(object: ApiObject): readonly string[] {
  if (!isVolume(object) || object.spec.persistentVolumeReclaimPolicy !== "Recycle") return [];
  return [
    "spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.",
  ];
}

function collectPodWarnings(schema: Unwrapped, value: unknown, path: string, [owner]: Around, found: Found): void {
  if (isPodSpec(schema, value))
    for (const text of podWarnings(value, annotationsOf(owner), path, found.containerWarnings))
      found.warnings.set(text, text);
}

/** Checks only the definition name, because the value was already parsed with this schema. */
function isPodSpec({ meta }: Unwrapped, _value: unknown): _value is PodSpec {
  return meta.definition === podSpecDefinition;
}

/** Reads the annotations of a pod or a pod template. */
function annotationsOf(owner: Around[number] | undefined): Readonly<Record<string, string>> {
  const { metadata } = owner ?? {};
  const annotations = isPlainObject(metadata) && isPlainObject(metadata["annotations"]) ? metadata["annotations"] : {};
  return Object.fromEntries(Object.entries(annotations).map(([name, value]) => [name, `${value}`]));
}

interface Found {
  /** Warnings keyed by field, so that the same field in ten containers gives one warning. */
  readonly warnings: Map<string, string>;
  readonly containerWarnings: ContainerWarnings | undefined;
}

function collectWarnings(schema: Unwrapped, value: unknown, path: string, around: Around, found: Found): void {
  if (Array.isArray(value)) {
    if (schema.def.type !== "array") return;
    const element = unwrap(schema.def.element);
    for (const [index, item] of value.entries()) collectWarnings(element, item, `${path}[${index}]`, around, found);
    return;
  }
  const fields = fieldsOf(schema);
  if (!isPlainObject(value) || fields === undefined) return;
  const { definition = "" } = schema.meta;
  const inside = [value, ...around];
  collectPodWarnings(schema, value, path, around, found);
  for (const name of Object.keys(value)) {
    const field = Object.hasOwn(fields, name) ? fields[name] : undefined;
    const without = fieldsWithoutEffect[definition]?.[name];
    if (field === undefined || (without === undefined && !mayWarn(unwrap(field)))) continue;
    const member = value[name];
    if (isUnsetOrEmpty(member)) continue;
    const place = path === "" ? name : `${path}.${name}`;
    if (without === undefined || hasEffect(without, member, inside))
      collectWarnings(unwrap(field), member, place, inside, found);
    else if (!found.warnings.has(`${definition}.${name}`))
      found.warnings.set(`${definition}.${name}`, `${place} has no effect yet: ${without.instead}`);
  }
}

const warning = new WeakMap<object, boolean>();

/** Whether the schema contains a field without effect at any depth. Used to skip most of an object. */
function mayWarn(schema: Unwrapped): boolean {
  const known = warning.get(schema.def);
  if (known !== undefined) return known;
  // Cache a value before recursing, so that recursive schemas do not loop forever.
  warning.set(schema.def, true);
  const found = containsFieldWithoutEffect(schema);
  warning.set(schema.def, found);
  return found;
}

function containsFieldWithoutEffect(schema: Unwrapped): boolean {
  const { def, meta } = schema;
  if (def.type === "array") return mayWarn(unwrap(def.element));
  if (fieldsWithoutEffect[meta.definition ?? ""] !== undefined) return true;
  return Object.values(fieldsOf(schema) ?? {}).some((field) => mayWarn(unwrap(field)));
}

function hasEffect({ except, only }: WithoutEffect, value: unknown, around: Around): boolean {
  return except?.includes(value) === true || only?.holds(value, around) === false;
}

function isUnsetOrEmpty(value: unknown): boolean {
  return value === undefined || (typeof value === "object" && value !== null && Object.keys(value).length === 0);
}
