/** Sorts numbers within names by value: pi-2 comes before pi-10. */
const collator = new Intl.Collator("en", { numeric: true });

export function compareNames(one: string, other: string): number {
  return collator.compare(one, other);
}

export function sortByName<T>(items: Iterable<T>, nameOf: (item: T) => string): readonly T[] {
  return Array.from(items).sort((one, other) => collator.compare(nameOf(one), nameOf(other)));
}
