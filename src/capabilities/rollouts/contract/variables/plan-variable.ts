/** Decides where the change of an application's variable is stored, and plans it. Pure. */

import type { ObjectChange } from "#api/requests/object-change.ts";
import { planWorkloadChange } from "#api/requests/object-change.ts";
import { type AddedSource, addedVariables, listAddedSources } from "#api/rules/added-variables.ts";
import { findGroup } from "#api/rules/applications/application-ref.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import {
  escapeDollars,
  listContainers,
  requireContainer,
  setVariable,
  type TemplateContainer,
  unescapeDollars,
  type VariableSource,
} from "#api/rules/template-containers.ts";
import { applyMergePatch } from "#api-machinery/patch/merge-patch.ts";
import { UsageError } from "#lib/errors.ts";
import { sameJson } from "#lib/same-json.ts";
import type { ValuesRef } from "../values/stamped-copies.ts";
import { formatValuesRef } from "../values/stamped-copies.ts";
import { isSameSelector } from "../values/value-change.ts";
import {
  listNamedBoards,
  nameVariablesObject,
  outdatedBoardsAnnotation,
  restartAnnotation,
  type ValuesKind,
} from "../values/variant.ts";
import { hasStampedValues } from "./describe-effects.ts";
import { type Application, findOrigins, type Origin, readWholeReference } from "./list-variables.ts";
import { allBoards, type NamedFamily, planFirstValue, planValue } from "./plan-value.ts";

export interface VariableEdit {
  readonly container: string;
  readonly name: string;
  readonly selector: string;
  /** Undefined removes the value. */
  readonly text: string | undefined;
  /** Whether a new variable is stored in a Secret. */
  readonly isSecret: boolean;
}

export interface VariableDecision {
  /** The new entry in the container's `env`. Null removes the entry; without a source it stays as it is. */
  readonly source?: VariableSource | null;
  /** The key that gets the value. */
  readonly stored?: { readonly ref: ValuesRef; readonly key: string };
  /** Set if the workload's metadata must name that key, in place of its template. */
  readonly added?: AddedSource;
}

/** Throws `UsageError` for a change that cannot be made. */
export function decideVariable(application: Application, edit: VariableEdit): VariableDecision {
  const { object } = application;
  const container = requireContainer(object, edit.container);
  const origins = findOrigins(application, container).get(edit.name) ?? [];
  const origin =
    origins.find(({ rows }) => rows.some(({ selector }) => isSameSelector(selector, edit.selector))) ?? origins[0];
  if (edit.text === undefined) return decideRemoval(object, edit, origin);
  if (origin === undefined) return decideNewVariable(object, container, edit, edit.text);
  // An object that is created now would be a new revision for all boards.
  const exists = origin.stored && application.families.get(formatValuesRef(origin.stored.ref))?.base !== undefined;
  if (keepsTemplate(edit) && !exists)
    return addToOwnObject(object, edit, origin.stored?.ref.kind ?? chooseKind(object, edit));
  if (origin.stored !== undefined) return { stored: origin.stored };
  // The form shows a value with references as it is written, so its new text is not escaped.
  const hasReferences = unescapeDollars(origin.variable?.value ?? "") === undefined;
  return { source: { value: hasReferences ? edit.text : escapeDollars(edit.text) } };
}

function decideNewVariable(
  object: PlainObject,
  container: TemplateContainer,
  edit: VariableEdit,
  text: string,
): VariableDecision {
  const kind = chooseKind(object, edit);
  // Other objects in `envFrom` may be shared with other applications.
  const own = container.envFrom
    ?.filter(({ prefix }) => !prefix)
    .map(readWholeReference)
    .find((ref) => ref.kind === kind && ref.name === object.metadata.name);
  if (own !== undefined) return { stored: { ref: own, key: edit.name } };
  if (keepsTemplate(edit)) return addToOwnObject(object, edit, kind);
  if (kind !== "Secret") return { source: { value: escapeDollars(text) } };
  // The reference is optional, so that the value for all boards can be removed later.
  const name = nameOwnObject(object, edit);
  const valueFrom = { secretKeyRef: { name, key: edit.name, optional: true } };
  return { source: { valueFrom }, stored: { ref: { kind, name }, key: edit.name } };
}

