/** The copies of a claim: which boards keep them, from the volume's plan, and how old they are, from these boards. */
import type { Node } from "../../api/kinds/node.ts";
import type { PersistentVolume } from "../../api/kinds/persistent-volume.ts";
import { copyPlanOf } from "../../api/rules/volumes/copy-plan.ts";
import { copyReportsOf } from "../../api/rules/volumes/copy-report.ts";
import type { CopyAge } from "../../protocol/telemetry/carriers.ts";
import type { ClaimCopy } from "../../protocol/telemetry/workload-telemetry.ts";

export interface CopiesView {
  readonly node: (name: string) => Node | undefined;
  /** As they are now. */
  readonly ages: (node: string) => readonly CopyAge[];
  readonly nowMs: number;
}

export interface AgedCopy extends Omit<ClaimCopy, "time"> {
  readonly ageMs?: number;
}

export function copiesOf(volume: PersistentVolume | undefined, view: CopiesView): readonly AgedCopy[] {
  if (volume === undefined) return [];
  const { name } = volume.metadata;
  return (copyPlanOf(volume)?.keepers ?? []).map((keeper) => {
    const node = view.node(keeper);
    const copy = node && copyReportsOf(node).get(name)?.copy;
    if (copy === undefined) return { node: keeper, state: "Copying" };
    const heard = view.ages(keeper).find((age) => age.volume === name);
    const time = heard?.time ?? copy.time;
    const ageMs = heard?.ageMs ?? (time === undefined ? undefined : Math.max(0, view.nowMs - time));
    return {
      node: keeper,
      state: copy.isStale ? "Stale" : "Complete",
      ...(ageMs !== undefined && { ageMs }),
      ...(copy.damage !== undefined && { damage: copy.damage }),
    };
  });
}
