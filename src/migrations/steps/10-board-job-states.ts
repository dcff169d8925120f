/** Gives the boards in a BoardJob's status today's states. */
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { ObjectStep } from "../step.ts";

interface Group {
  readonly state: string;
  readonly message?: string;
  readonly isOverdue?: boolean;
}

export const boardJobStates: ObjectStep = {
  format: 7,
  kinds: ["BoardJob"],
  migrateObject(object) {
    const { status } = object as ApiObject & { readonly status?: { readonly boards?: readonly Group[] } };
    const boards = status?.boards?.map(migrateGroup) ?? [];
    if (boards.every((group, index) => group === status?.boards?.[index])) return object;
    const migrated = { ...object, status: { ...status, boards } };
    return migrated;
  },
};

function migrateGroup(group: Group): Group {
  // Release 0.9.0 gave this state to boards that were too old. Like refused ones, they have not got the order.
  if (group.state === "Unable") return { ...group, state: "Refused" };
  // It knew its own verdict only by this sentence.
  const isVerdict = group.message === "it had not taken the job by its starting deadline";
  return isVerdict && group.isOverdue === undefined ? { ...group, isOverdue: true } : group;
}
