/** The copies of a claim: which boards keep them, from the volume's plan, and how old they are, from these boards. */
import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { CopyAge } from "#protocol/telemetry/carriers.ts";
import type { ClaimCopy } from "#protocol/telemetry/workload-telemetry.ts";
import { getCopyPlan } from "../../contract/copy-plan.ts";
import { readCopyReports } from "../../contract/copy-report.ts";

export interface CopiesView {
  readonly node: (name: string) => Node | undefined;
  /** The current ages of a board's copies. */
  readonly ages: (node: string) => readonly CopyAge[];
  readonly nowMs: number;
}

export interface AgedCopy extends Omit<ClaimCopy, "time"> {
  readonly ageMs?: number;
}

export function listCopiesWithAges(volume: PersistentVolume | undefined, view: CopiesView): readonly AgedCopy[] {
  if (volume === undefined) return [];
  const { name } = volume.metadata;
  return (getCopyPlan(volume)?.keepers ?? []).map((keeper) => {
    const node = view.node(keeper);
    const copy = node && readCopyReports(node).get(name)?.copy;
    if (copy === undefined) return { node: keeper, state: "Copying" };
    const heard = view.ages(keeper).find((age) => age.volume === name);
    const time = heard?.time ?? copy.time;
    const ageMs = heard?.ageMs ?? ageFromTimestamp(time, view.nowMs);
    return {
      node: keeper,
      state: copy.isStale ? "Stale" : "Complete",
      ...(ageMs !== undefined && { ageMs }),
      ...(copy.damage !== undefined && { damage: copy.damage }),
    };
  });
}

/** The largest expected difference between the clocks of boards. More than this means that one is wrong. */
const clockSkewMsMax = 5_000;

/** Computes an age from a timestamp. Returns undefined for a future time, which comes from a wrong clock. */
function ageFromTimestamp(time: number | undefined, nowMs: number): number | undefined {
  return time === undefined || time > nowMs + clockSkewMsMax ? undefined : Math.max(0, nowMs - time);
}
