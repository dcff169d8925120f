/** Validates changes of a running pod's requests and limits, which its subresource `resize` makes. */
import { sameJson } from "#lib/same-json.ts";
import type { ApiObject } from "../meta/object-meta.ts";
import { type Cause, forbidden, invalid, notSupported } from "../validation/cause.ts";
import type { Container } from "./container.ts";
import { isMirrorPod } from "./mirror-pod.ts";
import type { PodSpec } from "./pod-spec.ts";
import { isSidecar, qosClassOf } from "./pod-state.ts";
import type { ResourceList } from "./resource-requirements.ts";

const resizable = new Set(["cpu", "memory"]);
const policies = ["NotRequired", "RestartContainer"];

interface Pod extends ApiObject {
  readonly spec: PodSpec;
}

/** Validates a resize. `next` and `current` must have the same containers. */
export function validateResize(next: Pod, current: Pod): Cause[] {
  if (isMirrorPod(current)) return [forbidden("metadata", "static pods cannot be resized")];
  const causes = (["initContainers", "containers"] as const).flatMap((list) =>
    (next.spec[list] ?? []).flatMap((container, index) =>
      validateResourceChange(container, current.spec[list]?.[index], `spec.${list}[${index}].resources`, list),
    ),
  );
  if (qosClassOf(next) !== qosClassOf(current))
    causes.push(invalid("spec", qosClassOf(next), "Pod QOS Class may not change as a result of resizing"));
  return causes;
}

function validateResourceChange(next: Container, current: Container | undefined, path: string, list: string): Cause[] {
  if (current === undefined || sameJson(next.resources, current.resources)) return [];
  if (list === "initContainers" && !isSidecar(current))
    return [forbidden(path, "resources for non-sidecar init containers are immutable")];
  return (["limits", "requests"] as const).flatMap((kind) => {
    const before = current.resources[kind] ?? {};
    const after = next.resources[kind] ?? {};
    const removed = Object.keys(before).filter((name) => resizable.has(name) && !Object.hasOwn(after, name));
    if (removed.length > 0) return [forbidden(`${path}.${kind}`, `resource ${kind} cannot be removed`)];
    if (sameJson(nonResizableAmounts(before), nonResizableAmounts(after))) return [];
    return [forbidden(`${path}.${kind}`, "only cpu and memory resources are mutable")];
  });
}

function nonResizableAmounts(amounts: ResourceList): ResourceList {
  return Object.fromEntries(Object.entries(amounts).filter(([name]) => !resizable.has(name)));
}

export function validateResizePolicy({ resizePolicy = [] }: Container, path: string): Cause[] {
  return resizePolicy.flatMap(({ resourceName, restartPolicy }, index) => {
    const at = `${path}.resizePolicy[${index}]`;
    return [
      ...(resizable.has(resourceName) ? [] : [notSupported(`${at}.resourceName`, resourceName, [...resizable])]),
      ...(policies.includes(restartPolicy) ? [] : [notSupported(`${at}.restartPolicy`, restartPolicy, policies)]),
    ];
  });
}
