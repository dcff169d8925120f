/** Warnings about fields and annotations that have no effect, and about mistakes that are valid. */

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
 * `spec.hostUsers has no effect yet: …`, one for each field that is used, with the first place where it is. `object` is
 * one that the schema of `resource` has parsed.
 */
export function effectWarnings(
  resource: AnyResource,
  object: ApiObject,
  containerWarnings?: ContainerWarnings,
): readonly string[] {
  if (resource.isCustom === true) return [];
  const found: Found = { warnings: new Map(), containerWarnings };
  collect(unwrap(resource.schema), { ...object, status: undefined }, "", [], found);
  const affinity = isVolume(object) ? object.spec.nodeAffinity?.required : undefined;
  return [
    ...found.warnings.values(),
    ...nodeSelectorWarnings(affinity, "spec.nodeAffinity.required"),
    ...deprecations(object),
    ...sizeWarnings(object),
    ...otherClusterWarnings(object),
  ];
}

function sizeWarnings(object: ApiObject): readonly string[] {
  if (isVolume(object)) return byteWarnings(object.spec.capacity?.["storage"], "spec.capacity[storage]");
  if (!isClaim(object)) return [];
  return byteWarnings(object.spec.resources?.requests?.["storage"], "spec.resources.requests[storage]");
}

/** In Kubernetes' words. */
function deprecations(object: ApiObject): readonly string[] {
  if (!isVolume(object) || object.spec.persistentVolumeReclaimPolicy !== "Recycle") return [];
  return [
    "spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.",
  ];
}

function collectOfPod(schema: Unwrapped, value: unknown, path: string, [owner]: Around, found: Found): void {
  if (isPodSpec(schema, value))
    for (const text of podWarnings(value, annotationsOf(owner), path, found.containerWarnings))
      found.warnings.set(text, text);
}

/** The schema has parsed the value, so that its definition tells the type. */
function isPodSpec({ meta }: Unwrapped, _value: unknown): _value is PodSpec {
  return meta.definition === podSpecDefinition;
}

/** Of a pod or a template. */
function annotationsOf(owner: Around[number] | undefined): Readonly<Record<string, string>> {
  const { metadata } = owner ?? {};
  const annotations = isPlainObject(metadata) && isPlainObject(metadata["annotations"]) ? metadata["annotations"] : {};
  return Object.fromEntries(Object.entries(annotations).map(([name, value]) => [name, `${value}`]));
}

interface Found {
  /** By field, so that the same field in ten containers gives one warning. */
  readonly warnings: Map<string, string>;
  readonly containerWarnings: ContainerWarnings | undefined;
}

function collect(schema: Unwrapped, value: unknown, path: string, around: Around, found: Found): void {
  if (Array.isArray(value)) {
    if (schema.def.type !== "array") return;
    const element = unwrap(schema.def.element);
    for (const [index, item] of value.entries()) collect(element, item, `${path}[${index}]`, around, found);
    return;
  }
  const fields = fieldsOf(schema);
  if (!isPlainObject(value) || fields === undefined) return;
  const { definition = "" } = schema.meta;
  const inside = [value, ...around];
  collectOfPod(schema, value, path, around, found);
  for (const name of Object.keys(value)) {
    const field = Object.hasOwn(fields, name) ? fields[name] : undefined;
    const without = fieldsWithoutEffect[definition]?.[name];
    if (field === undefined || (without === undefined && !mayWarn(unwrap(field)))) continue;
    const member = value[name];
    if (asksForNothing(member)) continue;
    const place = path === "" ? name : `${path}.${name}`;
    if (without === undefined || hasEffect(without, member, inside))
      collect(unwrap(field), member, place, inside, found);
    else if (!found.warnings.has(`${definition}.${name}`))
      found.warnings.set(`${definition}.${name}`, `${place} has no effect yet: ${without.instead}`);
  }
}

const warning = new WeakMap<object, boolean>();

/** Whether any field of the schema, however deep, has no effect: most of an object need not be looked at. */
function mayWarn(schema: Unwrapped): boolean {
  const known = warning.get(schema.def);
  if (known !== undefined) return known;
  // For schemas that contain themselves.
  warning.set(schema.def, true);
  const found = mayWarnWithin(schema);
  warning.set(schema.def, found);
  return found;
}

function mayWarnWithin(schema: Unwrapped): boolean {
  const { def, meta } = schema;
  if (def.type === "array") return mayWarn(unwrap(def.element));
  if (fieldsWithoutEffect[meta.definition ?? ""] !== undefined) return true;
  return Object.values(fieldsOf(schema) ?? {}).some((field) => mayWarn(unwrap(field)));
}

function hasEffect({ except, only }: WithoutEffect, value: unknown, around: Around): boolean {
  return except?.includes(value) === true || only?.holds(value, around) === false;
}

function asksForNothing(value: unknown): boolean {
  return value === undefined || (typeof value === "object" && value !== null && Object.keys(value).length === 0);
}
