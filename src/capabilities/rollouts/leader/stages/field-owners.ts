/** Gives the fields that a rollback has changed back to their managers, so that the next server-side apply has no conflict. Pure. */
import type { ObjectMeta } from "../../../../api/meta/object-meta.ts";
import {
  difference,
  emptyFieldSet,
  type FieldSet,
  intersection,
  union,
} from "../../../../api-machinery/managed-fields/field-set.ts";
import {
  isSameManager,
  type Manager,
  readManagers,
  writeManagers,
} from "../../../../api-machinery/managed-fields/manager.ts";

type ManagedFields = ObjectMeta["managedFields"];

const podSpecPath = ["f:spec", "f:template", "f:spec"];

/**
 * Returns the managers with the fields that they had before the rollback; undefined if nobody applies the pod template.
 * Fields that the rollback has brought back go to the latest applier, whose next manifest can then remove them again.
 */
export function restoreFieldOwners(before: ManagedFields, after: ManagedFields): ManagedFields {
  const earlier = readManagers(before ?? []) ?? [];
  const later = readManagers(after ?? []) ?? [];
  const applier = earlier.findLast(
    ({ operation, fields }) => operation === "Apply" && selectBelow(fields, podSpecPath).size > 0,
  );
  if (applier === undefined) return undefined;
  const added = difference(joinFields(later), joinFields(earlier));
  const returned = selectBelow(added, podSpecPath);
  // The rollback keeps what it has added elsewhere, such as the annotation that explains it.
  const kept = difference(added, returned);
  const shares = [
    ...earlier,
    { ...applier, fields: returned },
    ...later.map((each) => ({ ...each, fields: intersection(each.fields, kept) })),
  ];
  const managers = shares
    .filter((each) => shares.find((other) => isSameManager(other, each)) === each)
    .map((each) => ({
      ...each,
      entry: undefined,
      fields: joinFields(shares.filter((other) => isSameManager(other, each))),
    }));
  return writeManagers(managers.filter(({ fields }) => fields.size > 0));
}

function joinFields(managers: readonly Manager[]): FieldSet {
  return managers.map(({ fields }) => fields).reduce(union, emptyFieldSet);
}

function selectBelow(fields: FieldSet, [element, ...rest]: readonly string[]): FieldSet {
  if (element === undefined) return fields;
  const below = selectBelow(fields.get(element)?.below ?? emptyFieldSet, rest);
  return below.size === 0 ? emptyFieldSet : new Map([[element, { owned: false, below }]]);
}
