import { sourceAnnotation } from "#api/rules/manifests/plan-prune.ts";
import type { Workload } from "#api/rules/workload-template.ts";

/** Whether a ManifestSource applies the workload. It would put its own image back within a minute. */
export function isFromSource({ metadata }: Workload): boolean {
  return metadata.annotations?.[sourceAnnotation] !== undefined;
}
