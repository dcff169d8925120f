import { compareNames } from "./by-name.ts";

/** Lists names in their natural order, as in `pi-2, pi-10 and 3 more`. */
export function formatBoardNames(boards: readonly string[], namesMax = 20): string {
  const more = boards.length - namesMax;
  return `${boards.toSorted(compareNames).slice(0, namesMax).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}
