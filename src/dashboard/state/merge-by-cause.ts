import { compareNames } from "#lib/by-name.ts";

/** Presents a fault that several boards report in the same words as one entry. Pure. */

const boardsNamedMax = 3;

/**
 * Merges the items whose titles are `<board>: <message>` with the same message. The first one stands for the others,
 * with all boards in its title.
 */
export function mergeByCause<Item extends { readonly title: string }>(
  items: readonly Item[],
  boardOf: (item: Item) => string | undefined,
): Item[] {
  const messageOf = (item: Item) => {
    const prefix = `${boardOf(item)}: `;
    return item.title.startsWith(prefix) ? item.title.slice(prefix.length) : undefined;
  };
  return Array.from(Map.groupBy(items, (item) => messageOf(item) ?? item).values()).flatMap((group) => {
    const [first] = group;
    const boards = Array.from(new Set(group.map((item) => boardOf(item) ?? ""))).sort(compareNames);
    if (first === undefined || boards.length === 1) return group;
    const named = boards.length > boardsNamedMax ? `${boards.length} boards` : boards.join(", ");
    return { ...first, title: `${named}: ${messageOf(first)}` };
  });
}
