/** Amounts of a resource as Kubernetes writes them: `100m`, `1Gi`, `2.5`, `1e3`. */
import { z } from "zod";
import { memoizeByText } from "#lib/memoize-by-text.ts";
import { annotate } from "./schema.ts";

/** A parsed resource quantity, in billionths of a unit. As in Kubernetes, anything finer is rounded up. */
export interface Quantity {
  readonly nano: bigint;
  readonly format: "decimal" | "binary" | "exponent";
}

const nanoPerUnit = 1_000_000_000n;
const lengthMax = 64;
const exponentMax = 30;
const shape = /^([+-]?)(\d*)(?:\.(\d*))?(n|u|m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei|[eE][+-]?\d{1,3})?$/;
const decimalSuffixes = ["n", "u", "m", "", "k", "M", "G", "T", "P", "E"];
const binarySuffixes = ["", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"];

/** Parses a quantity in linear time. Returns undefined for invalid text. */
export const parseQuantity = memoizeByText((text): Quantity | undefined => {
  const match = text.length <= lengthMax ? shape.exec(text) : null;
  if (match === null) return undefined;
  const [, sign = "", whole = "", fraction = "", suffix = ""] = match;
  if (whole === "" && fraction === "") return undefined;
  const binaryPower = binarySuffixes.indexOf(suffix);
  const isBinary = binaryPower > 0;
  const decimalPower = decimalSuffixes.indexOf(suffix);
  const isExponent = !isBinary && decimalPower < 0;
  const exponent = isExponent ? Number(suffix.slice(1)) : isBinary ? 0 : (decimalPower - 3) * 3;
  if (Math.abs(exponent) > exponentMax) return undefined;
  // digits × 10^(9 + exponent − fraction digits) × 1024^binaryPower, rounded away from zero
  const digits = BigInt(`${whole}${fraction}`) * (isBinary ? 1024n ** BigInt(binaryPower) : 1n);
  const shift = 9 + exponent - fraction.length;
  const magnitude = shift >= 0 ? digits * 10n ** BigInt(shift) : ceilDivide(digits, 10n ** BigInt(-shift));
  return {
    nano: sign === "-" ? -magnitude : magnitude,
    format: isBinary ? "binary" : isExponent ? "exponent" : "decimal",
  };
});

function ceilDivide(dividend: bigint, divisor: bigint): bigint {
  return (dividend + divisor - 1n) / divisor;
}

/** Formats a quantity in canonical form: a whole number with the largest possible suffix. */
export function formatQuantity({ nano, format }: Quantity): string {
  if (nano === 0n) return "0";
  // Binary suffixes cannot write fractions: Kubernetes falls back to decimal ones.
  if (format === "binary" && nano % nanoPerUnit === 0n) return formatBinary(nano / nanoPerUnit);
  return formatDecimal(nano, format === "exponent");
}

function formatBinary(value: bigint): string {
  if (value > -1024n && value < 1024n) return `${value}`;
  let power = 0;
  let rest = value;
  for (; rest % 1024n === 0n && power < binarySuffixes.length - 1; power += 1) rest /= 1024n;
  return `${rest}${binarySuffixes[power]}`;
}

function formatDecimal(nano: bigint, asExponent: boolean): string {
  let power = 0;
  let rest = nano;
  for (; rest % 1000n === 0n && power < decimalSuffixes.length - 1; power += 1) rest /= 1000n;
  const exponent = (power - 3) * 3;
  if (!asExponent) return `${rest}${decimalSuffixes[power]}`;
  return exponent === 0 ? `${rest}` : `${rest}e${exponent}`;
}

/** Compares two quantities for sorting. Invalid text counts as 0. */
export function compareQuantities(a: string, b: string): number {
  const difference = parseNanoUnits(a) - parseNanoUnits(b);
  return difference < 0n ? -1 : difference > 0n ? 1 : 0;
}

/** Adds two quantities exactly. The sum has the format of `a`, or of `b` if `a` is zero. */
export function addQuantities(a: Quantity, b: Quantity): Quantity {
  return { nano: a.nano + b.nano, format: a.nano === 0n ? b.format : a.format };
}

/** Returns a quantity in whole units, such as bytes, rounded up. Invalid text counts as 0. */
export function quantityValue(text: string): number {
  return nanoToWholeUnits(parseNanoUnits(text));
}

/** Returns a quantity in thousandths, such as millicores, rounded up. Invalid text counts as 0. */
export function quantityMilliValue(text: string): number {
  return nanoToMilli(parseNanoUnits(text));
}

/** Converts billionths to whole units, rounded up. */
export function nanoToWholeUnits(nano: bigint): number {
  return Number(roundUp(nano, nanoPerUnit));
}

/** Converts billionths to thousandths, rounded up. */
export function nanoToMilli(nano: bigint): number {
  return Number(roundUp(nano, 1_000_000n));
}

function roundUp(nano: bigint, unit: bigint): bigint {
  return nano > 0n ? ceilDivide(nano, unit) : nano / unit;
}

function parseNanoUnits(text: string): bigint {
  return parseQuantity(text)?.nano ?? 0n;
}

/** Accepts a quantity as text or as a JSON number, and converts it to canonical text. */
export const quantitySchema = annotate(
  z.union([z.string(), z.number()]).transform((input, context): string => {
    const parsed = parseQuantity(String(input));
    if (parsed !== undefined) return formatQuantity(parsed);
    context.issues.push({
      code: "custom",
      message: 'must be a quantity like "100m", "1.5" or "64Mi"',
      input,
      params: { malformed: true },
    });
    return z.NEVER;
  }),
  {
    definition: "io.k8s.apimachinery.pkg.api.resource.Quantity",
    description: 'An amount of a resource: a decimal number with an optional suffix ("100m", "1.5", "64Mi").',
    openapi: { type: "string" },
  },
);
