/** Finds the BoardJobs that a change of the slice concerns, so that one more job costs a board no plans of the others. Pure. */
import type { SliceObject } from "#protocol/board-link.ts";
import { modelPodName, type SliceOrder, sliceOrderKind } from "../contract/slice-order.ts";

/** An order and its pod concern only their job. Any other object may concern all, as a Secret or a claim does. */
export function findConcernedJobs(
  before: readonly SliceObject[],
  after: readonly SliceObject[],
): (order: SliceOrder) => boolean {
  if (before === after) return () => false;
  const changed = Array.from(new Set(before).symmetricDifference(new Set(after)));
  const isOfJob = ({ kind, metadata }: SliceObject) =>
    kind === sliceOrderKind || (kind === "Pod" && metadata.name.endsWith(modelPodName("")));
  if (!changed.every(isOfJob)) return () => true;
  const names = new Set(changed.map(({ metadata }) => metadata.name));
  return ({ metadata: { name } }) => names.has(name) || names.has(modelPodName(name));
}
