export interface CacheLimits {
  /** The maximum number of entries. A full cache is cleared completely. */
  readonly keptMax: number;
  /** The maximum length of a text whose result is cached. By default there is no limit. */
  readonly lengthMax?: number;
}

/** Limits for caching the paths and quantities that each request parses several times. */
const shortTexts: CacheLimits = { keptMax: 256, lengthMax: 256 };

/**
 * Memoizes `read`; callers share the cached results. The key is `text` alone, so it must determine the other arguments.
 * Neither `undefined` nor an exception is cached.
 */
export function memoizeByText<Result, More extends readonly unknown[] = []>(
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
