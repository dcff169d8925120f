/** Validates pods and their updates. */
import { sameJson } from "#lib/same-json.ts";
import { withClaimsForFolders } from "#migrations/contract/former-folders.ts";
import type { ApiObject } from "../meta/object-meta.ts";
import { type Cause, forbidden, immutable } from "../validation/cause.ts";
import type { Container } from "./container.ts";
import { validateDeletionCost } from "./pod-deletion-cost.ts";
import type { PodSpec } from "./pod-spec.ts";
import { narrowsGatedPlacement, validateGatesUpdate, withoutNodeSelection } from "./scheduling-gates.ts";
import { validatePodSpec } from "./validate-pod-spec.ts";

interface Pod extends ApiObject {
  readonly spec: PodSpec;
}

/** Validates a pod's spec, unless it is that of `current`, as in every update of the status. */
export function validatePod({ spec }: Pod, current?: Pod): Cause[] {
  return spec === current?.spec ? [] : validatePodSpec(spec, "spec");
}

/** The error for an update that changes an immutable field of the pod spec. */
export const immutableSpec = immutable(
  forbidden(
    "spec",
    "pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)",
  ),
);

/** Validates a pod update. The spec is immutable, except for the few fields that a running pod can adopt. */
export function validatePodUpdate(next: Pod, current: Pod): Cause[] {
  const causes = next.spec === current.spec ? [] : validateSpecUpdate(next, current);
  if (!sameJson(next.metadata.annotations, current.metadata.annotations)) causes.push(...validateDeletionCost(next));
  return causes;
}

function validateSpecUpdate(next: Pod, current: Pod): Cause[] {
  const causes: Cause[] = [];
  const comparable = narrowsGatedPlacement(next.spec, current.spec)
    ? ({ spec }: Pod) => withoutNodeSelection(withoutMutableFields(spec))
    : ({ spec }: Pod) => withoutMutableFields(spec);
  causes.push(...validateGatesUpdate(next.spec, current.spec));
  if (!sameJson(comparable(next), comparable(current)) && !takesOverFolders(next, current)) causes.push(immutableSpec);
  const kept = current.spec.tolerations ?? [];
  const missing = kept.filter(
    (old) => !(next.spec.tolerations ?? []).some((toleration) => isSameToleration(toleration, old)),
  );
  if (missing.length > 0)
    causes.push(forbidden("spec.tolerations", "existing toleration can not be modified except its tolerationSeconds"));
  const deadline = current.spec.activeDeadlineSeconds;
  const nextDeadline = next.spec.activeDeadlineSeconds;
  if (deadline !== undefined && (nextDeadline === undefined || nextDeadline > deadline))
    causes.push(forbidden("spec.activeDeadlineSeconds", "may only be shortened"));
  return causes;
}

/** Whether the pod only gets its board's claims in place of the folders that have become these claims. */
function takesOverFolders(next: Pod, { metadata, spec }: Pod): boolean {
  const volumes = withClaimsForFolders(spec.volumes ?? [], metadata.namespace ?? "", spec.nodeName ?? "");
  return spec.nodeName !== undefined && sameJson(next.spec, { ...spec, volumes });
}

function isSameToleration(toleration: object, old: object): boolean {
  return sameJson({ ...toleration, tolerationSeconds: undefined }, { ...old, tolerationSeconds: undefined });
}

function withoutMutableFields(spec: PodSpec): PodSpec {
  const { activeDeadlineSeconds: _, tolerations: __, ephemeralContainers: ___, schedulingGates: ____, ...rest } = spec;
  return {
    ...rest,
    containers: withoutImagesAndResources(spec.containers),
    initContainers: withoutImagesAndResources(spec.initContainers ?? []),
  };
}

/** Omits images, which may change, and resources, whose changes are checked for the `resize` subresource. */
function withoutImagesAndResources(containers: readonly Container[]): Container[] {
  return containers.map((container) => ({ ...container, image: undefined, resources: {} }));
}
