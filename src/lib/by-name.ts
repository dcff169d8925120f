/** Sorts numbers within names by value: pi-2 comes before pi-10. */

/** Made at its first use, because its tables cost a board memory. */
let collator: Intl.Collator | undefined;

export function compareNames(one: string, other: string): number {
  collator ??= new Intl.Collator("en", { numeric: true });
  return collator.compare(one, other);
}

export function sortByName<T>(items: Iterable<T>, nameOf: (item: T) => string): readonly T[] {
  return Array.from(items).sort((one, other) => compareNames(nameOf(one), nameOf(other)));
}
