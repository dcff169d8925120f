/**
 * A leader of 0.9.0 knows no Projects, and would start a retired service on all boards. So its DaemonSet has a selector that
 * matches no board, which this release ignores.
 */
import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import { memoize } from "#lib/memoize.ts";

/** Set by the fleet in the `nodeSelector` of a global service that has left its project. No board has this label. */
export const retiredLabel = "bramble.io/retired";

export function hasRetiredSelector({ spec }: DaemonSet): boolean {
  return spec.template.spec.nodeSelector?.[retiredLabel] !== undefined;
}

export function buildRetiredSelectorPatch(isRetired: boolean): object {
  return { spec: { template: { spec: { nodeSelector: { [retiredLabel]: isRetired ? "true" : null } } } } };
}

export const withoutRetiredSelector = memoize((set: DaemonSet): DaemonSet => {
  if (!hasRetiredSelector(set)) return set;
  const { template } = set.spec;
  const { nodeSelector: { [retiredLabel]: _, ...nodeSelector } = {}, ...others } = template.spec;
  const spec = Object.keys(nodeSelector).length === 0 ? others : { ...others, nodeSelector };
  return { ...set, spec: { ...set.spec, template: { ...template, spec } } };
});
