import { compareNames } from "#lib/by-name.ts";
import { dataEntries, type Entry, resolveValues, variantPriority } from "./resolve.ts";
import { type Board, selectsBoard, type Values, variantSelection, variantSelectorText } from "./variant.ts";
import { findVariantFaults, type VariantFault } from "./variant-faults.ts";

export interface Family {
  /** The ConfigMap or Secret that the variants override; undefined if it does not exist. */
  readonly base: Values | undefined;
  readonly variants: readonly Values[];
}

export interface ShownValue {
  readonly key: string;
  /** The value as text; undefined if it is not UTF-8. */
  readonly text: string | undefined;
  readonly from: Values;
}

export function findFaultsOfVariant(
  variant: Values,
  { base, variants }: Family,
  boards: readonly Board[],
): readonly VariantFault[] {
  const selected = boards.filter((board) => selectsBoard(variant, board));
  return findVariantFaults(variant, base, selected, (found, board) => resolveValues(found, variants, board));
}

/** Lists the problems of the variants, without duplicates. With `board`, checks only variants that select it. */
export function listVariantProblems(family: Family, boards: readonly Board[], board?: Board): readonly string[] {
  const concerned = family.variants.filter((variant) => board === undefined || selectsBoard(variant, board));
  const faults = concerned.flatMap((variant) =>
    findFaultsOfVariant(variant, family, board === undefined ? boards : [board]),
  );
  return Array.from(new Set(faults.map(({ message }) => message)));
}

/** Returns the values that the board gets, sorted by key. */
export function valuesOnBoard({ base, variants }: Family, board: Board): readonly ShownValue[] {
  return base === undefined ? [] : toDisplayValues(resolveValues(base, variants, board).entries);
}

/** Returns the values stored in this one object, without applying variants, sorted by key. */
export function valuesStoredIn(object: Values): readonly ShownValue[] {
  return toDisplayValues(dataEntries(object));
}

export function sortLeastSpecificFirst(variants: readonly Values[]): readonly Values[] {
  return variants.toSorted(
    (one, other) =>
      variantPriority(one) - variantPriority(other) || compareNames(one.metadata.name, other.metadata.name),
  );
}

/** Returns a text such as `b1`, `b1, b2` or `room=kitchen`. */
export function describeSelectedBoards(variant: Values): string {
  const selection = variantSelection(variant);
  return (
    (selection?.requirements.length === 1 ? selection.names?.join(", ") : undefined) ?? variantSelectorText(variant)
  );
}

function toDisplayValues(entries: ReadonlyMap<string, Entry>): readonly ShownValue[] {
  const values = Array.from(entries, ([key, entry]) => ({ key, text: decodeEntry(entry), from: entry.from }));
  return values.sort((one, other) => (one.key < other.key ? -1 : 1));
}

function decodeEntry({ value, isBase64 }: Entry): string | undefined {
  return isBase64 ? decodeUtf8(Uint8Array.fromBase64(value)) : value;
}

/** Decodes UTF-8; undefined for invalid bytes. A byte order mark is kept. */
export function decodeUtf8(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}
