/** Checks that many fields share. An absent value passes each of them. */
import { type Cause, duplicate, invalid, notSupported } from "./cause.ts";
import type { TextRule } from "./names.ts";

export function validateText(text: string | undefined, rule: TextRule, path: string): Cause[] {
  const wrong = text === undefined ? undefined : rule(text);
  return wrong === undefined ? [] : [invalid(path, text, wrong)];
}

export function validateChoice(value: string | undefined, choices: readonly string[], path: string): Cause[] {
  return value === undefined || choices.includes(value) ? [] : [notSupported(path, value, choices)];
}

/** Reports each duplicate value. */
export function validateUnique(values: readonly string[], pathOf: (index: number) => string): Cause[] {
  const causes: Cause[] = [];
  if (values.length < 2) return causes;
  const known = new Set<string>();
  values.forEach((value, index) => {
    if (known.size === known.add(value).size) causes.push(duplicate(pathOf(index), value));
  });
  return causes;
}

/** Validates each item of a list. `path` is the field path of the list. */
export function validateEach<Item>(
  items: readonly Item[] | undefined,
  path: string,
  validate: (item: Item, path: string) => readonly Cause[],
): Cause[] {
  // Every write calls this many times, and V8's `flatMap` is ten times slower than a loop.
  const causes: Cause[] = [];
  items?.forEach((item, index) => {
    for (const cause of validate(item, `${path}[${index}]`)) causes.push(cause);
  });
  return causes;
}

export function validateAtMost(value: number | undefined, max: number, maxName: string, path: string): Cause[] {
  return value === undefined || value <= max ? [] : [invalid(path, value, `must be less than or equal to ${maxName}`)];
}
