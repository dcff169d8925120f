/** What a board says about its own values: in each pod's condition, and as a fault when it has taken one back. Pure. */

import type { Fault } from "#lib/parts/fault.ts";
import { type OwnValuesReport, type SentValues, splitValueId } from "../../contract/values/own-values.ts";
import { formatNameList } from "../../contract/values/variant-faults.ts";
import { isReturning, listDifferences, type ValuesState, valuesInForce } from "./plan.ts";

export interface ReportFacts {
  readonly sent: SentValues;
  /** Why a container delays the next change. */
  readonly busy: string | undefined;
  /** The values for which the pod's containers have yet to restart. */
  readonly restarting: readonly string[];
}

export function buildReport(state: ValuesState, { sent, busy, restarting }: ReportFacts): OwnValuesReport {
  const { trial, refused } = state;
  const inForce = valuesInForce(state);
  const failed = new Map(listFailedValues(state));
  const explain = (id: string) => {
    if (failed.has(id)) return `was taken back, because ${failed.get(id)}`;
    if (id in refused) return "waits for the service's next update on this board";
    return busy === undefined ? "waits for its container's restart" : `waits, because ${busy}`;
  };
  const differing = listDifferences(inForce, sent.wanted).filter((id) => splitValueId(id).object in sent.objects);
  return {
    seen: Object.fromEntries(Object.entries(sent.objects).filter(([, version]) => version !== "")),
    inForce: Object.keys(inForce),
    behind: Object.fromEntries([...restarting, ...differing].map((id) => [id, explain(id)])),
    isOnTrial: trial !== undefined && trial.failure?.isInVain !== true,
  };
}

/** Lists the values with which the service has failed, each with the cause. */
function listFailedValues(state: ValuesState): (readonly [id: string, cause: string])[] {
  const { good, trial } = state;
  const returning = trial !== undefined && isReturning(state) ? listDifferences(good, trial.values) : [];
  return [...listBlamedValues(state), ...returning.map((id) => [id, trial?.failure?.cause ?? ""] as const)];
}

function listBlamedValues({ refused }: ValuesState): (readonly [id: string, cause: string])[] {
  return Object.entries(refused).flatMap(([id, { cause }]) => (cause === undefined ? [] : [[id, cause] as const]));
}

/** `workload` is a `workloadKey`. There is no fault before the earlier values have worked, because the code may be the cause. */
export function describeTakenBack(workload: string, state: ValuesState, board: string): Fault | undefined {
  const blamed = listBlamedValues(state);
  const [[, cause] = []] = blamed;
  if (cause === undefined) return undefined;
  const [namespace, resource = "", name] = workload.split(/[/:]/);
  const keys = formatNameList(blamed.map(([id]) => splitValueId(id).key));
  return {
    reason: "ValueTakenBack",
    message: `the board has taken back the change of ${keys} for ${namespace}/${name}, because ${cause}`,
    remedy: `set another value, or unset it; see bramble values show ${resource.slice(0, -1)}/${name} -n ${namespace} --board ${board}`,
    condition: "Degraded",
    isSteady: true,
  };
}
