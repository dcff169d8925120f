/** Measures the waits of orders. No time is stored, because the clocks of voters may differ: a new leader counts from zero. */
export class Waits {
  readonly #nowMs: () => number;
  readonly #begun = new Map<string, { readonly waitsFor: string; readonly sinceMs: number }>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Returns the `waitedMs` of the order's next step. */
  read(key: string): (waitsFor: string) => number {
    const begun = this.#begun.get(key);
    const waitedMs = begun === undefined ? 0 : this.#nowMs() - begun.sinceMs;
    return (waitsFor) => (waitsFor === begun?.waitsFor ? waitedMs : 0);
  }

  /** Call this after each step. */
  note(key: string, waitsFor: string | undefined): void {
    if (waitsFor === undefined) this.#begun.delete(key);
    else if (waitsFor !== this.#begun.get(key)?.waitsFor) this.#begun.set(key, { waitsFor, sinceMs: this.#nowMs() });
  }
}
