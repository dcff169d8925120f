/** Says what a changed value will do, and refuses one for a board that does not exist. */

import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { isForbidden } from "#client/refusal.ts";
import { readBooleanAnnotation } from "../../contract/annotations.ts";
import { listNamedBoards, restartAnnotation } from "../../contract/values/variant.ts";
import {
  describePinnedValues,
  describeStampedChange,
  hasStampedValues,
} from "../../contract/variables/describe-effects.ts";
import { readBoard, readBoards } from "./read-families.ts";

/** Throws `UsageError`. A user who may not read boards gets the API's warning instead. */
export async function requireNamedBoards(session: ObjectSession, selector: string): Promise<void> {
  for (const name of listNamedBoards(selector) ?? []) await readBoard(session, name).catch(ignoreForbidden);
}

export function ignoreForbidden(error: unknown): undefined {
  if (!isForbidden(error)) throw error;
}

/** `workloads` read the value. */
export async function announceChange(
  session: ObjectSession,
  workloads: readonly PlainObject[],
  selector: string,
): Promise<void> {
  for (const workload of workloads) session.io.out(`${describeChange(workload, selector)}\n`);
  if (workloads.every((workload) => readBoardPins(workload).size === 0)) return;
  const boards = await readBoards(session);
  for (const warning of new Set(workloads.flatMap((each) => describePinnedValues(each, selector, boards) ?? [])))
    session.io.err(`Warning: ${warning}\n`);
}

function describeChange(workload: PlainObject, selector: string): string {
  if (hasStampedValues(workload)) return describeStampedChange(workload, selector);
  const { name } = workload.metadata;
  return readBooleanAnnotation(workload, restartAnnotation) === true
    ? `The pods of ${name} whose values change restart, a few at a time.`
    : `The pods of ${name} get changed files within seconds, and changed variables at their next start.`;
}
