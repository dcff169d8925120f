/** String functions that the CEL library lacks. Regular expressions use RE2, which runs in linear time. */

import type { Environment } from "@marcbachmann/cel-js";
import { RE2JS } from "re2js";
import { checkPatternSize, patternSize } from "#api/validation/pattern-size.ts";
import { memoizeByText } from "#lib/memoize-by-text.ts";
import { chargeCost } from "../metered.ts";

const sync = { async: false } as const;

export function addTextFunctions(environment: Environment): void {
  environment
    .registerFunction(
      "string.matchesPattern(string): bool",
      (text: string, pattern: string) => createMatcher(text, pattern).find(),
      sync,
    )
    .registerFunction(
      "matchesPattern(string, string): bool",
      (text: string, pattern: string) => createMatcher(text, pattern).find(),
      sync,
    )
    .registerFunction(
      "string.find(string): string",
      (text: string, pattern: string) => findAll(text, pattern, 1)[0] ?? "",
      sync,
    )
    .registerFunction(
      "string.findAll(string): list<string>",
      (text: string, pattern: string) => findAll(text, pattern, -1),
      sync,
    )
    .registerFunction(
      "string.findAll(string, int): list<string>",
      (text: string, pattern: string, max: bigint) => findAll(text, pattern, Number(max)),
      sync,
    )
    .registerFunction("string.charAt(int): string", charAt, sync)
    .registerFunction(
      "string.replace(string, string): string",
      (text: string, from: string, to: string) => replaceText(text, from, to, -1n),
      sync,
    )
    .registerFunction("string.replace(string, string, int): string", replaceText, sync)
    .registerFunction("string.reverse(): string", (text: string) => Array.from(text).reverse().join(""), sync)
    .registerFunction("string.format(list): string", formatTemplate, sync);
}

function compilePattern(pattern: string): { readonly expression: RE2JS; readonly size: number } {
  chargeCost(pattern.length);
  const fault = checkPatternSize(pattern);
  if (fault !== undefined) throw new Error(`a regular expression ${fault}`);
  const size = patternSize(pattern);
  chargeCost(size);
  return { expression: RE2JS.compile(pattern), size };
}

const compiledPattern = memoizeByText(compilePattern, { keptMax: 200 });
/** Matching one character against this many pattern characters takes about as long as evaluating one node. */
const patternPart = 4;

function createMatcher(text: string, pattern: string) {
  const { expression, size } = compiledPattern(pattern);
  chargeCost((text.length * Math.max(1, size / patternPart)) / 10);
  return expression.matcher(text);
}

function findAll(text: string, pattern: string, max: number): string[] {
  const found: string[] = [];
  const matches = createMatcher(text, pattern);
  while ((max < 0 || found.length < max) && matches.find()) {
    chargeCost(1);
    found.push(matches.group() ?? "");
  }
  return found;
}

function charAt(text: string, index: bigint): string {
  if (index < 0n || index > BigInt(text.length)) throw new Error(`index out of range: ${index}`);
  return text.charAt(Number(index));
}

function replaceText(text: string, from: string, to: string, max: bigint): string {
  const parts = text.split(from);
  const times = max < 0n ? parts.length - 1 : Math.min(Number(max), parts.length - 1);
  // Charge first, before memory is allocated for the result.
  chargeCost((times * to.length) / 10 + parts.length);
  return (
    parts
      .slice(0, times)
      .map((part) => part + to)
      .join("") + parts.slice(times).join(from)
  );
}

const verbs = /%(?:\.(\d{1,2}))?([a-zA-Z%])/gu;

/** Implements CEL's `format`: `"%s has %d".format([name, count])`. */
function formatTemplate(template: string, values: readonly unknown[]): string {
  let next = 0;
  return template.replaceAll(verbs, (_, precision: string | undefined, verb: string) => {
    if (verb === "%") return "%";
    if (next >= values.length) throw new Error(`index ${next} out of range`);
    const value = values[next];
    next += 1;
    const text = formatValue(verb, value, Number(precision ?? 6));
    chargeCost(text.length / 10 + 1);
    return text;
  });
}

function formatValue(verb: string, value: unknown, precision: number): string {
  switch (verb) {
    case "s":
      return stringifyValue(value);
    case "d":
      if (typeof value === "bigint" || typeof value === "number") return String(value);
      break;
    case "f":
    case "e":
      if (typeof value !== "bigint" && typeof value !== "number") break;
      return verb === "f" ? Number(value).toFixed(precision) : Number(value).toExponential(precision);
    case "x":
    case "X": {
      if (typeof value !== "bigint") break;
      const digits = value.toString(16);
      return verb === "X" ? digits.toUpperCase() : digits;
    }
    case "o":
    case "b":
      if (typeof value === "bigint") return value.toString(verb === "o" ? 8 : 2);
      if (typeof value === "boolean") return value ? "1" : "0";
      break;
  }
  throw new Error(`could not parse formatting clause: "%${verb}" does not fit the value`);
}

function stringifyValue(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(stringifyValue).join(", ")}]`;
  if (value instanceof Date) return value.toISOString().replace(".000Z", "Z");
  if (typeof value !== "object" || value === null || Object.getPrototypeOf(value) !== Object.prototype)
    return String(value);
  return `{${Object.entries(value)
    .sort()
    .map(([name, member]) => `${name}: ${stringifyValue(member)}`)
    .join(", ")}}`;
}
