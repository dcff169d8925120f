import type { Random } from "#lib/random.ts";

const wholes = 2 ** 32;

/** Cryptographic random numbers from the browser, without bias. */
export const secureRandom: Random = {
  next: () => randomUint32() / wholes,
  below(bound) {
    const limit = wholes - (wholes % bound);
    for (;;) {
      const drawn = randomUint32();
      if (drawn < limit) return drawn % bound;
    }
  },
};

function randomUint32(): number {
  return crypto.getRandomValues(new Uint32Array(1))[0] ?? 0;
}
