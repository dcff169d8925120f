/** The changes to a workload and its revisions when a version is undone, or replaced before it is good. Pure. */

import type { ApiObject, ObjectMeta } from "#api/meta/object-meta.ts";
import { changeCauseKey, failureAnnotation, fateAnnotation } from "#api/rules/deployment/names.ts";
import {
  difference,
  emptyFieldSet,
  type FieldSet,
  intersection,
  union,
} from "#api-machinery/managed-fields/field-set.ts";
import { isSameManager, type Manager, readManagers, writeManagers } from "#api-machinery/managed-fields/manager.ts";
import { undoneAnnotation } from "../../contract/annotations.ts";
import { describeFailure, findMainFailure } from "../../contract/failure-text.ts";
import type { RolloutStatus } from "../../contract/rollout-state.ts";
import type { Revision, Workload } from "./workload.ts";

type Annotations = Readonly<Record<string, string | null>>;

/** Returns the workload with the template of `good`, and an annotation that explains the rollback. */
export function rolledBackWorkload<T extends Workload>(
  workload: T,
  good: Revision,
  { message = "" }: RolloutStatus,
): T {
  const { [changeCauseKey]: _, ...others } = workload.metadata.annotations ?? {};
  const cause = good.object.metadata.annotations?.[changeCauseKey];
  const annotations = {
    ...others,
    ...(cause !== undefined && { [changeCauseKey]: cause }),
    [undoneAnnotation]: describeUndo(message, false),
  };
  return {
    ...workload,
    metadata: { ...workload.metadata, annotations },
    spec: { ...workload.spec, template: good.template() },
  };
}

/** Returns the workload with its `undone` annotation brought up to date; undefined if it needs no change. */
export function withUndoneAnnotation<T extends ApiObject>(
  workload: T,
  status: RolloutStatus | undefined,
): T | undefined {
  const { [undoneAnnotation]: mark, ...others } = workload.metadata.annotations ?? {};
  const text = status?.phase === "Undone" ? describeUndo(status.message ?? "", true) : status?.undoing && mark;
  if (mark === undefined || mark === text) return undefined;
  const annotations = text === undefined ? others : { ...others, [undoneAnnotation]: text };
  return { ...workload, metadata: { ...workload.metadata, annotations } };
}

/** Adds to the message of a stopped rollout why the fleet does not undo it. */
export function withObstacleNote(status: RolloutStatus, obstacle: string): RolloutStatus {
  return { ...status, message: `${status.message}; the fleet does not go back, because ${obstacle}` };
}

export function describeTheft(board: string | undefined): string | undefined {
  return board && `the stolen board ${board} had the values of the earlier revision`;
}

export function describeUndo(cause: string, isComplete: boolean): string {
  return `the last update ${isComplete ? "was" : "is being"} undone, because ${cause}`;
}

const causeMark = "undone, because ";

/** Returns the annotation changes that mark a revision as failed in `rollout history`, or unmark it once it is good. */
export function revisionAnnotationChanges(
  { version, object }: Revision,
  status: RolloutStatus,
): Annotations | undefined {
  const { [changeCauseKey]: cause = "", [failureAnnotation]: marked } = object.metadata.annotations ?? {};
  const [own = ""] = cause.split(causeMark).map((part) => part.replace(/; $/, ""));
  if (version === status.good)
    return marked === undefined ? undefined : { [failureAnnotation]: null, [changeCauseKey]: own || null };
  const isUndone = status.phase === "Undone";
  const text = isUndone ? status.message : status.undoing;
  if (text === undefined || findMainFailure(status)?.version !== version) return undefined;
  const history = isUndone ? `${own && `${own}; `}${causeMark}${text}` : own;
  return marked === text && cause === history
    ? undefined
    : { [failureAnnotation]: text, [changeCauseKey]: history || null };
}

/**
 * Marks a revision that is replaced before it has passed its rollout, because the RolloutState soon forgets it. Returns
 * the change of the revision's annotations when the state goes from `before` to `status`, if there is one.
 */
export function planFateAnnotation(
  { version, object }: Revision,
  before: RolloutStatus | undefined,
  status: RolloutStatus,
): Annotations | undefined {
  const marked = object.metadata.annotations?.[fateAnnotation];
  if (version === status.version || version === status.good)
    return marked === undefined ? undefined : { [fateAnnotation]: null };
  // An undone revision gets the annotation `bramble.io/failure` instead.
  if (
    version !== before?.version ||
    version === before.good ||
    status.undoing !== undefined ||
    status.phase === "Undone"
  )
    return undefined;
  const failure = findMainFailure(before);
  const fate = failure === undefined ? "abandoned" : describeFailure(failure);
  return marked === fate ? undefined : { [fateAnnotation]: fate };
}

type ManagedFields = ObjectMeta["managedFields"];

const podSpecPath = ["f:spec", "f:template", "f:spec"];

/**
 * Gives the fields that a rollback has changed back to their managers, so that the next server-side apply has no conflict.
 * Returns the managers with the fields that they had before the rollback; undefined if nobody applies the pod template.
 * Fields that the rollback has brought back go to the latest applier, whose next manifest can then remove them again.
 */
export function restoreFieldOwners(before: ManagedFields, after: ManagedFields, path = podSpecPath): ManagedFields {
  const earlier = readManagers(before ?? []) ?? [];
  const later = readManagers(after ?? []) ?? [];
  const applier = earlier.findLast(
    ({ operation, fields }) => operation === "Apply" && selectBelow(fields, path).size > 0,
  );
  if (applier === undefined) return undefined;
  const added = difference(joinFields(later), joinFields(earlier));
  const returned = selectBelow(added, path);
  // The rollback keeps what it has added elsewhere, such as the annotation that explains it.
  const staying = difference(added, returned);
  const shares = [
    ...earlier,
    { ...applier, fields: returned },
    ...later.map((each) => ({ ...each, fields: intersection(each.fields, staying) })),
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
