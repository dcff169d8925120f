/** The workload annotations for staged rollouts: those that users set, and those that the fleet sets. */

import { toOneLine } from "#lib/one-line.ts";
import { projectOfSet } from "./projects/membership.ts";
import { restartAnnotation } from "./values/variant.ts";

interface Annotated {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> | undefined };
}

/** On a Project, Deployment, DaemonSet or StatefulSet: `gradual`, `none`, or the name of a RolloutPolicy with stages and hours. */
export const policyAnnotation = "bramble.io/rollout-policy";
/** On a Deployment, DaemonSet or StatefulSet: with `"true"`, a version that fails is undone. */
export const autoRollbackAnnotation = "bramble.io/auto-rollback";
/** Set by the fleet when it has put the last good template back: which version failed, and why. */
export const undoneAnnotation = "bramble.io/undone";
/** The field manager as which the fleet puts a good version back. */
export const rollbackManager = "bramble-rollback";
/** On a DaemonSet or StatefulSet: with `"true"`, no further pod is replaced. A Deployment has `spec.paused`. */
export const pausedAnnotation = "bramble.io/rollout-paused";
/** The value of `policyAnnotation` that switches the default of global Compose services off. */
export const noPolicyName = "none";

/** A global Compose service leaves these to its Project. */
export const steeringAnnotations: readonly string[] = [policyAnnotation, autoRollbackAnnotation, pausedAnnotation];

/** The user's approval of a stage. Its value is the `status.approval` of the workload's RolloutState. */
export const approvedAnnotation = "bramble.io/rollout-approved";

/** Set by the dashboard when somebody dismisses the notice of a rollout that has succeeded: that rollout's id. */
export const seenAnnotation = "bramble.io/rollout-seen";

/** Set by the fleet while a workload's pods run other values than its ConfigMaps and Secrets have: which, and why. */
export const valuesDifferAnnotation = "bramble.io/values-differ";

/** In the pod template of a Compose service: a hash of its files, credentials and built image. A change is a rollout. */
export const contentAnnotation = "bramble.io/content";

/** In the pod template of a Compose service: identifies the build of its image, so that the history can tell code from values. */
export const builtImageAnnotation = "bramble.io/built-image";

/** On a Compose service and its pods: what Kubernetes cannot express about their starts. It belongs to a Project's revision. */
export const lifecycleKey = "bramble.io/lifecycle";

/** Reads an annotation that is `"true"` or `"false"`, in any case. Undefined for other texts. */
export function readBooleanAnnotation({ metadata }: Annotated, key: string): boolean | undefined {
  const text = (metadata.annotations?.[key] ?? "").trim().toLowerCase();
  return text === "true" || (text === "false" || text === "" ? false : undefined);
}

export function rolloutPolicyName({ metadata }: Annotated): string | undefined {
  const name = metadata.annotations?.[policyAnnotation]?.trim() || undefined;
  return name === noPolicyName ? undefined : name;
}

/** Whether the fleet keeps a RolloutState for this workload. */
export function needsRolloutState(workload: Annotated): boolean {
  return mayWantSafeRollouts(workload) || readBooleanAnnotation(workload, pausedAnnotation) === true;
}

/** Like `wantsSafeRollouts`, but also true for a misspelt value, which must not delete what an undo would need. */
function mayWantSafeRollouts(workload: Annotated): boolean {
  return wantsSafeRollouts(workload) || readBooleanAnnotation(workload, autoRollbackAnnotation) === undefined;
}

/** Whether the workload has a RolloutPolicy, or goes back by itself. */
export function wantsSafeRollouts(workload: Annotated): boolean {
  return rolloutPolicyName(workload) !== undefined || readBooleanAnnotation(workload, autoRollbackAnnotation) === true;
}

/**
 * Whether each revision of the workload has stamped values. The files of a Compose service always restart its pods, and a Project always stamps them.
 * Undefined if that depends on a misspelt annotation.
 */
export function stampsValues(
  workload: Annotated & { readonly spec: { readonly template: Annotated } },
): boolean | undefined {
  if (projectOfSet(workload) !== undefined) return true;
  const isCompose = workload.spec.template.metadata.annotations?.[contentAnnotation] !== undefined;
  const restarts = isCompose || readBooleanAnnotation(workload, restartAnnotation);
  if (restarts === false || !mayWantSafeRollouts(workload)) return false;
  return restarts === true && wantsSafeRollouts(workload) ? true : undefined;
}

export function invalidBooleanWarnings(workload: Annotated): readonly string[] {
  return [autoRollbackAnnotation, pausedAnnotation]
    .filter((key) => readBooleanAnnotation(workload, key) === undefined)
    .map((key) => `metadata.annotations[${key}]: has no effect, because it is neither "true" nor "false"`);
}

/** Warns of a rollback, because `kubectl rollout status` would report the restored version as a success. */
export function rollbackWarnings({ metadata }: Annotated): readonly string[] {
  const text = metadata.annotations?.[undoneAnnotation];
  return text ? [toOneLine(text, 300)] : [];
}

export function valuesWarnings({ metadata }: Annotated): readonly string[] {
  const text = metadata.annotations?.[valuesDifferAnnotation];
  return text ? [toOneLine(text, 300)] : [];
}
