/** Tells of the pinned boards that a variable's value does not reach. Pure. */
import type { AnnotatedObject } from "#api/meta/json-annotation.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { variantOfLabel } from "#api/rules/variant-label.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { type Board, nodesAnnotation, selectsBoard } from "../values/variant.ts";
import { allBoards } from "./plan-value.ts";

/** Returns undefined if the selector has no pinned board. Boards that are not among `known` match only by their names. */
export function describePinnedValues(
  workload: AnnotatedObject,
  selector: string,
  known: readonly Board[] = [],
): string | undefined {
  const metadata = { name: "", labels: { [variantOfLabel]: "" }, annotations: { [nodesAnnotation]: selector } };
  const pinned = Array.from(readBoardPins(workload).keys()).filter(
    (name) =>
      selector === allBoards || selectsBoard({ metadata }, known.find((board) => board.name === name) ?? { name }),
  );
  if (pinned.length === 0) return undefined;
  return `Pinned boards keep their earlier values until you unpin them: ${formatBoardNames(pinned)}.`;
}
