/** Keeps boards from reading the values of other boards through the API. */
import type { HiddenFromBoard } from "../../../../apiserver/authorization/node/board-objects.ts";
import { selectsBoard, variantBaseName } from "../../contract/values/variant.ts";

/** True for a variant that does not select the board, and for a base whose values a variant replaces on the board. */
export const hasValuesOfOtherBoards: HiddenFromBoard = (object, board, siblings) =>
  variantBaseName(object) === undefined
    ? siblings.some((other) => variantBaseName(other) === object.metadata.name && selectsBoard(other, board))
    : !selectsBoard(object, board);
