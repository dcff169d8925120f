/** Measures how long values have been unchanged, by the leader's monotonic clock. A new leader starts at zero. */
export class Stopwatches {
  #since = new Map<string, { readonly value: string; readonly atMs: number }>();

  /** Records the current values. Returns a function that gives the time since the value of a key last changed. */
  update(values: Iterable<readonly [key: string, value: string]>, nowMs: number): (key: string) => number {
    const since = new Map<string, { readonly value: string; readonly atMs: number }>();
    for (const [key, value] of values) {
      const known = this.#since.get(key);
      since.set(key, known?.value === value ? known : { value, atMs: nowMs });
    }
    this.#since = since;
    return (key) => nowMs - (since.get(key)?.atMs ?? nowMs);
  }
}
