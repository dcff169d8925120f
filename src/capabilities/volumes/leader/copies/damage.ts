/** Decides how damage that boards find affects a move and the claim's condition. Pure. */

import type { CopyPlan } from "../../contract/copy-plan.ts";
import { stateOf } from "../../contract/volume-state.ts";
import { type CopyFacts, getReport } from "./facts.ts";

export function getCopyDamage(facts: Pick<CopyFacts, "boards">, keeper: string): string | undefined {
  return getReport(facts, keeper).copy?.damage;
}

/** The keepers that have intact versions of files that are damaged in the volume. */
export function keepersWithIntactFiles(
  facts: Pick<CopyFacts, "boards">,
  { keepers, epoch }: CopyPlan,
): readonly string[] {
  return keepers.filter((keeper) => {
    const { copy } = getReport(facts, keeper);
    return copy?.sourceDamage !== undefined && copy.epoch === epoch;
  });
}

/** Describes damage that a keeper has found in the volume itself, if any. `claim` is `NAME -n NAMESPACE`. */
export function describeSourceDamage(facts: CopyFacts, plan: CopyPlan, claim: string): string | undefined {
  const [keeper] = keepersWithIntactFiles(facts, plan);
  if (keeper === undefined) return undefined;
  const damage = getReport(facts, keeper).copy?.sourceDamage;
  return `the disk of ${plan.source} has damaged the volume (${damage}). To continue with the copy on ${keeper}: bramble volume move ${claim} --to ${keeper}. If you have replaced these files: bramble volume verify ${claim}`;
}

/** Returns why the volume must not move to the board `to`; undefined if it may. */
export function moveRefusalReason(facts: CopyFacts, plan: CopyPlan, to: string): string | undefined {
  // Refuses only in the last pass, because the target may still be comparing its own copy until then.
  if (stateOf(plan).name !== "lastPass") return undefined;
  const better = keepersWithIntactFiles(facts, plan);
  if (better.length > 0 && !better.includes(to))
    return `the volume on ${plan.source} is damaged, and its copy on ${better[0]} is not: move it there first`;
  return undefined;
}
