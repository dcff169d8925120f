/** A family: a ConfigMap or Secret with its variants. For code without a cache: commands, dashboard, admission. */
import { bytesOfBase64 } from "../../../../api/meta/base64.ts";
import { type Entry, entriesOf, rankOf, resolveValues } from "./resolve.ts";
import { appliesTo, type Board, selectionOf, selectorOf, type Values } from "./variant.ts";
import { type VariantFault, variantFaults } from "./variant-faults.ts";

export interface Family {
  /** Undefined if the base object does not exist. */
  readonly base: Values | undefined;
  readonly variants: readonly Values[];
}

export interface ShownValue {
  readonly key: string;
  /** Undefined if the value is not UTF-8. */
  readonly text: string | undefined;
  readonly from: Values;
}

export function faultsOf(
  variant: Values,
  { base, variants }: Family,
  boards: readonly Board[],
): readonly VariantFault[] {
  const selected = boards.filter((board) => appliesTo(variant, board));
  return variantFaults(variant, base, selected, (found, board) => resolveValues(found, variants, board));
}

/** Lists each fault once, although a tie involves two variants. With `board`, only for variants that select it. */
export function familyFaults(family: Family, boards: readonly Board[], board?: Board): readonly string[] {
  const concerned = family.variants.filter((variant) => board === undefined || appliesTo(variant, board));
  const faults = concerned.flatMap((variant) => faultsOf(variant, family, board === undefined ? boards : [board]));
  return Array.from(new Set(faults.map(({ message }) => message)));
}

/** The values that the board gets, by key. */
export function valuesOn({ base, variants }: Family, board: Board): readonly ShownValue[] {
  return base === undefined ? [] : shown(resolveValues(base, variants, board).entries);
}

/** The object's own keys. */
export function valuesIn(object: Values): readonly ShownValue[] {
  return shown(entriesOf(object));
}

export function widestFirst(variants: readonly Values[]): readonly Values[] {
  const names = new Intl.Collator("en", { numeric: true });
  return variants.toSorted(
    (one, other) => rankOf(one) - rankOf(other) || names.compare(one.metadata.name, other.metadata.name),
  );
}

/** `b1`, `b1, b2` or `room=kitchen` */
export function boardsText(variant: Values): string {
  const selection = selectionOf(variant);
  return (selection?.requirements.length === 1 ? selection.names?.join(", ") : undefined) ?? selectorOf(variant);
}

function shown(entries: ReadonlyMap<string, Entry>): readonly ShownValue[] {
  const values = Array.from(entries, ([key, entry]) => ({ key, text: textOf(entry), from: entry.from }));
  return values.sort((one, other) => (one.key < other.key ? -1 : 1));
}

function textOf({ value, isBase64 }: Entry): string | undefined {
  return isBase64 ? utf8Of(bytesOfBase64(value)) : value;
}

/** Decodes UTF-8; undefined for invalid bytes. A byte order mark is kept. */
export function utf8Of(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}
