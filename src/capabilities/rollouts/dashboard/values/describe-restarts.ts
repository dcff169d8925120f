/** Says whether and where the change of a variable restarts pods. Pure. */

import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { variantOfLabel } from "#api/rules/variant-label.ts";
import { describeDelay, describeRollout, isUpdatedOnDelete } from "#dashboard/link/change-workload.ts";
import { readBooleanAnnotation } from "../../contract/annotations.ts";
import { valuesOnBoard } from "../../contract/values/family.ts";
import { variantPriority } from "../../contract/values/resolve.ts";
import { formatValuesRef } from "../../contract/values/stamped-copies.ts";
import {
  type Board,
  listNamedBoards,
  nodesAnnotation,
  restartAnnotation,
  selectsBoard,
} from "../../contract/values/variant.ts";
import { formatNameList } from "../../contract/values/variant-faults.ts";
import {
  describePinnedValues,
  describeStampedChange,
  hasStampedValues,
} from "../../contract/variables/describe-effects.ts";
import type { Application } from "../../contract/variables/list-variables.ts";
import { allBoards } from "../../contract/variables/plan-value.ts";
import { needsRestartAnnotation, type VariableDecision } from "../../contract/variables/plan-variable.ts";

/** `boards` are those on which the application has pods; undefined if the user may not see pods or boards. */
export function describeRestarts(
  application: Application,
  decision: VariableDecision,
  selector: string,
  boards: readonly Board[] | undefined,
): string {
  const pins = readBoardPins(application.object);
  const reachable = boards?.filter(({ name }) => !pins.has(name) || listNamedBoards(selector) !== undefined);
  const restarts = describeRestartsOn(application, decision, selector, reachable);
  return [restarts, describePinnedValues(application.object, selector, boards)].filter(Boolean).join(" ");
}

function describeRestartsOn(
  application: Application,
  decision: VariableDecision,
  selector: string,
  boards: readonly Board[] | undefined,
): string {
  const { object } = application;
  const { source, stored } = decision;
  const isRestartOn =
    readBooleanAnnotation(object, restartAnnotation) === true || needsRestartAnnotation(object, selector, decision);
  if (source === undefined && stored !== undefined && hasStampedValues(object)) {
    const isImmediate = listNamedBoards(selector) !== undefined;
    return (isImmediate ? undefined : describeDelay(object)) ?? describeStampedChange(object, selector);
  }
  // OnDelete delays only new templates.
  if (isUpdatedOnDelete(object) && isRestartOn && source === undefined)
    return "The pods whose value changes restart, although the update strategy is OnDelete. Pods of an older template keep running.";
  const delay = describeDelay(object);
  if (delay !== undefined) return delay;
  if (source !== undefined || stored === undefined) return describeRollout(object);
  if (!isRestartOn)
    return `No pod restarts, because ${restartAnnotation} is off. Pods keep the old value until you choose Restart.`;
  if (boards === undefined) return "The pods whose value changes restart.";
  const reached = listReachedBoards(application, stored, selector, boards);
  if (reached.length === 0) return "No pod restarts, because none of the present pods gets this value.";
  const others = reached.length < boards.length ? " The others keep running." : "";
  return `The pods on ${formatNameList(reached)} restart.${others}`;
}

/** Lists the boards that match the selector, and have no value that is more specific. */
function listReachedBoards(
  { families }: Application,
  stored: NonNullable<VariableDecision["stored"]>,
  selector: string,
  boards: readonly Board[],
): string[] {
  const family = families.get(formatValuesRef(stored.ref));
  const metadata = { name: "", labels: { [variantOfLabel]: "" }, annotations: { [nodesAnnotation]: selector } };
  const priority = selector === allBoards ? -1 : variantPriority({ kind: stored.ref.kind, metadata });
  const isReached = (board: Board) => {
    const from = family && valuesOnBoard(family, board).find(({ key }) => key === stored.key)?.from;
    const isOverridden = from !== undefined && from !== family?.base && variantPriority(from) > priority;
    return !isOverridden && (selector === allBoards || selectsBoard({ metadata }, board));
  };
  return boards.filter(isReached).map(({ name }) => name);
}
