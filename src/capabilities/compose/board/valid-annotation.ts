import { configError } from "#agent/pod/step-error.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { JsonAnnotation } from "#api/meta/json-annotation.ts";

/** Returns undefined if the annotation is absent. Throws `StepError` if it is invalid, so that no container runs without it. */
export function readValidAnnotation<T, Written>(pod: Pod, annotation: JsonAnnotation<T, Written>): T | undefined {
  const { state, value } = annotation.read(pod);
  if (state === "unreadable")
    throw configError(
      `the annotation ${annotation.key} is invalid or from a later release: correct it, or upgrade this board`,
    );
  return value;
}
