/** Keeps boards from reading the values of other boards through the API. */
import type { HiddenFromBoard } from "#apiserver/authorization/node/board-objects.ts";
import { isCopyName } from "../../contract/values/stamped-copies.ts";
import { selectsBoard, variantBaseName } from "../../contract/values/variant.ts";

/** Whether to hide the object: it is a stamped copy, a variant for other boards, or a variant overrides it on this board. */
export const hasValuesOfOtherBoards: HiddenFromBoard = (object, board, siblings) =>
  isCopyName(object.metadata.name) ||
  (variantBaseName(object) === undefined
    ? siblings.some((other) => variantBaseName(other) === object.metadata.name && selectsBoard(other, board))
    : !selectsBoard(object, board));
