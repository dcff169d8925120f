/** Compares pod templates, and derives the hash in a ReplicaSet's name. */

import { canonicalJson } from "#lib/canonical-json.ts";
import { hashName } from "#lib/hash-name.ts";
import { memoize } from "#lib/memoize.ts";
import { withPodDefaults } from "../../kinds/pod-defaults.ts";
import type { PodTemplateSpec } from "../../kinds/pod-template.ts";
import { templateHashLabel } from "./names.ts";

/**
 * Returns a text for comparing templates, ignoring the hash label, empty lists and pod defaults. `kubectl rollout undo`
 * sends a template back without that label, and a stored template may contain the defaults.
 */
export function canonicalTemplateText({ metadata, spec }: PodTemplateSpec): string {
  const { [templateHashLabel]: _, ...labels } = metadata.labels ?? {};
  return canonicalJson(withoutEmptyLists({ metadata: { ...metadata, labels }, spec: withPodDefaults(spec) }));
}

/** Returns the template's hash, which identifies its version in a RolloutState. */
export const templateVersion = memoize((template: PodTemplateSpec): string =>
  hashName(canonicalTemplateText(template)),
);

function withoutEmptyLists(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutEmptyLists);
  if (typeof value !== "object" || value === null) return value;
  const fields = Object.entries(value).filter(([, field]) => !(Array.isArray(field) && field.length === 0));
  return Object.fromEntries(fields.map(([name, field]) => [name, withoutEmptyLists(field)]));
}
