/** Says what the change of a value does to a workload. `bramble values` and the dashboard share it. Pure. */

import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { stampsValues } from "../annotations.ts";
import { type Board, listNamedBoards, matchesSelector } from "../values/variant.ts";
import { allBoards } from "./plan-value.ts";

export function hasStampedValues({ kind, metadata, spec }: PlainObject): boolean {
  const { template } = Object(spec);
  const workload = { kind, metadata, spec: { template: { metadata: template?.metadata ?? {} } } };
  return template !== undefined && stampsValues(workload) === true;
}

/** Describes a change that leaves the template of a workload with stamped values as it is. */
export function describeStampedChange({ metadata: { name } }: PlainObject, selector: string): string {
  const boards = listNamedBoards(selector);
  if (boards !== undefined)
    return `This applies at once on ${formatBoardNames(boards)}, unless the board is offline or says "not now", and restarts only ${name} there. If that then fails, the board takes the value back.`;
  if (selector === allBoards) return `This is a new revision of ${name}, which follows its rules for rollouts.`;
  return `This is rolled out to the group as a revision of ${name}, with its stages and approvals, after any rollout that is under way.`;
}

/** Names the pinned boards that a value does not reach; undefined if there are none. `known` are the boards with their labels. */
export function describePinnedValues(
  workload: PlainObject,
  selector: string,
  known: readonly Board[] = [],
): string | undefined {
  if (listNamedBoards(selector) !== undefined) return undefined;
  const pinned = Array.from(readBoardPins(workload).keys()).filter((name) =>
    matchesSelector(selector, known.find((board) => board.name === name) ?? { name }),
  );
  if (pinned.length === 0) return undefined;
  return `Pinned boards keep their earlier values until you unpin them: ${formatBoardNames(pinned)}.`;
}
