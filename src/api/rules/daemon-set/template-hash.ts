import { canonicalJson } from "#lib/canonical-json.ts";
import { hashName } from "#lib/hash-name.ts";
import { memoize } from "#lib/memoize.ts";
import { withPodDefaults } from "../../kinds/pod-defaults.ts";
import type { PodTemplateSpec } from "../../kinds/pod-template.ts";
import type { ApiObject } from "../../meta/object-meta.ts";

export const hashLabel = "controller-revision-hash";

/** Set by the fleet on a DaemonSet's pod that an update has created: the version that worked on its board before. */
export const workedWithAnnotation = "bramble.io/worked-with";

export function versionOfPod({ metadata }: Pick<ApiObject, "metadata">): string {
  return metadata.labels?.[hashLabel] ?? "";
}

/**
 * Hashes a pod template for the label of its pods. Pod defaults are applied first, so the hash is the same whether or
 * not the template contains them.
 */
export function templateHash({
  spec: { template },
}: {
  readonly spec: { readonly template: PodTemplateSpec };
}): string {
  return hashTemplate(template);
}

const hashTemplate = memoize((template: PodTemplateSpec) =>
  hashName(canonicalJson({ ...template, spec: withPodDefaults(template.spec) })),
);
