/** ManifestSources whose manifests are not what the fleet runs. Pure. */

import { findCondition } from "../../../api/meta/condition.ts";
import type { Trouble } from "../../../telemetry/attention/trouble.ts";
import { type ManifestSource, syncedCondition, undoneReason } from "../contract/manifest-source.ts";

export function sourceTrouble({ kind, metadata: { namespace, name }, status }: ManifestSource): Trouble | undefined {
  const condition = findCondition(status.conditions, syncedCondition);
  if (condition?.status !== "False") return undefined;
  const what = condition.reason === undoneReason ? "have a version that was undone" : "cannot be applied";
  return {
    severity: "warning",
    title: `The manifests of the source ${namespace}/${name} ${what}`,
    advice: condition.message ?? "",
    kind,
    namespace,
    name,
    since: condition.lastTransitionTime,
  };
}
