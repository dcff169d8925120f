/** The rows of a table of values: one for each name and each choice of boards. Pure. */
import { compareNames } from "#lib/by-name.ts";
import {
  describeSelectedBoards,
  type Family,
  type ShownValue,
  sortLeastSpecificFirst,
  valuesStoredIn,
} from "../values/family.ts";
import { variantBaseName, variantSelectorText } from "../values/variant.ts";
import { allBoards } from "./plan-value.ts";

export interface ValueRow {
  readonly name: string;
  /** The container that has the variable. Empty for a key on the page of a ConfigMap or Secret. */
  readonly container: string;
  readonly selector: string;
  /** The selector in words. */
  readonly boards: string;
  /** Undefined if there is no text to show. */
  readonly text: string | undefined;
  /** Whether the text refers to other variables, as `$(NAME)`. */
  readonly hasReferences?: boolean;
  /** Shown in place of a missing text. */
  readonly note?: string | undefined;
  readonly isSecret: boolean;
  /** The ConfigMap or Secret that has the value. */
  readonly from?:
    | { readonly resource: "configmaps" | "secrets"; readonly namespace: string; readonly name: string }
    | undefined;
}

export const forAllBoards = { selector: allBoards, boards: "all boards" } as const;

/** Lists the values of the object and of its variants, the most general ones first. */
export function listFamilyValues({ base, variants }: Family): readonly ShownValue[] {
  return base === undefined ? [] : [base, ...sortLeastSpecificFirst(variants)].flatMap(valuesStoredIn);
}

export function buildValueRow({ base }: Family, { key, text, from }: ShownValue): ValueRow {
  const { name, namespace = "" } = from.metadata;
  const isSecret = from.kind === "Secret";
  const isGeneral = from === base || variantBaseName(from) === undefined;
  return {
    name: key,
    container: "",
    ...(isGeneral ? forAllBoards : { selector: variantSelectorText(from), boards: describeSelectedBoards(from) }),
    text,
    note: text === undefined ? "binary data" : undefined,
    isSecret,
    from: { resource: isSecret ? "secrets" : "configmaps", namespace, name },
  };
}

/** Sorts by name. The rows of one name keep their order. */
export function sortRows(rows: readonly ValueRow[]): readonly ValueRow[] {
  return rows.toSorted((one, other) => compareNames(one.name, other.name));
}
