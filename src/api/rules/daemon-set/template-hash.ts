import { canonicalJson } from "../../../lib/canonical-json.ts";
import { hashName } from "../../../lib/hash-name.ts";
import { withPodDefaults } from "../../kinds/pod-defaults.ts";
import type { PodTemplateSpec } from "../../kinds/pod-template.ts";
import type { ApiObject } from "../../meta/object-meta.ts";

export const hashLabel = "controller-revision-hash";

export function versionOfPod({ metadata }: Pick<ApiObject, "metadata">): string {
  return metadata.labels?.[hashLabel] ?? "";
}

/**
 * Names the template as a label's value: pods with this hash were made from it. A template that writes out defaults of
 * pods makes the same pods as one that leaves them away, and earlier releases stored them in templates.
 */
export function templateHash({
  spec: { template },
}: {
  readonly spec: { readonly template: PodTemplateSpec };
}): string {
  return hashName(canonicalJson({ ...template, spec: withPodDefaults(template.spec) }));
}
