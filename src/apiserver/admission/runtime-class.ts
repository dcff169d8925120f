/** RuntimeClasses: sets the container runtime of a pod, the overhead, and the nodes that have the runtime. */
import { ApiError } from "#api/api-error.ts";
import { isRuntimeClass } from "#api/kinds/kind-guards.ts";
import { runtimeClassResource, runtimeHandlerAnnotation } from "#api/kinds/node/runtime-class.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { ownValue } from "#lib/own-value.ts";
import { sameJson } from "#lib/same-json.ts";
import { objectKey } from "../storage/object-key.ts";
import { forNewPods, type MutatingStep } from "./admission.ts";

export const applyRuntimeClass: MutatingStep = forNewPods(async ({ fleet }, { resource, name }, object) => {
  const asked = object.spec.runtimeClassName;
  const { [runtimeHandlerAnnotation]: _, ...annotations } = object.metadata.annotations ?? {};
  if (asked === undefined) {
    return object.metadata.annotations === undefined ? object : withAnnotations(object, annotations);
  }
  const found = await fleet.get(objectKey(runtimeClassResource, { name: asked }));
  const refusal = (why: string) => ApiError.forbidden(resource, name, `pod rejected: ${why}`);
  if (found === undefined || !isRuntimeClass(found.object)) throw refusal(`RuntimeClass "${asked}" not found`);
  const { handler, overhead, scheduling } = found.object;
  const { spec } = object;
  if (spec.overhead !== undefined && !sameJson(spec.overhead, overhead?.podFixed)) {
    throw refusal("Pod's Overhead doesn't match RuntimeClass's defined Overhead");
  }
  for (const [key, value] of Object.entries(scheduling?.nodeSelector ?? {})) {
    const own = ownValue(spec.nodeSelector, key);
    if (own === undefined || own === value) continue;
    throw refusal(
      `conflict: runtimeClass.scheduling.nodeSelector[${key}] = ${value}; pod.spec.nodeSelector[${key}] = ${own}`,
    );
  }
  const known = spec.tolerations ?? [];
  const missing = (scheduling?.tolerations ?? []).filter((wanted) => !known.some((own) => sameJson(own, wanted)));
  const tolerations = [...known, ...missing];
  return {
    ...withAnnotations(object, { ...annotations, [runtimeHandlerAnnotation]: handler }),
    spec: {
      ...spec,
      ...(overhead?.podFixed !== undefined && { overhead: overhead.podFixed }),
      ...(scheduling?.nodeSelector !== undefined && {
        nodeSelector: { ...spec.nodeSelector, ...scheduling.nodeSelector },
      }),
      ...(tolerations.length > 0 && { tolerations }),
    },
  };
});

function withAnnotations(pod: Pod, annotations: Readonly<Record<string, string>>): Pod {
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}
