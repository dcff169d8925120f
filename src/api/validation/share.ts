/** Validates counts, and shares given as a number or a percentage. */
import { type IntOrString, resolvePercent } from "../meta/int-or-string.ts";
import { type Cause, invalid } from "./cause.ts";

const notPercent = "a valid percent string must be a numeric string followed by an ending '%' (e.g. '1%' or '93%')";

export function validateNonnegative(value: number | undefined, path: string): Cause[] {
  return value === undefined || value >= 0 ? [] : [invalid(path, value, "must be greater than or equal to 0")];
}

/** Validates a non-negative count, or a percentage of at most 100%. */
export function validateCountOrPercent(value: IntOrString, path: string): Cause[] {
  const causes = validateSurge(value, path);
  if (causes.length > 0 || typeof value === "number" || (resolvePercent(value, 100, "up") ?? 0) <= 100) return causes;
  return [invalid(path, value, "must not be greater than 100%")];
}

/** Validates a non-negative count or percentage, which may exceed 100%. */
export function validateSurge(value: IntOrString, path: string): Cause[] {
  const share = resolvePercent(value, 100, "up");
  if (share === undefined) return [invalid(path, value, notPercent)];
  return validateNonnegative(share, path).map(() => invalid(path, value, "must be greater than or equal to 0"));
}

export function isZeroAmount(value: IntOrString): boolean {
  return resolvePercent(value, 100, "up") === 0;
}
