/** Parses option values of the commands for objects. Each function throws `UsageError` with the accepted form. */
import { UsageError } from "#lib/errors.ts";
import { durationParser } from "../option-values.ts";

export function parseWholeNumber(text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new UsageError(`${JSON.stringify(text)} is not a number of 0 or more`);
}

/** Collects the values of an option that may be repeated. */
export function collectValues(text: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, text];
}

/** Returns a parser for a duration such as `90s`, or `0` for no limit. */
export function optionalDuration(option: string): (text: string) => number {
  const duration = durationParser(option);
  return (text) => (text === "0" || text === "0s" ? 0 : duration(text));
}
