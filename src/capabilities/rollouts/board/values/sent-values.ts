/** Reads a workload's own values from the slice. */

import type { SliceView } from "#agent/slice/slice-view.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { nameSentValues, type SentValues, sentValuesSchema } from "../../contract/values/own-values.ts";

/** The kind of the records in which the board saves them. */
export const savedValuesKind = "OwnValues";

export function findSentValues(view: SliceView, pod: Pod): SentValues | undefined {
  const name = nameSentValues(pod);
  return name === undefined
    ? undefined
    : view.find(sentValuesSchema, "Secret", pod.metadata.namespace ?? "", name)?.ownValues;
}

export function hasOwnValues({ wanted, stamped }: SentValues): boolean {
  return Object.keys({ ...wanted, ...stamped }).length > 0;
}
