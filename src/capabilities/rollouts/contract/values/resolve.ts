/** Computes one board's view of a ConfigMap or Secret, by overriding its keys with the variants for that board. */

import { base64ByteLength } from "#api/meta/base64.ts";
import { contentBytesMax } from "#api/validation/keyed-data.ts";
import { memoize } from "#lib/memoize.ts";
import { type Board, reaches, selectsBoard, type Values, variantBaseName, variantSelection } from "./variant.ts";

export interface Entry {
  /** The value in its stored encoding. */
  readonly value: string;
  readonly field: "data" | "binaryData";
  readonly isBase64: boolean;
  readonly from: Values;
}

/** A conflict: two equally specific variants give a key different values. */
export interface Tie {
  readonly key: string;
  readonly applied: Values;
  readonly ignored: Values;
}

export interface Resolved {
  readonly base: Values;
  /** The variants that apply, from the lowest to the highest priority. */
  readonly variants: readonly Values[];
  readonly entries: ReadonlyMap<string, Entry>;
  /** The conflicts that no more specific variant overrides. */
  readonly ties: readonly Tie[];
  /** Variants that are left out, because the merged data would exceed the size limit of an object. */
  readonly oversized: readonly Values[];
}

export const dataEntries = memoize((from: Values): ReadonlyMap<string, Entry> => {
  const entries = new Map<string, Entry>();
  for (const field of ["data", "binaryData"] as const) {
    const isBase64 = field === "binaryData" || from.kind === "Secret";
    for (const [key, value] of Object.entries(from[field] ?? {})) entries.set(key, { value, field, isBase64, from });
  }
  return entries;
});

/**
 * Merges `base` with the variants that select the board. In a conflict, or if the result is too large, the most
 * recently changed variant loses, on every voter alike. If `base` is itself a variant, nothing is merged.
 */
export function resolveValues(base: Values, candidates: readonly Values[], board: Board): Resolved {
  const matching =
    variantBaseName(base) === undefined ? candidates.filter((variant) => selectsBoard(variant, board)) : [];
  const newestFirst = matching.toSorted((one, other) => resourceVersionNumber(other) - resourceVersionNumber(one));
  for (let count = 0; ; count += 1) {
    const variants = newestFirst.slice(count).sort((one, other) => variantPriority(one) - variantPriority(other));
    const entries = new Map([base, ...variants].flatMap((layer) => [...dataEntries(layer)]));
    if (variants.length === 0 || totalValueSize(entries) <= contentBytesMax)
      return {
        base,
        variants,
        entries,
        ties: findConflicts(variants, entries),
        oversized: newestFirst.slice(0, count),
      };
  }
}

/** The fields `data` and `binaryData` as the board gets them. */
export function resolvedDataFields({ entries }: Resolved): Pick<Values, "data" | "binaryData"> {
  const pairs = (field: Entry["field"]) =>
    Array.from(entries).flatMap(([key, entry]) => (entry.field === field ? [[key, entry.value] as const] : []));
  const binary = pairs("binaryData");
  return {
    data: Object.fromEntries(pairs("data")),
    binaryData: binary.length === 0 ? undefined : Object.fromEntries(binary),
  };
}

function findConflicts(variants: readonly Values[], entries: ReadonlyMap<string, Entry>): readonly Tie[] {
  return variants.flatMap((ignored) =>
    Array.from(dataEntries(ignored)).flatMap(([key, { value, field }]) => {
      const winner = entries.get(key);
      if (winner === undefined || variantPriority(winner.from) !== variantPriority(ignored)) return [];
      return winner.value === value && winner.field === field ? [] : [{ key, applied: winner.from, ignored }];
    }),
  );
}

export function variantPriority(variant: Values): number {
  return reaches.indexOf(variantSelection(variant)?.reach ?? "group");
}

/** Returns the resourceVersion as a number. An object that is not stored yet counts as the newest. */
function resourceVersionNumber({ metadata }: Values): number {
  return Number(metadata.resourceVersion ?? Number.MAX_SAFE_INTEGER);
}

function totalValueSize(entries: ReadonlyMap<string, Entry>): number {
  let size = 0;
  for (const { value, isBase64 } of entries.values()) size += isBase64 ? base64ByteLength(value) : value.length;
  return size;
}
