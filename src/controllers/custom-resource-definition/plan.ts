/**
 * Decides the next step for a CustomResourceDefinition: accept its names, and delete its objects before the definition
 * itself.
 */
import type { CustomResourceDefinition } from "#api/kinds/apiextensions/custom-resource-definition.ts";
import { findCondition, isConditionTrue, withCondition } from "#api/meta/condition.ts";
import { sameJson } from "#lib/same-json.ts";

/** The finalizer that keeps a definition while objects of its kind exist. */
const cleanupFinalizer = "customresourcecleanup.apiextensions.k8s.io";

export type DefinitionStep =
  | { readonly step: "none" }
  /** Adds the finalizer. This happens before the kind is served, so that no object outlives its definition. */
  | { readonly step: "guard"; readonly finalizers: readonly string[] }
  | { readonly step: "report"; readonly status: Status }
  /** Deletes the objects of the kind. Once there are none, the definition's finalizers become `finalizers`. */
  | { readonly step: "empty"; readonly finalizers: readonly string[] };

type Status = CustomResourceDefinition["status"];
type Condition = NonNullable<Status["conditions"]>[number];

/** Plans the next step for a definition. `others` are all existing definitions; `now` is a timestamp. */
export function planDefinition(
  definition: CustomResourceDefinition,
  others: Iterable<CustomResourceDefinition>,
  now: string,
): DefinitionStep {
  const { deletionTimestamp, finalizers = [] } = definition.metadata;
  const isGuarded = finalizers.includes(cleanupFinalizer);
  if (deletionTimestamp !== undefined) {
    if (!isGuarded) return { step: "none" };
    const { status } = definition;
    if (!isConditionTrue(status.conditions, "Terminating"))
      return { step: "report", status: withTerminatingCondition(status, now, "InstanceDeletionInProgress", deleting) };
    return { step: "empty", finalizers: finalizers.filter((name) => name !== cleanupFinalizer) };
  }
  if (!isGuarded) return { step: "guard", finalizers: [...finalizers, cleanupFinalizer] };
  const status = computeDefinitionStatus(definition, findNameConflict(definition, others), now);
  return sameJson(status, definition.status) ? { step: "none" } : { step: "report", status };
}

const deleting = "CustomResource deletion is in progress";

/** Adds the `Terminating` condition, which explains why a deleted definition still exists. */
export function withTerminatingCondition(status: Status, now: string, reason: string, message: string): Status {
  const condition: Condition = { type: "Terminating", status: "True", reason, message };
  return { ...status, conditions: withCondition(status.conditions, condition, now) };
}

/** Computes the status. A definition with conflicting names is not served, unless it was served before. */
function computeDefinitionStatus(
  { spec, status }: CustomResourceDefinition,
  conflict: Conflict | undefined,
  now: string,
): Status {
  const { plural, singular, shortNames, kind, listKind, categories } = spec.names;
  const names: Condition =
    conflict === undefined
      ? { type: "NamesAccepted", status: "True", reason: "NoConflicts", message: "no conflicts found" }
      : { type: "NamesAccepted", status: "False", ...conflict };
  const established: Condition =
    conflict === undefined
      ? {
          type: "Established",
          status: "True",
          reason: "InitialNamesAccepted",
          message: "the initial names have been accepted",
        }
      : { type: "Established", status: "False", reason: "NotAccepted", message: "not all names are accepted" };
  const kept = isConditionTrue(status.conditions, established.type)
    ? findCondition(status.conditions, established.type)
    : undefined;
  const conditions = withCondition(withCondition(status.conditions, names, now), kept ?? established, now);
  const stored = spec.versions.find(({ storage }) => storage)?.name;
  const storedVersions = new Set([...status.storedVersions, ...(stored === undefined ? [] : [stored])]);
  return {
    ...status,
    conditions,
    storedVersions: [...storedVersions],
    ...(conflict === undefined && {
      acceptedNames: { plural, singular, shortNames, kind, listKind, categories },
    }),
  };
}

interface Conflict {
  readonly reason: string;
  readonly message: string;
}

function findNameConflict(
  { metadata, spec }: CustomResourceDefinition,
  others: Iterable<CustomResourceDefinition>,
): Conflict | undefined {
  const { plural, singular = "", shortNames = [], kind, listKind = "" } = spec.names;
  for (const other of others) {
    if (other.metadata.name === metadata.name || other.spec.group !== spec.group) continue;
    const taken = other.status.acceptedNames;
    const words = new Set([taken.plural, taken.singular, ...(taken.shortNames ?? [])].filter(Boolean));
    const kinds = new Set([taken.kind, taken.listKind].filter(Boolean));
    const word = [plural, singular, ...shortNames].find((name) => words.has(name));
    if (word !== undefined) return { reason: "NamesConflict", message: `"${word}" is already in use` };
    const name = [kind, listKind].find((each) => kinds.has(each));
    if (name !== undefined) return { reason: "KindConflict", message: `"${name}" is already in use` };
  }
  return undefined;
}
