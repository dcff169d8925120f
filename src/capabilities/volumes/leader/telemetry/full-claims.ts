/** Claims that have used up their size or their disk. Pure. */

import type { MeasuredClaim } from "../../../../telemetry/attention/plan.ts";
import type { Trouble } from "../../../../telemetry/attention/trouble.ts";

const fullShare = 0.9;
/** Lower than `fullShare`, so that the alarm does not flap for a claim at the threshold. */
const relievedShare = 0.85;
const freeBytesMin = 16 * 1024 * 1024;

/** Reports a claim that is full or nearly full. `lasts` is true if the previous check found this problem too. */
export function findFullClaimProblem(claim: MeasuredClaim, lasts: boolean): Trouble | undefined {
  const { namespace, name, node, usedBytes, freeBytes, capacityBytes = Number.POSITIVE_INFINITY } = claim;
  const about = { namespace, kind: "PersistentVolumeClaim", name, ...(node !== undefined && { node }) };
  if (freeBytes < freeBytesMin) {
    const title = `The claim ${namespace}/${name} is full: its disk has no space left`;
    return { ...about, severity: "critical", title, advice: "Delete files, or move it with `bramble volume move`." };
  }
  if (usedBytes < capacityBytes * (lasts ? relievedShare : fullShare)) return undefined;
  return {
    ...about,
    severity: "warning",
    title: `The claim ${namespace}/${name} is ${usedBytes < capacityBytes ? "nearly full" : "full"}`,
    advice: "Delete files, or raise its request. Its size is not enforced, so it may fill the disk of its board.",
  };
}
