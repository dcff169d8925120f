/** Finds the pods that lack a value which their recorded digest cannot show. */

import type { Pod } from "#api/kinds/pod.ts";
import { listAddedSources } from "#api/rules/added-variables.ts";
import { stampsValues } from "../../../contract/annotations.ts";
import { withAddedVariables } from "../../../contract/values/added-variables.ts";
import { dataEntries } from "../../../contract/values/resolve.ts";
import { listValueReferences } from "../../../contract/values/value-uses.ts";
import { matchesSelector, outdatedBoardsAnnotation } from "../../../contract/values/variant.ts";
import type { Workload } from "../../stages/workload.ts";
import type { FleetValues } from "../fleet-values.ts";

/** Whether the pod is older than an added variable that has a value on its board. With stamped values, the board adds it. */
export function lacksAddedVariable(values: FleetValues, workload: Workload, pod: Pod): boolean {
  if (stampsValues(workload) !== false) return false;
  return listAddedSources(workload).some((source) => {
    const { kind, name, key } = source;
    const reads = (user: Pod) =>
      listValueReferences(user).some((use) => use.kind === kind && use.name === name && use.keys?.includes(key));
    if (reads(pod) || !reads(withAddedVariables(pod, [source]))) return false;
    const { namespace = "" } = pod.metadata;
    const layers = [
      values.findStored(kind, namespace, name) ?? [],
      values.variantsOn(pod.spec.nodeName ?? "", kind, namespace, name),
    ];
    return layers.flat().some((layer) => dataEntries(layer).has(key));
  });
}

/** Whether the pod's board got a value just before the workload began to restart pods for that. */
export function isOnOutdatedBoard(values: FleetValues, { metadata }: Workload, { spec }: Pod): boolean {
  const selector = metadata.annotations?.[outdatedBoardsAnnotation];
  return selector !== undefined && matchesSelector(selector, values.board(spec.nodeName ?? ""));
}
