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

/** Names each value that has come before. */
export function validateUnique(values: readonly string[], pathOf: (index: number) => string): Cause[] {
  const known = new Set<string>();
  return values.flatMap((value, index) =>
    known.size === known.add(value).size ? [duplicate(pathOf(index), value)] : [],
  );
}

/** `path` is that of the list. */
export function validateEach<Item>(
  items: readonly Item[] | undefined,
  path: string,
  validate: (item: Item, path: string) => readonly Cause[],
): Cause[] {
  return items?.flatMap((item, index) => validate(item, `${path}[${index}]`)) ?? [];
}

export function validateAtMost(value: number | undefined, max: number, maxName: string, path: string): Cause[] {
  return value === undefined || value <= max ? [] : [invalid(path, value, `must be less than or equal to ${maxName}`)];
}
