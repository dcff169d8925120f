/**
 * JSONPath as custom kinds use it: fields, places in lists, and elements that compare to a value.
 *
 * `.spec.replicas`, `.metadata.annotations.example\.com/name`, `.status.conditions[?(@.type=="Ready")].status`,
 * `.spec.ports[0]`, `.spec.ports[*].name`, `.status.conditions[-1:].type`, `.metadata.labels['example\.com/name']`
 */
import { ownValue } from "#lib/own-value.ts";
import { isPlainObject } from "../meta/schema.ts";

type Step =
  | { readonly type: "field"; readonly name: string }
  | { readonly type: "index"; readonly index: number }
  | { readonly type: "all" }
  | { readonly type: "slice"; readonly from: number; readonly to: number | undefined }
  | { readonly type: "filter"; readonly field: readonly string[]; readonly operator: string; readonly value: unknown };

export type JsonPath = readonly Step[];

const token =
  /\.((?:[^.[\]\\]|\\.)+)|\[(\*)\]|\[(-?\d+)\]|\[(-?\d*):(-?\d*)\]|\[\?\(@((?:\.(?:[^.=!<>\\)]|\\.)+)+?)\s*([=!<>]=|[<>])\s*("[^"\\]*"|'[^']*'|\d+(?:\.\d+)?|true|false)\)\]|\['([^']*)'\]|\["([^"]*)"\]/uy;

/** Parses a JSONPath, with or without surrounding braces. Returns undefined for unsupported syntax. */
export function parseJsonPath(text: string): JsonPath | undefined {
  const path = text.replace(/^\{(.*)\}$/u, "$1");
  const steps: Step[] = [];
  token.lastIndex = 0;
  while (token.lastIndex < path.length) {
    const match = token.exec(path);
    if (match === null) return undefined;
    steps.push(parseStep(match));
  }
  return steps.length === 0 ? undefined : steps;
}

function parseStep([
  ,
  field,
  all,
  index,
  from,
  to,
  filter,
  operator = "",
  value = "",
  single,
  double,
]: RegExpExecArray): Step {
  const name = field ?? single ?? double;
  if (name !== undefined) return { type: "field", name: unescapeName(name) };
  if (all !== undefined) return { type: "all" };
  if (index !== undefined) return { type: "index", index: Number(index) };
  if (from !== undefined)
    return { type: "slice", from: Number(from), to: to === undefined || to === "" ? undefined : Number(to) };
  const literal: unknown = value.startsWith("'") ? value.slice(1, -1) : JSON.parse(value);
  const names = (filter ?? "").split(/(?<!\\)\./u).slice(1);
  return { type: "filter", field: names.map((name) => unescapeName(name.trim())), operator, value: literal };
}

function unescapeName(name: string): string {
  return name.replace(/\\(.)/gu, "$1");
}

/** All values that the path selects. */
export function valuesAt(path: JsonPath, root: unknown): unknown[] {
  let values: unknown[] = [root];
  for (const step of path) values = values.flatMap((value) => applyStep(step, value));
  return values;
}

/** Whether the path consists only of field names. Only such a path can be written to. */
export function isFieldPath(path: JsonPath): boolean {
  return path.every(({ type }) => type === "field");
}

/** Returns a copy of `root` with `value` set at the field path. Creates missing parent objects. */
export function withValueAt(path: JsonPath, root: unknown, value: unknown): unknown {
  const [step, ...rest] = path;
  if (step?.type !== "field") return value;
  const object = isPlainObject(root) ? root : {};
  return { ...object, [step.name]: withValueAt(rest, ownValue(object, step.name), value) };
}

function applyStep(step: Step, value: unknown): unknown[] {
  switch (step.type) {
    case "field": {
      const member = isPlainObject(value) ? ownValue(value, step.name) : undefined;
      return member === undefined ? [] : [member];
    }
    case "index":
      return Array.isArray(value) ? [value.at(step.index)].filter((element) => element !== undefined) : [];
    case "all":
      return Array.isArray(value) ? value : isPlainObject(value) ? Object.values(value) : [];
    case "slice":
      return Array.isArray(value) ? value.slice(step.from, step.to) : [];
    case "filter":
      return Array.isArray(value) ? value.filter((element) => matchesFilter(step, element)) : [];
  }
}

/** Whether an element passes the filter. Values of different types are unequal and have no order. */
function matchesFilter({ field, operator, value }: Extract<Step, { type: "filter" }>, element: unknown): boolean {
  const path = field.map((name): Step => ({ type: "field", name }));
  return valuesAt(path, element).some((found) => {
    if (operator === "==") return found === value;
    if (operator === "!=") return found !== value;
    const isAbove = isGreater(found, value);
    const isBelow = isGreater(value, found);
    if (operator === ">") return isAbove;
    if (operator === "<") return isBelow;
    return found === value || (operator === ">=" ? isAbove : isBelow);
  });
}

function isGreater(one: unknown, other: unknown): boolean {
  if (typeof one === "number" && typeof other === "number") return one > other;
  return typeof one === "string" && typeof other === "string" && one > other;
}
