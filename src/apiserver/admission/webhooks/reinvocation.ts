/** Tracks the webhooks and policies that must run again because the object changed after their call. */
export class Reinvocation<Asked> {
  /** Whether a second round is needed, because a webhook or policy has changed the object. */
  isNeeded = false;
  readonly #asked = new Set<Asked>();
  readonly #outdated = new Set<Asked>();

  recordCall(one: Asked): void {
    this.#asked.add(one);
  }

  recordChange(): void {
    this.isNeeded = true;
    for (const one of this.#asked) this.#outdated.add(one);
    this.#asked.clear();
  }

  needsReinvocation(one: Asked): boolean {
    return this.#outdated.has(one);
  }
}
