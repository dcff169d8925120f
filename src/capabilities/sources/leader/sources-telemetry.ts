/** Reports ManifestSources whose manifests differ from what the fleet runs. */

import { findCondition } from "#api/meta/condition.ts";
import type { Trouble } from "#telemetry/attention/trouble.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import {
  type ManifestSource,
  manifestSourceResource,
  syncedCondition,
  undoneReason,
} from "../contract/manifest-source.ts";

export const sourcesTelemetry: TelemetryExtension = ({ follow }) => {
  const sources = follow(manifestSourceResource);
  return {
    findInFleet(found) {
      for (const source of sources.values())
        found.add(`source.${source.metadata.namespace}.${source.metadata.name}`, findSourceProblem(source));
    },
  };
};

function findSourceProblem({ kind, metadata: { namespace, name }, status }: ManifestSource): Trouble | undefined {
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
