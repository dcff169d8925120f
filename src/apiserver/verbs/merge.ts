/** Merges a submitted object into the current one. Each path may change only its own part of the object. */
import { ApiError } from "#api/api-error.ts";
import type { CertificateSigningRequest } from "#api/kinds/certificates/certificate-signing-request.ts";
import type { Container } from "#api/kinds/container.ts";
import { isNamespace, isPod, isSigningRequest } from "#api/kinds/kind-guards.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { immutableSpec } from "#api/kinds/validate-pod.ts";
import { validateResize } from "#api/kinds/validate-resize.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import { type Cause, forbidden } from "#api/validation/cause.ts";
import { sameJson } from "#lib/same-json.ts";

/** Returns the object to store for an update. Throws `ApiError` if the update changes an immutable field. */
export type Merge = (resource: AnyResource, submitted: ApiObject, current: ApiObject) => ApiObject;

export const mergeWhole: Merge = (resource, submitted, current) => {
  if (isPod(submitted) && isPod(current)) {
    refuseEphemeralChange(resource, submitted, current);
    refuseResize(resource, submitted, current);
  }
  return resource.prepareForUpdate(submitted, current);
};

/** A status update may also change annotations, and most labels. */
export const mergeStatus: Merge = (resource, submitted, current) => {
  const undecided =
    isSigningRequest(submitted) && isSigningRequest(current) ? keepApprovalConditions(submitted, current) : submitted;
  return mergeStatusAndMetadata(resource, undecided, current);
};

function mergeStatusAndMetadata(resource: AnyResource, submitted: ApiObject, current: ApiObject): ApiObject {
  const next = resource.prepareForStatusUpdate(submitted, current);
  const { labels, annotations } = submitted.metadata;
  // As in Kubernetes, a Deployment's status update changes annotations (its revision) but not labels.
  const isDeployment = resource.group === "apps" && resource.kind === "Deployment";
  return { ...next, metadata: { ...next.metadata, ...(!isDeployment && { labels }), annotations } };
}

/** Keeps the stored Approved and Denied conditions, which only the `approval` subresource may change. */
function keepApprovalConditions(
  submitted: CertificateSigningRequest,
  { status: { conditions: known = [] } }: CertificateSigningRequest,
): CertificateSigningRequest {
  const isDecision = ({ type }: { readonly type: string }) => type === "Approved" || type === "Denied";
  const told = (submitted.status.conditions ?? []).filter((condition) => !isDecision(condition));
  const conditions = [...known.filter(isDecision), ...told];
  return { ...submitted, status: { ...submitted.status, conditions } };
}

/** Merges a namespace's `finalize` request, which changes only the spec with its finalizers. */
export const mergeFinalizers: Merge = (_resource, submitted, current) =>
  isNamespace(submitted) && isNamespace(current) ? { ...current, spec: submitted.spec } : current;

/** Merges a pod's `ephemeralcontainers` request, which may add debug containers but not change existing ones. */
export const mergeEphemeralContainers: Merge = (resource, submitted, current) => {
  if (!isPod(submitted) || !isPod(current)) return current;
  const { ephemeralContainers } = submitted.spec;
  const causes = (current.spec.ephemeralContainers ?? []).flatMap((known) => {
    const next = ephemeralContainers?.find(({ name }) => name === known.name);
    if (sameJson(next, known)) return [];
    const what = next === undefined ? "removed" : "changed";
    return [forbidden("spec.ephemeralContainers", `existing ephemeral containers "${known.name}" may not be ${what}`)];
  });
  if (causes.length > 0) throw ApiError.invalid(resource, current.metadata.name, causes);
  const spec = { ...current.spec, ephemeralContainers };
  const { resourceVersion } = submitted.metadata;
  const next: Pod = { ...current, metadata: { ...current.metadata, resourceVersion }, spec };
  return resource.prepareForUpdate(next, current);
};

/** A pod's `resize` changes the requests and limits of its containers, and ignores everything else. */
export const mergeResize: Merge = (resource, submitted, current) => {
  if (!isPod(submitted) || !isPod(current)) return current;
  const resized = (before: readonly Container[], sent: readonly Container[] = []) =>
    before.map((container) => {
      const { resources = container.resources } = sent.find(({ name }) => name === container.name) ?? {};
      return { ...container, resources };
    });
  const { containers, initContainers } = current.spec;
  const spec = {
    ...current.spec,
    containers: resized(containers, submitted.spec.containers),
    ...(initContainers && { initContainers: resized(initContainers, submitted.spec.initContainers) }),
  };
  const { resourceVersion } = submitted.metadata;
  const next: Pod = { ...current, metadata: { ...current.metadata, resourceVersion }, spec };
  const causes = [
    ...validateResize(next, current),
    ...(sameJson(spec, current.spec) ? validateResizePolicyUnchanged(submitted, current) : []),
  ];
  if (causes.length > 0) throw ApiError.invalid(resource, current.metadata.name, causes);
  return resource.prepareForUpdate(next, current);
};

/** Refuses a request that changes only a `resizePolicy`. It would otherwise seem to succeed but have no effect. */
function validateResizePolicyUnchanged(submitted: Pod, current: Pod): Cause[] {
  const isChanged = submitted.spec.containers.some(({ name, resizePolicy }) => {
    const before = current.spec.containers.find((container) => container.name === name);
    return resizePolicy !== undefined && !sameJson(resizePolicy, before?.resizePolicy);
  });
  return isChanged ? [forbidden("spec", "only cpu and memory resources are mutable")] : [];
}

/** A CertificateSigningRequest's `approval` changes its conditions, but not its certificate. */
export const mergeApproval: Merge = (resource, submitted, current) => {
  if (!isSigningRequest(submitted) || !isSigningRequest(current)) return current;
  const { conditions } = submitted.status;
  const decided = { ...submitted, status: { ...current.status, conditions } };
  return mergeStatusAndMetadata(resource, decided, current);
};

function refuseResize(resource: AnyResource, submitted: Pod, current: Pod): void {
  const resources = ({ spec }: Pod) =>
    [...(spec.initContainers ?? []), ...spec.containers].map((container) => [container.name, container.resources]);
  if (sameJson(resources(submitted), resources(current))) return;
  throw ApiError.invalid(resource, current.metadata.name, [immutableSpec]);
}

function refuseEphemeralChange(resource: AnyResource, submitted: Pod, current: Pod): void {
  if (sameJson(submitted.spec.ephemeralContainers ?? [], current.spec.ephemeralContainers ?? [])) return;
  const why = "may only be changed through the pod's ephemeralcontainers";
  throw ApiError.invalid(resource, current.metadata.name, [forbidden("spec.ephemeralContainers", why)]);
}