/** A viewer reads no variable of a Compose service. */
function chooseKind({ metadata }: PlainObject, { isSecret }: VariableEdit): ValuesKind {
  return isSecret || findGroup(metadata)?.type === "compose" ? "Secret" : "ConfigMap";
}

/** A variable for some boards gets no new template, which would restart the pods of all. */
function keepsTemplate({ selector }: VariableEdit): boolean {
  return selector !== allBoards;
}

function addToOwnObject(object: PlainObject, edit: VariableEdit, kind: ValuesKind): VariableDecision {
  const added = { container: edit.container, kind, name: nameOwnObject(object, edit), key: edit.name };
  const stored = { ref: { kind, name: added.name }, key: edit.name };
  return listAddedSources(object).some((each) => sameJson(each, added)) ? { stored } : { stored, added };
}

function decideRemoval(object: PlainObject, edit: VariableEdit, origin: Origin | undefined): VariableDecision {
  if (origin === undefined) throw new UsageError(`The variable ${edit.name} does not exist any more.`);
  const { variable, stored, rows } = origin;
  if (stored === undefined) return edit.selector === allBoards ? { source: null } : {};
  if (variable === undefined || edit.selector !== allBoards) return { stored };
  if (rows.length === 1) return { source: null, ...(stored.ref.name === nameOwnObject(object, edit) && { stored }) };
  if (stored.isOptional) return { stored };
  throw new UsageError(`No pod starts without ${edit.name}. Remove its values for groups and boards first.`);
}

/** Whether other applications may read the ConfigMap or Secret, too. */
export function mayBeShared(object: PlainObject, edit: VariableEdit, { name }: ValuesRef): boolean {
  return name !== object.metadata.name && name !== nameOwnObject(object, edit);
}

function nameOwnObject({ metadata, spec }: PlainObject, { container }: VariableEdit): string {
  return nameVariablesObject(metadata.name ?? "", container, listContainers(spec).length);
}

/**
 * Whether the workload must begin to restart pods for changed values. With stamped values, it needs that only for boards
 * that join or leave a group. A CronJob's next pod gets the values anyway.
 */
export function needsRestartAnnotation(
  object: PlainObject,
  selector: string,
  { source, stored }: VariableDecision,
): boolean {
  const { kind, metadata } = object;
  if (hasStampedValues(object) && (selector === allBoards || listNamedBoards(selector) !== undefined)) return false;
  const isUndecided = metadata.annotations?.[restartAnnotation] === undefined;
  return isUndecided && kind !== "CronJob" && stored !== undefined && source !== null;
}

export interface VariablePlanInput {
  readonly object: PlainObject;
  readonly edit: VariableEdit;
  readonly decision: VariableDecision;
  /** The ConfigMap or Secret of `decision.stored`. */
  readonly family: NamedFamily | undefined;
}

/** The `values` come first, so that the new pods find them. */
export function planVariable(input: VariablePlanInput, values = planStoredValue(input)): readonly ObjectChange[] {
  const { object, edit, decision } = input;
  const { source, added } = decision;
  const removesNothing = edit.text === undefined && values.length === 0;
  const isAnnotated = !removesNothing && needsRestartAnnotation(object, edit.selector, decision);
  // The values may be stored already, by an attempt that failed before it changed the workload.
  if (source === undefined && added === undefined && !isAnnotated) return values;
  const change = (current: PlainObject) => {
    if (source !== undefined) setVariable(requireContainer(current, edit.container), edit.name, source);
    if (added === undefined && !isAnnotated) return current;
    const others = listAddedSources(current).filter((each) => !sameJson(each, added));
    // The pods have no record of their values yet, so the leader cannot tell which of them lack this one.
    const isUnrecorded = isAnnotated && source === undefined && !hasStampedValues(object);
    const annotations = {
      ...(added && addedVariables.entry([...others, added])),
      ...(isAnnotated && { [restartAnnotation]: "true" }),
      ...(isUnrecorded && { [outdatedBoardsAnnotation]: edit.selector }),
    };
    return applyMergePatch(current, { metadata: { annotations } });
  };
  return [...values, planWorkloadChange(object, change)];
}

function planStoredValue({ edit, decision: { source, stored, added }, family }: VariablePlanInput) {
  if (stored === undefined || family === undefined) return [];
  const value = { key: stored.key, selector: edit.selector, text: edit.text };
  return source || added ? planFirstValue(family, value) : planValue(family, value);
}
