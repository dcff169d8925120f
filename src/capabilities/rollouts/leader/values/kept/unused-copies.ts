/** Finds the kept copies that no template, revision or pod of a workload needs any more. Pure. */
import {
  buildCopyName,
  findCopyId,
  keptFrom,
  resolveStamp,
  type ValuesRecord,
} from "../../../contract/values/kept-copies.ts";
import type { Values } from "../../../contract/values/variant.ts";
import type { Workload, WorkloadView } from "../../stages/workload.ts";
import { listValueReferences } from "../value-uses.ts";

export function findUnusedCopies<T extends Values>(
  workload: Workload,
  { revisions, pods }: Pick<WorkloadView, "revisions" | "pods">,
  record: ValuesRecord,
  copies: readonly T[],
): readonly T[] {
  const users = [workload.spec.template, ...revisions.map((revision) => revision.template()), ...pods];
  const needed = new Set(
    users.flatMap((user) =>
      listValueReferences(user).map((use) =>
        buildCopyName(use.name, findCopyId(resolveStamp(user, record), use) ?? ""),
      ),
    ),
  );
  for (const copy of copies.filter(({ metadata }) => needed.has(metadata.name)))
    for (const variant of keptFrom.read(copy).value?.variants ?? []) needed.add(variant);
  return copies.filter(({ metadata }) => !needed.has(metadata.name));
}
