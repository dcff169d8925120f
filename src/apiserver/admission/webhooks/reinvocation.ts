/** Tracks the webhooks and policies that must run again because the object changed after their call. */
export class Reinvocation<Asked> {
  /** Whether a second round is needed, because a webhook or policy has changed the object. */
  isNeeded = false;
  readonly #asked = new Set<Asked>();
  readonly #outdated = new Set<Asked>();

  asked(one: Asked): void {
    this.#asked.add(one);
  }

  changed(): void {
    this.isNeeded = true;
    for (const one of this.#asked) this.#outdated.add(one);
    this.#asked.clear();
  }

  includes(one: Asked): boolean {
    return this.#outdated.has(one);
  }
}
