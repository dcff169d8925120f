/** The shortest of the times to wait; undefined if there is none. */
export function shortestWaitMs(waitsMs: readonly (number | undefined)[]): number | undefined {
  const known = waitsMs.filter((waitMs) => waitMs !== undefined);
  return known.length === 0 ? undefined : Math.min(...known);
}
