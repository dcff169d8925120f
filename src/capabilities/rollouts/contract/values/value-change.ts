/** The request that sets or removes keys for one board or group. `bramble values` and the dashboard share it. */

import { apiPath, pathOfObject, resourceOfKind } from "#api/api-path.ts";
import type { ApiRequest } from "#api/exchange.ts";
import { variantOfLabel } from "#api/rules/variant-label.ts";
import { UsageError } from "#lib/errors.ts";
import { hashName } from "#lib/hash-name.ts";
import { decodeUtf8 } from "./family.ts";
import { dataEntries } from "./resolve.ts";
import {
  hostnameLabel,
  nodesAnnotation,
  parseSelection,
  type Selection,
  type Values,
  variantBaseName,
  variantSelection,
} from "./variant.ts";

/** The new value for each key; undefined removes the key. */
export type ValueChanges = ReadonlyMap<string, Uint8Array | undefined>;

export interface VariantWrite {
  readonly variant: string;
  readonly outcome: "created" | "changed" | "deleted";
  readonly request: Pick<ApiRequest, "method" | "path" | "contentType" | "body">;
}

const labelLengthMax = 63;

export function boardSelector(board: string): string {
  return `${hostnameLabel}=${board}`;
}

/**
 * Plans the requests that apply `changes`. A key goes to the variant with this selector that has it, else to the first
 * with this selector, else to a new one. A variant left without keys is deleted. Throws `UsageError`.
 */
export function planValueChange(
  base: Values,
  variants: readonly Values[],
  selector: string,
  changes: ValueChanges,
): readonly VariantWrite[] {
  const selection = parseSelection(selector);
  if ("mistake" in selection) throw new UsageError(selection.mistake);
  const { name } = base.metadata;
  if (variantBaseName(base) !== undefined)
    throw new UsageError(`${name} is a variant: name ${variantBaseName(base)} instead`);
  if (name.length > labelLengthMax)
    throw new UsageError(`${name} cannot have variants: give it a name of at most ${labelLengthMax} characters`);
  const same = variants.filter(
    (variant) => normalizeSelector(variantSelection(variant)) === normalizeSelector(selection),
  );
  if (same.length === 0) return planVariantCreation(base, variants, selector, selection, changes);
  return same.flatMap((variant, place) => {
    const belongsInVariant = (key: string) =>
      dataEntries(variant).has(key) || (place === 0 && !same.some((other) => dataEntries(other).has(key)));
    return planVariantUpdate(variant, new Map(Array.from(changes).filter(([key]) => belongsInVariant(key))));
  });
}

function planVariantCreation(
  base: Values,
  variants: readonly Values[],
  selector: string,
  selection: Selection,
  changes: ValueChanges,
): VariantWrite[] {
  const stored = encodeChanges(base, changes).filter(({ value }) => value !== undefined);
  if (stored.length === 0) return [];
  const name = variantName(base, variants, selection);
  const fields = Map.groupBy(stored, ({ field }) => field ?? "data");
  const body = {
    apiVersion: "v1",
    kind: base.kind,
    metadata: {
      name,
      namespace: base.metadata.namespace,
      labels: { [variantOfLabel]: base.metadata.name },
      annotations: { [nodesAnnotation]: selector.trim() },
    },
    ...Object.fromEntries(
      Array.from(fields, ([field, pairs]) => [field, Object.fromEntries(pairs.map(({ key, value }) => [key, value]))]),
    ),
  };
  return [
    {
      variant: name,
      outcome: "created",
      request: {
        method: "POST",
        path: apiPath({ resource: resourceOfKind(base.kind), namespace: base.metadata.namespace }),
        body,
      },
    },
  ];
}

function planVariantUpdate(variant: Values, changes: ValueChanges): VariantWrite[] {
  const { name, resourceVersion } = variant.metadata;
  const entries = dataEntries(variant);
  const stored = encodeChanges(variant, changes).filter(
    ({ key, field, value }) => entries.get(key)?.value !== value || entries.get(key)?.field !== field,
  );
  if (stored.length === 0) return [];
  const path = pathOfObject(variant);
  if (stored.length === entries.size && stored.every(({ value }) => value === undefined)) {
    const body = { apiVersion: "v1", kind: "DeleteOptions", preconditions: { resourceVersion } };
    return [{ variant: name, outcome: "deleted", request: { method: "DELETE", path, body } }];
  }
  const patchForField = (wanted: string) =>
    Object.fromEntries(stored.map(({ key, field, value }) => [key, field === wanted ? value : null]));
  const hasBinary = variant.binaryData !== undefined || stored.some(({ field }) => field === "binaryData");
  const body = { data: patchForField("data"), ...(hasBinary && { binaryData: patchForField("binaryData") }) };
  const request = { method: "PATCH", path, contentType: "application/merge-patch+json", body } as const;
  return [{ variant: name, outcome: "changed", request }];
}

function encodeChanges({ kind }: Values, changes: ValueChanges) {
  return Array.from(changes, ([key, bytes]) => {
    if (bytes === undefined) return { key, field: undefined, value: undefined };
    const text = kind === "Secret" ? bytes.toBase64() : decodeUtf8(bytes);
    return { key, field: text === undefined ? "binaryData" : "data", value: text ?? bytes.toBase64() };
  });
}

/** Returns a name such as `sensor-b1` or `sensor-room-kitchen`. Adds a hash if the name is already taken. */
function variantName(base: Values, variants: readonly Values[], selection: Selection): string {
  const words = selection.requirements.flatMap(({ key, operator, values }) => [
    ...(key === hostnameLabel ? [] : [key.slice(key.indexOf("/") + 1)]),
    ...(operator === "NotIn" || operator === "DoesNotExist" ? ["not"] : []),
    ...values,
  ]);
  const suffix = words.join("-").toLowerCase().slice(0, labelLengthMax);
  const name = `${base.metadata.name}-${suffix.replace(/[^a-z0-9]+/g, "-")}`.replace(/-+$/, "");
  const isTaken = [base, ...variants].some(({ metadata }) => metadata.name === name);
  return isTaken ? `${name}-${hashName(normalizeSelector(selection))}` : name;
}

/** Whether two selectors differ at most in order and spelling. */
export function isSameSelector(one: string, other: string): boolean {
  const normalize = (text: string) => {
    const selection = parseSelection(text);
    return "mistake" in selection ? text : normalizeSelector(selection);
  };
  return normalize(one) === normalize(other);
}

/** Normalizes a selector, so that order and spelling do not matter. */
function normalizeSelector(selection: Selection | undefined): string {
  const parts = selection?.requirements.map(({ key, operator, values }) => `${key} ${operator} ${values.toSorted()}`);
  return parts?.sort().join(";") ?? "";
}
