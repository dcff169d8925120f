/** Plans the deletion of an object: its grace period, its finalizers, and its removal. */
import { isNamespace, isPod } from "#api/kinds/kind-guards.ts";
import type { Namespace } from "#api/kinds/namespace.ts";
import type { DeleteOptions } from "#api/meta/delete-options.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { formatTime } from "#api/meta/time.ts";

const podGraceSeconds = 30;
const finishedPhases: ReadonlySet<string | undefined> = new Set(["Succeeded", "Failed"]);

export type Deletion =
  | { readonly type: "vanishes" }
  /** The object stays, marked as deleted, until its board or its finalizers are done. */
  | { readonly type: "waits"; readonly object: ApiObject }
  /** The deletion has already begun, and this request does not shorten its grace period. */
  | { readonly type: "goesOn" };

export type DeletionChoices = Pick<DeleteOptions, "gracePeriodSeconds" | "propagationPolicy" | "orphanDependents">;

/** Decides whether an object is removed at once or only marked as deleted, like Kubernetes' `rest.BeforeDelete`. */
export function planDeletion(asStored: ApiObject, choices: DeletionChoices, nowMs: number): Deletion {
  const object = withDependentsFinalizer(asStored, choices);
  const { metadata } = object;
  const graceSeconds = gracePeriodSeconds(object, choices.gracePeriodSeconds);
  if (graceSeconds === 0 && !hasFinalizers(object)) return { type: "vanishes" };
  const isImpatient = graceSeconds < (metadata.deletionGracePeriodSeconds ?? 0);
  if (metadata.deletionTimestamp !== undefined && !isImpatient) return { type: "goesOn" };
  const marked = {
    ...object,
    metadata: {
      ...metadata,
      deletionTimestamp: formatTime(nowMs + graceSeconds * 1000),
      deletionGracePeriodSeconds: graceSeconds,
      ...(metadata.generation !== undefined && { generation: metadata.generation + 1 }),
    },
  };
  return { type: "waits", object: isNamespace(marked) ? withTerminatingPhase(marked) : marked };
}

/** Whether a deleted object has no grace period and no finalizers left. */
export function isReadyForRemoval(object: ApiObject): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds = 0 } = object.metadata;
  return deletionTimestamp !== undefined && deletionGracePeriodSeconds === 0 && !hasFinalizers(object);
}

/** Only a pod that may be running gets a grace period; its board later deletes it with a period of 0. */
function gracePeriodSeconds(object: ApiObject, requestedSeconds: number | undefined): number {
  if (!isPod(object)) return 0;
  const { spec, status } = object;
  if (spec.nodeName === undefined || finishedPhases.has(status.phase)) return 0;
  return requestedSeconds ?? spec.terminationGracePeriodSeconds ?? podGraceSeconds;
}

const orphanFinalizer = "orphan";
const foregroundFinalizer = "foregroundDeletion";

/** Makes the garbage collector release or delete the dependents before the object; by default it deletes them after. */
function withDependentsFinalizer(object: ApiObject, choices: DeletionChoices): ApiObject {
  const { metadata } = object;
  // A deletion in progress keeps its propagation policy. Events need no finalizer: they have no dependents, and are in
  // a separate store.
  if (metadata.deletionTimestamp !== undefined || object.kind === "Event") return object;
  const present = metadata.finalizers ?? [];
  const desired = dependentsFinalizer(object, choices);
  const others = present.filter((finalizer) => finalizer !== orphanFinalizer && finalizer !== foregroundFinalizer);
  const finalizers = desired === undefined ? others : [...others, desired];
  const isSame = finalizers.length === present.length && (desired === undefined || present.includes(desired));
  return isSame ? object : { ...object, metadata: { ...metadata, finalizers } };
}

/** Picks the `orphan` or `foregroundDeletion` finalizer: by the request, else the object, else its kind's default. */
function dependentsFinalizer(object: ApiObject, { propagationPolicy, orphanDependents }: DeletionChoices) {
  if (orphanDependents !== undefined) return orphanDependents ? orphanFinalizer : undefined;
  switch (propagationPolicy) {
    case "Orphan":
      return orphanFinalizer;
    case "Foreground":
      return foregroundFinalizer;
    case "Background":
      return undefined;
    case undefined: {
      const own = object.metadata.finalizers?.find(
        (finalizer) => finalizer === orphanFinalizer || finalizer === foregroundFinalizer,
      );
      return own ?? (orphansByDefault(object) ? orphanFinalizer : undefined);
    }
  }
}

/** Whether the kind orphans its pods by default, because it is older than the garbage collector. */
function orphansByDefault({ apiVersion, kind }: ApiObject): boolean {
  return (apiVersion === "batch/v1" && kind === "Job") || (apiVersion === "v1" && kind === "ReplicationController");
}

function hasFinalizers(object: ApiObject): boolean {
  const ofSpec = isNamespace(object) ? (object.spec.finalizers ?? []) : [];
  return (object.metadata.finalizers ?? []).length + ofSpec.length > 0;
}

function withTerminatingPhase(namespace: Namespace): Namespace {
  return { ...namespace, status: { ...namespace.status, phase: "Terminating" } };
}
