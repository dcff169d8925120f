export interface CacheLimits {
  /** A full cache is emptied at once. */
  readonly keptMax: number;
  /** The results for longer texts are not kept. Without it, a text may have any length. */
  readonly lengthMax?: number;
}

/** For the paths and amounts that several steps of each request read. */
const shortTexts: CacheLimits = { keptMax: 256, lengthMax: 256 };

/**
 * `read` with its latest results kept, which callers share. Results are found by `text` alone, so it must determine
 * the further arguments. Neither `undefined` nor an exception is kept.
 */
export function remembered<Result, More extends readonly unknown[] = []>(
  read: (text: string, ...more: More) => Result,
  { keptMax, lengthMax = Number.POSITIVE_INFINITY }: CacheLimits = shortTexts,
): (text: string, ...more: More) => Result {
  const kept = new Map<string, Result>();
  return (text, ...more) => {
    const known = kept.get(text);
    if (known !== undefined) return known;
    const result = read(text, ...more);
    if (result === undefined || text.length > lengthMax) return result;
    if (kept.size >= keptMax) kept.clear();
    kept.set(text, result);
    return result;
  };
}
