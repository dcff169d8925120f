/** A range of numbers to allocate from. The lower band is left for clients that choose a number themselves. */
import type { Random } from "#lib/random.ts";

export interface NumberRange {
  readonly first: number;
  /** The last number, inclusive. */
  readonly last: number;
  /** The size of the lower band, from which numbers are allocated only when all others are in use. */
  readonly staticCount: number;
}

export interface BandRule {
  /** The size of the band is the size of the range divided by this number. */
  readonly divisor: number;
  /** The band's minimum size; `most` is its maximum. A range that is no larger than `least` has no band. */
  readonly least: number;
  readonly most: number;
}

/** The size of the static band in a range of `size` numbers, as Kubernetes computes it. */
export function staticBandSize(size: number, { divisor, least, most }: BandRule): number {
  if (size <= least) return 0;
  return Math.min(Math.max(least, Math.floor(size / divisor)), most);
}

export function isInRange({ first, last }: NumberRange, number: number): boolean {
  return number >= first && number <= last;
}

/**
 * Picks a free number, or undefined if the range is full. The choice is random, so that concurrent voters rarely pick
 * the same number and a released number is not reused immediately.
 */
export function chooseFreeNumber(
  { first, last, staticCount }: NumberRange,
  isTaken: (number: number) => boolean,
  random: Random,
): number | undefined {
  const upper = first + staticCount;
  return chooseBetween(upper, last, isTaken, random) ?? chooseBetween(first, upper - 1, isTaken, random);
}

function chooseBetween(
  first: number,
  last: number,
  isTaken: (number: number) => boolean,
  random: Random,
): number | undefined {
  const count = last - first + 1;
  if (count <= 0) return undefined;
  const start = random.below(count);
  for (let step = 0; step < count; step += 1) {
    const number = first + ((start + step) % count);
    if (!isTaken(number)) return number;
  }
  return undefined;
}
