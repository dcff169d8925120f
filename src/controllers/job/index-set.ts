/**
 * Sets of pod numbers, stored as ascending ranges. Their text has the format of `status.completedIndexes`: `1,3-5`.
 */

export type IndexSet = readonly (readonly [first: number, last: number])[];

export const noIndexes: IndexSet = [];

/** Parses a text such as `1,3-5`. Omits indexes that are `end` or higher. */
export function parseIndexSet(text: string, end: number): IndexSet {
  const ranges = Array.from(text.matchAll(/(\d{1,9})(?:-(\d{1,9}))?/g), ([, first, last]): [number, number] => [
    Number(first),
    Math.min(Number(last ?? first), end - 1),
  ]);
  return mergeRanges(ranges.filter(([first, last]) => first <= last));
}

export function formatIndexSet(set: IndexSet): string {
  // Two adjacent numbers are listed separately, as in Kubernetes: `1,2` but `1-3`.
  return set
    .map(([first, last]) => (first === last ? `${first}` : `${first}${last === first + 1 ? "," : "-"}${last}`))
    .join(",");
}

export function indexSetOf(indexes: Iterable<number>): IndexSet {
  return mergeRanges(Array.from(indexes, (index) => [index, index]));
}

export function union(...sets: readonly IndexSet[]): IndexSet {
  return mergeRanges(sets.flat());
}

export function countIndexes(set: IndexSet): number {
  return set.reduce((sum, [first, last]) => sum + last - first + 1, 0);
}

export function hasIndex(set: IndexSet, index: number): boolean {
  return set.some(([first, last]) => first <= index && index <= last);
}

/** The number of elements that both sets contain. */
export function countCommonIndexes(one: IndexSet, other: IndexSet): number {
  // |A ∩ B| = |A| + |B| - |A ∪ B|
  return countIndexes(one) + countIndexes(other) - countIndexes(union(one, other));
}

/** The lowest `count` numbers below `end` that are not in the set. */
export function firstMissingIndexes(set: IndexSet, count: number, end: number): number[] {
  const missing: number[] = [];
  let next = 0;
  for (const [first, last] of [...set, [end, end] as const]) {
    for (; next < Math.min(first, end) && missing.length < count; next += 1) missing.push(next);
    next = Math.max(next, last + 1);
  }
  return missing;
}

function mergeRanges(ranges: readonly (readonly [number, number])[]): IndexSet {
  const result: [number, number][] = [];
  for (const [first, last] of ranges.toSorted((one, other) => one[0] - other[0])) {
    const previous = result.at(-1);
    if (previous === undefined || first > previous[1] + 1) result.push([first, last]);
    else previous[1] = Math.max(previous[1], last);
  }
  return result;
}
