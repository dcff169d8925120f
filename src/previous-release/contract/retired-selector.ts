/**
 * A leader of 0.9.0 knows no Projects, and would start a retired service on all boards. So its DaemonSet selects a board that
 * does not exist, which this release ignores. It does so by `nodeName`, because a change of `nodeSelector` would take that whole
 * field from the next apply.
 */
import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import { memoize } from "#lib/memoize.ts";

export const retiredNodeName = "retired.bramble.io";

export function hasRetiredSelector({ spec }: DaemonSet): boolean {
  return spec.template.spec.nodeName === retiredNodeName;
}

export function buildRetiredSelectorPatch(isRetired: boolean): object {
  return { spec: { template: { spec: { nodeName: isRetired ? retiredNodeName : null } } } };
}

export const withoutRetiredSelector = memoize((set: DaemonSet): DaemonSet => {
  if (!hasRetiredSelector(set)) return set;
  const { template } = set.spec;
  const { nodeName: _, ...spec } = template.spec;
  return { ...set, spec: { ...set.spec, template: { ...template, spec } } };
});
