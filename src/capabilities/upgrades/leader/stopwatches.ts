/** Measures how long values have been unchanged, by the leader's monotonic clock. A new leader starts at zero. */
export class Stopwatches {
  #since = new Map<string, { readonly value: string; readonly atMs: number }>();

  /** Takes all current values, and returns the age of each by its key. */
  read(values: Iterable<readonly [key: string, value: string]>, nowMs: number): (key: string) => number {
    const since = new Map<string, { readonly value: string; readonly atMs: number }>();
    for (const [key, value] of values) {
      const known = this.#since.get(key);
      since.set(key, known?.value === value ? known : { value, atMs: nowMs });
    }
    this.#since = since;
    return (key) => nowMs - (since.get(key)?.atMs ?? nowMs);
  }
}
