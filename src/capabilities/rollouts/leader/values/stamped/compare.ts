/** Compares the values that a template reads: only the keys that it names, and without the boards' own values. */

import { hash } from "node:crypto";
import { changedByAnnotation } from "#api/rules/deployment/names.ts";
import { nameVariable } from "#api/rules/secret-scripts.ts";
import { sameJson } from "#lib/same-json.ts";
import type { Family } from "../../../contract/values/family.ts";
import { dataEntries, resolveValues } from "../../../contract/values/resolve.ts";
import { formatValuesRef } from "../../../contract/values/stamped-copies.ts";
import { isEntryUsed, type Use } from "../../../contract/values/value-uses.ts";
import { type Board, namesBoards, type Values, variantSelectorText } from "../../../contract/values/variant.ts";
import { formatNameList } from "../../../contract/values/variant-faults.ts";
import { digestEntry } from "../digest-entry.ts";

/** Finds the values for one use; undefined if they are unknown. */
export type FindFamily = (use: Use) => Family | undefined;

export function listGroupVariants({ base, variants }: Family): readonly Values[] {
  return base === undefined ? [] : variants.filter((variant) => !namesBoards(variant));
}

/** Returns a line for each value that is read: its key, the boards that get it, and its digest. */
function listValueLines(use: Use, layers: readonly (Values | undefined)[]): readonly string[] {
  return layers.flatMap((layer) =>
    Array.from(layer === undefined ? [] : dataEntries(layer))
      .filter(([key, entry]) => isEntryUsed(use, key, entry))
      .map(([key, entry]) => `${key} ${layer && variantSelectorText(layer)} ${digestEntry(entry)}`),
  );
}

function digestLines(use: Use, { base }: Family, lines: readonly string[]): string {
  // The salt stops a user who may not read Secrets from guessing passwords with the digest.
  const salt = use.kind === "Secret" ? base?.metadata.uid : base !== undefined;
  return hash("sha256", JSON.stringify([salt, lines.toSorted()])).slice(0, 20);
}

/** An added object without values is as good as none. */
export function digestBase(use: Use, family: Family): string {
  const lines = listValueLines(use, [family.base]);
  return use.isAdded && lines.length === 0 ? "" : digestLines(use, family, lines);
}

/** Empty if no group has a value. */
export function digestGroups(uses: readonly Use[], find: FindFamily): string {
  const digests = uses.flatMap((use) => {
    const family = find(use);
    const lines = family === undefined ? [] : listValueLines(use, listGroupVariants(family));
    return family === undefined || lines.length === 0
      ? []
      : `${formatValuesRef(use)} ${digestLines(use, family, lines)}`;
  });
  return digests.length === 0 ? "" : hash("sha256", digests.join()).slice(0, 20);
}

export function hasSameBases(uses: readonly Use[], one: FindFamily, other: FindFamily): boolean {
  return uses.every((use) => {
    const [first, second] = [one(use), other(use)].map((family) => family && digestBase(use, family));
    return first !== undefined && first === second;
  });
}

export function hasSameValues(uses: readonly Use[], one: FindFamily, other: FindFamily): boolean {
  return hasSameBases(uses, one, other) && digestGroups(uses, one) === digestGroups(uses, other);
}

/** Whether a board would get the same values from both, with its `own` variants over them. */
export function isSameOnBoard(
  use: Use,
  families: readonly (Family | undefined)[],
  board: Board,
  own: readonly Values[],
): boolean {
  const [first, second] = families.map((family) => {
    if (family === undefined) return undefined;
    const base = family.base ?? (use.isAdded && { kind: use.kind, metadata: { name: use.name } });
    const entries = base ? resolveValues(base, [...listGroupVariants(family), ...own], board).entries : [];
    return Object.fromEntries(
      Array.from(entries).flatMap(([key, entry]) => (isEntryUsed(use, key, entry) ? [[key, entry.value]] : [])),
    );
  });
  return first !== undefined && sameJson(first, second);
}

/** Names who has written the objects of `after` whose values differ. A deleted variant has left no name. */
export function nameValuesAuthors(uses: readonly Use[], before: FindFamily, after: FindFamily): string {
  const authors = uses.flatMap((use) => {
    const [old = [], next = []] = [before(use), after(use)].map(
      (family) => family?.base && [family.base, ...listGroupVariants(family)],
    );
    const digest = (layer: Values) => listValueLines(use, [layer]).toSorted().join();
    const known = new Set(old.map(digest));
    return next.flatMap((layer) =>
      known.has(digest(layer)) ? [] : (layer.metadata.annotations?.[changedByAnnotation] ?? []),
    );
  });
  return [...new Set(authors)].join(", ") || "<unknown>";
}

/** Returns a text such as `configmap/sensor: MODE, ROOM; secret/db: password`. It is empty if nothing differs. */
export function describeChangedKeys(uses: readonly Use[], before: FindFamily, after: FindFamily): string {
  const changed = new Map<string, Set<string>>();
  for (const use of uses) {
    const old = before(use);
    const next = after(use);
    if (old === undefined || next === undefined || hasSameValues([use], before, after)) continue;
    const listLines = (family: Family) => new Set(listValueLines(use, [family.base, ...listGroupVariants(family)]));
    const keys = Array.from(listLines(old).symmetricDifference(listLines(next)), (line) =>
      nameVariable(line.slice(0, line.indexOf(" "))),
    );
    const name = formatValuesRef(use);
    changed.set(name, new Set([...(changed.get(name) ?? []), ...keys]));
  }
  const describe = ([name, keys]: [string, Set<string>]) =>
    keys.size === 0 ? name : `${name}: ${formatNameList([...keys])}`;
  return Array.from(changed, describe).join("; ");
}
