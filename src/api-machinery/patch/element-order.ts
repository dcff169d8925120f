/**
 * Orders a merged list as Kubernetes does: the elements that a patch names come in its order. Another element comes before
 * one of them only if it stood before it already, so that new elements come first. Server-side apply puts them last.
 */
export function orderElements(
  elements: readonly unknown[],
  order: readonly unknown[],
  before: readonly unknown[],
  identityOf: (element: unknown) => unknown,
  newOnes: "first" | "last" = "first",
): unknown[] {
  const orderRanks = ranksOf(order);
  const beforeRanks = ranksOf(before);
  const rank = (ranks: ReadonlyMap<string, number>, element: unknown) => ranks.get(identityText(identityOf(element)));
  const named = elements
    .filter((element) => rank(orderRanks, element) !== undefined)
    .toSorted((a, b) => (rank(orderRanks, a) ?? 0) - (rank(orderRanks, b) ?? 0));
  const unnamed = elements.filter((element) => rank(orderRanks, element) === undefined);
  const ordered: unknown[] = [];
  let next = 0;
  for (const element of named) {
    const place = rank(beforeRanks, element);
    // Elements that came before this one stay before it.
    for (; next < unnamed.length; next += 1) {
      const other = rank(beforeRanks, unnamed[next]);
      if (place === undefined || other === undefined ? newOnes === "first" : place < other) break;
      ordered.push(unnamed[next]);
    }
    ordered.push(element);
  }
  return [...ordered, ...unnamed.slice(next)];
}

function ranksOf(identities: readonly unknown[]): ReadonlyMap<string, number> {
  return new Map(identities.map((identity, rank) => [identityText(identity), rank]));
}

function identityText(identity: unknown): string {
  return JSON.stringify(identity) ?? "";
}
