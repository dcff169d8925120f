/** The chance with which the story of a seed is made. */
import { assert } from "#lib/assert.ts";
import { type Random, seededRandom } from "#lib/random.ts";

export class Dice {
  readonly #random: Random;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  chance(share: number): boolean {
    return this.#random.next() < share;
  }

  between(least: number, most: number): number {
    return least + this.#random.below(most + 1 - least);
  }

  pick<const T>(choices: readonly T[]): T {
    assert(choices.length > 0, "there is something to choose from");
    return choices[this.#random.below(choices.length)] as T;
  }

  some<T>(choices: readonly T[], count: number): T[] {
    const left = [...choices];
    return Array.from({ length: Math.min(count, left.length) }).flatMap(() =>
      left.splice(this.#random.below(left.length), 1),
    );
  }
}
