import leven from "leven";

/** Returns the known word that is closest to a mistyped one; undefined if none is close. */
export function nearestWord(typed: string, known: readonly string[]): string | undefined {
  const [nearest] = known
    .map((word) => ({ word, distance: leven(normalizeWord(typed), normalizeWord(word)) }))
    .sort((a, b) => a.distance - b.distance);
  return nearest !== undefined && nearest.distance <= Math.max(2, typed.length / 3) ? nearest.word : undefined;
}

function normalizeWord(word: string): string {
  return word.toLowerCase().replaceAll(/[-_]/g, "");
}
