/** Finds the variables of a workload's containers, and where each gets its values. Pure. */

import type { EnvFromSource, EnvVar } from "#api/kinds/container.ts";
import { listAddedSources } from "#api/rules/added-variables.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { isAddedVariable } from "#api/rules/secret-scripts.ts";
import { listContainers, type TemplateContainer, unescapeDollars } from "#api/rules/template-containers.ts";
import { valuesOnBoard } from "../values/family.ts";
import { dataEntries } from "../values/resolve.ts";
import { formatValuesRef, type ValuesRef } from "../values/stamped-copies.ts";
import type { Board } from "../values/variant.ts";
import { allBoards, type NamedFamily } from "./plan-value.ts";
import { buildValueRow, forAllBoards, listFamilyValues, sortRows, type ValueRow } from "./value-rows.ts";

export interface Application {
  readonly object: PlainObject;
  /** The ConfigMaps and Secrets that its variables name, by `formatValuesRef`. Those that the user may not read are absent. */
  readonly families: ReadonlyMap<string, NamedFamily>;
}

/** A place that gives a variable its values. */
export interface Origin {
  /** The entry in `env`; undefined for a key of `envFrom`. */
  readonly variable: EnvVar | undefined;
  /** Set if the values are in a ConfigMap or Secret. */
  readonly stored: { readonly ref: ValuesRef; readonly key: string; readonly isOptional: boolean } | undefined;
  readonly rows: readonly ValueRow[];
}

/** Lists the ConfigMaps and Secrets that variables come from, each once. */
export function listVariableReferences(object: PlainObject): readonly ValuesRef[] {
  const named = listContainers(object["spec"]).flatMap(({ env = [], envFrom = [] }) => [
    ...envFrom.map(readWholeReference),
    ...env.flatMap((variable) => readKeyReference(variable)?.ref ?? []),
  ]);
  const refs = [...named, ...listAddedSources(object).map(({ kind, name }) => ({ kind, name }))];
  return [...new Map(refs.map((ref) => [formatValuesRef(ref), ref])).values()];
}

export function listVariableRows(application: Application): readonly ValueRow[] {
  return listContainers(application.object["spec"]).flatMap((container) => {
    const origins = [...findOrigins(application, container).values()].flatMap((list) => list.toReversed());
    return sortRows(origins.flatMap(({ rows }) => rows));
  });
}

/** Returns for each variable the row that decides on this board. */
export function listVariableRowsOnBoard(application: Application, board: Board): readonly ValueRow[] {
  const findRow = ({ stored, rows }: Origin) => {
    const family = stored && application.families.get(formatValuesRef(stored.ref));
    if (family === undefined) return rows[0];
    const value = valuesOnBoard(family, board).find(({ key }) => key === stored?.key);
    return value && rows.find(({ from, text }) => text !== undefined && from?.name === value.from.metadata.name);
  };
  return listContainers(application.object["spec"]).flatMap((container) => {
    const origins = [...findOrigins(application, container).values()];
    return sortRows(origins.flatMap((list) => list.map(findRow).find((row) => row !== undefined) ?? []));
  });
}

/**
 * Returns the origins of each variable, the deciding one first. As on the board, an added variable wins over `env`, that over
 * `envFrom`, and a later entry over an earlier one. A further origin counts only if the one before it leaves some boards without a value.
 */
export function findOrigins(application: Application, container: TemplateContainer): ReadonlyMap<string, Origin[]> {
  const origins = new Map<string, Origin[]>();
  const add = (name: string, origin: Origin) => {
    if (isAddedVariable(name)) return;
    const rows = origin.rows.map((row) => ({ ...row, name, container: container.name }));
    const isComplete = origin.stored?.isOptional !== true || rows.some(isValueForAllBoards);
    origins.set(name, [{ ...origin, rows }, ...(isComplete ? [] : (origins.get(name) ?? []))]);
  };
  const addKey = (name: string, ref: ValuesRef, key: string, rows: readonly ValueRow[] | undefined) =>
    rows && add(name, { variable: undefined, stored: { ref, key, isOptional: true }, rows });
  for (const source of container.envFrom ?? []) {
    const ref = readWholeReference(source);
    for (const [key, rows] of groupRowsByKey(application, ref)) addKey(`${source.prefix ?? ""}${key}`, ref, key, rows);
  }
  for (const variable of container.env ?? []) add(variable.name, describeVariable(application, variable));
  for (const { kind, name, key } of listAddedSources(application.object).filter(
    (each) => each.container === container.name,
  ))
    addKey(key, { kind, name }, key, groupRowsByKey(application, { kind, name }).get(key));
  return origins;
}

function isValueForAllBoards({ selector, text }: ValueRow): boolean {
  return selector === allBoards && text !== undefined;
}

function describeVariable(application: Application, variable: EnvVar): Origin {
  const { name, value = "", valueFrom } = variable;
  const general = { name, container: "", ...forAllBoards, text: undefined, isSecret: false };
  const stored = readKeyReference(variable);
  if (stored === undefined) {
    const field = valueFrom?.fieldRef?.fieldPath ?? valueFrom?.resourceFieldRef?.resource;
    const plain = unescapeDollars(value);
    const written = { text: plain ?? value, hasReferences: plain === undefined };
    const shown = field === undefined ? written : { note: `the pod's ${field}` };
    return { variable, stored, rows: [{ ...general, ...shown }] };
  }
  const { ref, key } = stored;
  const rows = groupRowsByKey(application, ref).get(key) ?? [];
  if (rows.some(({ selector }) => selector === allBoards)) return { variable, stored, rows };
  const isSecret = ref.kind === "Secret";
  const { namespace = "" } = application.object.metadata;
  const from = { resource: isSecret ? "secrets" : "configmaps", namespace, name: ref.name } as const;
  const note = application.families.has(formatValuesRef(ref)) ? "not set" : "hidden by your roles";
  return { variable, stored, rows: [{ ...general, note, isSecret, from }, ...rows] };
}

function groupRowsByKey({ families }: Application, ref: ValuesRef): ReadonlyMap<string, readonly ValueRow[]> {
  const family = families.get(formatValuesRef(ref));
  if (family === undefined) return new Map();
  // Variables never come from `binaryData`.
  const values = listFamilyValues(family).filter(({ key, from }) => dataEntries(from).get(key)?.field === "data");
  const rows = values.map((value) => buildValueRow(family, value));
  return Map.groupBy(rows, ({ name }) => name);
}

export function readWholeReference({ configMapRef, secretRef }: EnvFromSource): ValuesRef {
  return { kind: secretRef === undefined ? "ConfigMap" : "Secret", name: (secretRef ?? configMapRef)?.name ?? "" };
}

function readKeyReference({ valueFrom }: EnvVar): Origin["stored"] {
  const source = valueFrom?.secretKeyRef ?? valueFrom?.configMapKeyRef;
  if (source === undefined) return undefined;
  const kind = valueFrom?.secretKeyRef === undefined ? "ConfigMap" : "Secret";
  return { ref: { kind, name: source.name ?? "" }, key: source.key, isOptional: source.optional === true };
}
