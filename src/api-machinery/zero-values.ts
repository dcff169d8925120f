/**
 * Kubernetes' types treat `hostNetwork: false` or `nodeSelector: {}` as absent, so clients drop such values when they
 * write an object back. Bramble drops them too, unless they are already stored: the object's hash must not change.
 */

import { z } from "zod";
import { isPlainObject } from "#api/meta/schema.ts";
import { fieldsOf, type Unwrapped, unwrap } from "#api/meta/schema-walk.ts";
import { findStoredDefault } from "#migrations/contract/stored-defaults.ts";
import { omitEmptyFields } from "./protobuf/numbered-fields.ts";

interface FieldRule {
  readonly schema: Unwrapped;
  /** The value that an omitted field gets. Undefined if zero and omitted mean different things for this field. */
  readonly absent: { readonly value: unknown } | undefined;
  /** A value that stored objects may have in place of an omitted field. */
  readonly storedDefault: unknown;
}

/** Returns the parsed `object` without zero values, except those that `stored`, its previous version, already has. */
export function withoutZeros<T>(schema: z.core.$ZodType, object: T, stored?: T): T {
  // The cast is safe: fields are only removed or replaced if their schema allows it.
  return dropZeros(unwrap(schema), object, stored) as T;
}

function dropZeros(schema: Unwrapped, value: unknown, stored: unknown): unknown {
  if (Array.isArray(value)) return dropZerosInList(schema, value, Array.isArray(stored) ? stored : []);
  if (!isPlainObject(value) || schema.def.type !== "object") return value;
  const before = isPlainObject(stored) ? stored : undefined;
  const rules = getFieldRules(schema);
  let result: Record<string, unknown> | undefined;
  const put = (name: string, member: unknown) => {
    result ??= { ...value };
    if (member === undefined) delete result[name];
    else result[name] = member;
  };
  for (const name in value) {
    const rule = rules.get(name);
    const member = value[name];
    if (rule === undefined) continue;
    const next =
      rule.absent !== undefined && isZero(member) ? rule.absent.value : dropZeros(rule.schema, member, before?.[name]);
    if (next !== member) put(name, next);
  }
  for (const name in before) {
    const rule = rules.get(name);
    const kept = before[name];
    if (rule !== undefined && isEquivalent(rule, kept, (result ?? value)[name])) put(name, kept);
  }
  return result ?? value;
}

/** Whether the stored value `kept` differs from the new value `next` only by a zero value or a stored default. */
function isEquivalent({ absent, storedDefault }: FieldRule, kept: unknown, next: unknown): boolean {
  if (kept === next || kept === undefined) return false;
  if (kept === storedDefault) return next === undefined;
  return absent !== undefined && isZero(kept) && next === absent.value;
}

function dropZerosInList({ def, meta }: Unwrapped, list: readonly unknown[], stored: readonly unknown[]): unknown {
  const element = def.type === "array" ? unwrap(def.element) : undefined;
  if (element?.def.type !== "object") return list;
  const { mergeKey = "" } = meta;
  const keyOf = (item: unknown) => (isPlainObject(item) ? item[mergeKey] : undefined);
  let byKey: ReadonlyMap<unknown, unknown> | undefined;
  const cleaned = list.map((item, index) => {
    if (stored.length === 0 || keyOf(item) === keyOf(stored[index])) return dropZeros(element, item, stored[index]);
    byKey ??= new Map(stored.map((other) => [keyOf(other), other]));
    return dropZeros(element, item, byKey.get(keyOf(item)));
  });
  return cleaned.every((item, index) => item === list[index]) ? list : cleaned;
}

function isZero(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return value === false || value === 0 || value === "";
  for (const _ in value) return false;
  return true;
}

const knownRules = new WeakMap<object, ReadonlyMap<string, FieldRule>>();

function getFieldRules(schema: Unwrapped): ReadonlyMap<string, FieldRule> {
  const known = knownRules.get(schema.def);
  if (known !== undefined) return known;
  const { definition = "" } = schema.meta;
  const omitted = omitEmptyFields(definition);
  const rules = new Map(
    Object.entries(fieldsOf(schema) ?? {}).map(([name, field]): [string, FieldRule] => {
      const inner = unwrap(field);
      const isCollection = inner.def.type === "array" || (inner.meta.values !== undefined && !inner.meta.definition);
      const isDropped = isCollection || (inner.def.type !== "object" && omitted.includes(name));
      const parsed = isDropped ? z.safeParse(field, undefined) : undefined;
      const absent = parsed?.success === true ? { value: parsed.data } : undefined;
      return [name, { schema: inner, absent, storedDefault: findStoredDefault(definition, name) }];
    }),
  );
  knownRules.set(schema.def, rules);
  return rules;
}
