/** Finds the stamped copies that no template, revision or pod of a workload needs any more. Pure. */
import {
  buildCopyName,
  copiedFrom,
  findCopyId,
  listStampedUses,
  resolveStamp,
  type ValuesRecord,
  type ValuesRef,
} from "../../../contract/values/stamped-copies.ts";
import type { Values } from "../../../contract/values/variant.ts";
import type { Workload, WorkloadView } from "../../stages/workload.ts";

export function findUnusedCopies<T extends Values>(
  workload: Workload,
  { revisions, pods }: Pick<WorkloadView, "revisions" | "pods">,
  record: ValuesRecord,
  copies: readonly T[],
): readonly T[] {
  const users = [workload.spec.template, ...revisions.map((revision) => revision.template()), ...pods];
  const needs = new Map<string, readonly ValuesRef[]>();
  for (const [stamp, group] of Map.groupBy(users, (user) => resolveStamp(user, record))) {
    // The pods of one revision read the same objects, so each object is looked up only once.
    const refs = new Map<string, ValuesRef>();
    for (const user of group) for (const use of listStampedUses(user, record)) refs.set(`${use.kind}/${use.name}`, use);
    needs.set(stamp, Array.from(refs.values()));
  }
  return selectUnusedCopies(needs, copies);
}

/** `needs` has the objects that are read with each stamp. */
export function selectUnusedCopies<T extends Values>(
  needs: ReadonlyMap<string, readonly ValuesRef[]>,
  copies: readonly T[],
): readonly T[] {
  const needed = new Set<string>();
  for (const [stamp, refs] of needs)
    for (const ref of refs) needed.add(buildCopyName(ref.name, findCopyId(stamp, ref) ?? ""));
  for (const copy of copies.filter(({ metadata }) => needed.has(metadata.name)))
    for (const variant of copiedFrom.read(copy).value?.variants ?? []) needed.add(variant);
  return copies.filter(({ metadata }) => !needed.has(metadata.name));
}
