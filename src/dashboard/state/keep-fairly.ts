/**
 * Drops old lines until at most `linesMax` are left. They come from the logs that have the most, so that one that floods
 * pushes out no line of a quiet one.
 */
export function keepFairly<Line extends { readonly origin?: string }>(
  lines: readonly Line[],
  linesMax: number,
): Line[] {
  const counts = new Map<string | undefined, number>();
  for (const { origin } of lines) counts.set(origin, (counts.get(origin) ?? 0) + 1);
  const share = findShare([...counts.values()], linesMax);
  return lines.filter(({ origin }) => {
    const fromHere = counts.get(origin) ?? 0;
    counts.set(origin, fromHere - 1);
    return fromHere <= share;
  });
}

/** The most lines that one log may keep. What small logs leave unused goes to the larger ones. */
function findShare(counts: readonly number[], linesMax: number): number {
  let left = linesMax;
  for (const [index, count] of counts.toSorted((one, other) => one - other).entries()) {
    const share = Math.floor(left / (counts.length - index));
    if (count > share) return share;
    left -= count;
  }
  return linesMax;
}
