/** The list and set functions that Kubernetes adds to CEL. */
import type { Environment } from "@marcbachmann/cel-js";
import { sameJson } from "#lib/same-json.ts";
import { chargeCost, chargeForReading } from "../metered.ts";

const sync = { async: false } as const;
type List = readonly unknown[];

export function addListFunctions(environment: Environment): void {
  environment
    .registerFunction(
      "list.isSorted(): bool",
      (list: List) => list.every((item, at) => at === 0 || compareValues(list[at - 1], item) <= 0),
      sync,
    )
    .registerFunction("list.sum(): dyn", sum, sync)
    .registerFunction("list.min(): dyn", (list: List) => findMinOrMax(list, "min", -1), sync)
    .registerFunction("list.max(): dyn", (list: List) => findMinOrMax(list, "max", 1), sync)
    .registerFunction(
      "list.indexOf(dyn): int",
      (list: List, wanted: unknown) => BigInt(findIndexes(list, wanted)[0] ?? -1),
      sync,
    )
    .registerFunction(
      "list.lastIndexOf(dyn): int",
      (list: List, wanted: unknown) => BigInt(findIndexes(list, wanted).at(-1) ?? -1),
      sync,
    );
  class Sets {}
  environment
    .registerType("SetsNamespace", Sets)
    .registerConstant("sets", "SetsNamespace", new Sets())
    .registerFunction(
      "SetsNamespace.contains(list, list): bool",
      (_: Sets, all: List, some: List) => includesAll(all, some),
      sync,
    )
    .registerFunction(
      "SetsNamespace.equivalent(list, list): bool",
      (_: Sets, one: List, other: List) => includesAll(one, other) && includesAll(other, one),
      sync,
    )
    .registerFunction(
      "SetsNamespace.intersects(list, list): bool",
      (_: Sets, one: List, other: List) => other.some((item) => findIndexes(one, item).length > 0),
      sync,
    );
}

function includesAll(all: List, some: List): boolean {
  return some.every((item) => findIndexes(all, item).length > 0);
}

function findIndexes(list: List, wanted: unknown): number[] {
  chargeForReading(list);
  return list.flatMap((item, index) => (isSame(item, wanted) ? [index] : []));
}

function isSame(...values: readonly [unknown, unknown]): boolean {
  // Compare by `valueOf()`: dates have no fields, and equal quantities may have different fields.
  const [one, other] = values.map(plainValue);
  if (typeof one === "object" && typeof other === "object") return sameJson(one, other);
  // 1 and 1.0 are the same number.
  const areNumbers = isNumber(one) && isNumber(other);
  return areNumbers ? Number(one) === Number(other) : one === other;
}

function plainValue(value: unknown): unknown {
  return typeof value === "object" && value !== null ? value.valueOf() : value;
}

function isNumber(value: unknown): value is number | bigint {
  return typeof value === "number" || typeof value === "bigint";
}

function compareValues(one: unknown, other: unknown): number {
  chargeCost(1);
  const [a, b] = [one, other].map(plainValue);
  if ((isNumber(a) && isNumber(b)) || (typeof a === "string" && typeof b === "string") || typeof a === typeof b)
    return (a as number) < (b as number) ? -1 : (a as number) > (b as number) ? 1 : 0;
  throw new Error("no such overload: the elements cannot be compared");
}

function findMinOrMax(list: List, name: string, sign: number): unknown {
  if (list.length === 0) throw new Error(`${name} called on empty list`);
  return list.reduce((best, item) => (compareValues(item, best) === sign ? item : best));
}

function sum(list: List): unknown {
  chargeCost(list.length);
  if (list.every((item) => typeof item === "bigint")) return list.reduce((total, item) => total + item, 0n);
  if (list.every((item) => isNumber(item))) return list.reduce((total: number, item) => total + Number(item), 0);
  throw new Error("no such overload: sum of elements that are not numbers");
}
