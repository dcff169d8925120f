/** Sorts the items of a table by one of its columns. */
import { compareNames } from "#lib/by-name.ts";

export type SortValue = string | number | undefined;

/** Sorts items, with texts in natural order (pi-2 before pi-10). Items without a value always come last. */
export function sortItems<T>(items: readonly T[], sortBy: (item: T) => SortValue, isDescending: boolean): readonly T[] {
  const valued = items.map((item) => ({ item, value: sortBy(item) }));
  const texts = new Set(valued.flatMap(({ value }) => (typeof value === "string" ? [value] : [])));
  // Natural comparison is slow, so each distinct text is ranked only once.
  const rank = new Map([...texts].sort(compareNames).map((text, index) => [text, index]));
  const sizeOf = (value: SortValue) => (typeof value === "string" ? rank.get(value) : value) ?? 0;
  const direction = isDescending ? -1 : 1;
  return [
    ...valued
      .filter(({ value }) => value !== undefined)
      .sort((one, other) => direction * (sizeOf(one.value) - sizeOf(other.value))),
    ...valued.filter(({ value }) => value === undefined),
  ].map(({ item }) => item);
}
