import { formatBoardNames } from "#lib/board-names.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type BoardGroup, stateWords } from "../contract/board-settings-status.ts";

/** One line for each group of boards, and one for its cause. So hundreds of boards fit on a screen. */
export function formatGroups(groups: readonly BoardGroup[]): string {
  return groups
    .map(({ state, message, names }) => {
      const cause = message === undefined ? "" : `    ${toOneLine(message, 600)}\n`;
      return `  ${names.length} ${stateWords[state]}: ${formatBoardNames(names)}\n${cause}`;
    })
    .join("");
}
