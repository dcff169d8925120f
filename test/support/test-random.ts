/** The source of random choices for tests that do not count through seeds of their own. */
import { randomInt } from "node:crypto";
import { fnv1a } from "#lib/fnv.ts";
import { type Random, seededRandom } from "#lib/random.ts";
import { repetitions } from "./repetitions.ts";

const variable = "BRAMBLE_TEST_SEED";
const drawn = randomInt(2 ** 31);

/** The seed that `BRAMBLE_TEST_SEED` sets. Without it, each run draws one, unless it is a usual run and `usual` is given. */
export function testSeed(usual = drawn): number {
  return repetitions({ usual, long: drawn, variable });
}

/** Prints the seed. Each `subject` has a sequence of its own, so that the timing of one does not change another's choices. */
export function testRandom(subject: string): Random {
  console.log(`${variable}=${testSeed()} repeats the choice of ${subject}`);
  return seededRandom(testSeed() ^ fnv1a(subject));
}
