/** Plans the change of one key of a ConfigMap or Secret, for all boards or for some. Pure. */
import { base64OfText } from "#api/meta/base64.ts";
import type { ObjectChange } from "#api/requests/object-change.ts";
import { applyMergePatch } from "#api-machinery/patch/merge-patch.ts";
import type { Family } from "../values/family.ts";
import { dataEntries } from "../values/resolve.ts";
import type { ValuesRef } from "../values/stamped-copies.ts";
import { isSameSelector, planValueChange } from "../values/value-change.ts";
import { type Values, variantSelectorText } from "../values/variant.ts";

/** The selector that stands for the ConfigMap or Secret itself. */
export const allBoards = "";

export interface NamedFamily extends Family, ValuesRef {
  readonly namespace: string;
}

export interface ValueEdit {
  readonly key: string;
  readonly selector: string;
  /** Undefined removes the value. */
  readonly text: string | undefined;
}

/** Creates the ConfigMap or Secret if it is missing. Throws `UsageError` for a wrong selector. */
export function planValue(family: NamedFamily, { key, selector, text }: ValueEdit): readonly ObjectChange[] {
  if (selector === allBoards) return planBaseValue(family, key, text);
  const isMissing = family.base === undefined && text !== undefined;
  return [...(isMissing ? [planCreation(family, {})] : []), ...planVariantValue(family, { key, selector, text })];
}

/** Like `planValue`, for a key that no pod reads yet. Values that it still has from an earlier use are removed. */
export function planFirstValue(family: NamedFamily, edit: ValueEdit): readonly ObjectChange[] {
  const { key, selector } = edit;
  const leftovers = family.variants
    .filter((variant) => dataEntries(variant).has(key) && !isSameSelector(variantSelectorText(variant), selector))
    .flatMap((variant) => {
      const removal = { key, selector: variantSelectorText(variant), text: undefined };
      return planVariantValue({ ...family, variants: [variant] }, removal);
    });
  if (selector === allBoards) return [...planBaseValue(family, key, edit.text), ...leftovers];
  const base = family.base === undefined ? [planCreation(family, {})] : planBaseValue(family, key, undefined);
  return [...base, ...leftovers, ...planVariantValue(family, edit)];
}

function planBaseValue(family: NamedFamily, key: string, text: string | undefined): readonly ObjectChange[] {
  const { base, kind, name } = family;
  const entry = base && dataEntries(base).get(key);
  if (text === undefined && entry === undefined) return [];
  const data = { [key]: text === undefined ? null : kind === "Secret" ? base64OfText(text) : text };
  if (base === undefined) return [planCreation(family, data)];
  return [planPatch(family, name, { data, ...(entry?.field === "binaryData" && { binaryData: { [key]: null } }) })];
}

/** Turns the requests of `bramble values` into planned changes. */
function planVariantValue(family: NamedFamily, { key, selector, text }: ValueEdit): readonly ObjectChange[] {
  const { kind, name, namespace, variants } = family;
  const base: Values = family.base ?? { kind, metadata: { name, namespace } };
  const changes = new Map([[key, text === undefined ? undefined : new TextEncoder().encode(text)]]);
  // The same form creates a missing base first, but the dry run of its variant does not see that.
  const isExpectedWarning = (warning: string) => family.base === undefined && warning.includes(`no ${kind} ${name},`);
  return planValueChange(base, variants, selector, changes).map(({ variant, outcome, request }): ObjectChange => {
    if (outcome === "created") return { type: "create", object: Object(request.body), isExpectedWarning };
    if (outcome === "changed") return planPatch(family, variant, request.body);
    return { type: "delete", target: { apiVersion: "v1", kind, namespace, name: variant } };
  });
}

function planCreation({ kind, name, namespace }: NamedFamily, data: object): ObjectChange {
  return { type: "create", object: { apiVersion: "v1", kind, metadata: { name, namespace }, data } };
}

function planPatch({ kind, namespace }: NamedFamily, name: string, patch: unknown): ObjectChange {
  const target = { apiVersion: "v1", kind, namespace, name };
  return { type: "update", target, change: (current) => applyMergePatch(current, patch) };
}
