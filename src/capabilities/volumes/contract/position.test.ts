import { expect, it } from "vitest";
import type { Position } from "#api/kinds/data-position.ts";
import { seededRandom } from "#lib/random.ts";
import {
  beginChosenBranch,
  beginLineage,
  byProgress,
  comparePositions,
  formatPosition,
  isAhead,
  isAtLeast,
  mayReplace,
  parsePosition,
  stepPosition,
  stepPositionSince,
} from "./position.ts";

/** Takes one step on each of the branches, whose marks are single letters. */
const after = (position: Position, marks: string) => [...marks].reduce(stepPosition, position);
const first = beginLineage("a");

it.each<[string, Position | undefined, Position | undefined, string]>([
  ["the same step", after(first, "ab"), after(first, "ab"), "same"],
  ["a later step", after(first, "aa"), after(first, "a"), "newer"],
  ["a clone from before a restart", after(first, "a"), after(first, "ab"), "older"],
  ["a clone that has counted to the same number", after(first, "bb"), after(first, "cc"), "diverged"],
  ["a clone that has counted further", after(first, "bbbb"), after(first, "c"), "diverged"],
  ["a promoted copy and the changes that it lacks", after(first, "b"), after(first, "a"), "diverged"],
  ["other data", beginLineage("b"), first, "unknown"],
  ["data without a position", undefined, first, "unknown"],
  ["a branch that is forgotten", after(first, "bcdefghijklmnop"), first, "unknown"],
])("orders %s", (_, one, other, order) => {
  expect(comparePositions(one, other)).toBe(order);
});

it("only a choice lets data replace changes that it lacks, and the next choice can go back", () => {
  const lost = after(first, "bbb");
  const clone = after(first, "cccccc");
  expect([mayReplace(clone, lost), mayReplace(lost, clone)]).toEqual([false, false]);
  const chosen = beginChosenBranch({ parent: clone, replaced: undefined, others: [lost] }, "d");
  expect([mayReplace(chosen, lost), isAtLeast(chosen, lost), mayReplace(lost, chosen)]).toEqual([true, false, false]);
  expect(mayReplace(beginChosenBranch({ parent: lost, replaced: undefined, others: [chosen] }, "e"), chosen)).toBe(
    true,
  );
});

it("a volume goes on after more restarts than its position can name, and that stays small", () => {
  const later = after(first, "bcdefghijklmnopqrstuvwxyz");
  expect([mayReplace(later, first), mayReplace(first, later)]).toEqual([true, false]);
  expect(later.parents).toHaveLength(12);
});

it("in random histories, data is at least as new as other data only if it has all its steps", () => {
  for (let seed = 1; seed <= 30; seed += 1) {
    const random = seededRandom(seed);
    const states = [{ position: first, steps: new Set([0]) }];
    for (let step = 1; step < 40; step += 1) {
      const from = states[Math.max(0, states.length - 1 - random.below(3))];
      if (from === undefined) continue;
      const isTip = states.findLast(({ position }) => position.mark === from.position.mark) === from;
      const mark = isTip && random.below(3) === 0 ? from.position.mark : `m${step}`;
      states.push({ position: stepPosition(from.position, mark), steps: new Set([...from.steps, step]) });
    }
    const pairs = states.flatMap((one) => states.map((other) => ({ one, other })));
    const wrong = pairs.filter(({ one, other }) => {
      const order = comparePositions(one.position, other.position);
      const isRight = isAtLeast(one.position, other.position) === one.steps.isSupersetOf(other.steps);
      const isSorted = !isAhead(one.position, other.position) || byProgress(one.position, other.position) < 0;
      return !isSorted || (order !== "unknown" && !isRight);
    });
    expect(wrong, `seed ${seed}`).toEqual([]);
    for (const { position } of states) expect(parsePosition(formatPosition(position))).toEqual(position);
  }
});

/** An instance of the data, with all the steps that it really has. */
interface Data {
  readonly position: Position;
  readonly steps: ReadonlySet<string>;
}

/** What a card has stored, and so what its clone has. */
interface Card extends Data {
  readonly byFleet: Position;
  readonly byKeepers: readonly (readonly Position[] | undefined)[];
}

function bootCard(card: Card, mark: string): Card {
  return { ...card, position: stepPositionSince(card.position, mark, card), steps: new Set(card.steps).add(mark) };
}

it("in random histories with clones, a card never replaces data that it lacks, and without clones it is never refused", () => {
  const verdicts = new Set<boolean>();
  for (let seed = 1; seed <= 60; seed += 1) {
    const random = seededRandom(seed);
    // A card that is the only voter takes the fleet's memory along, and so confirms each of its own steps.
    const isVoter = seed % 2 === 0;
    const hasClones = seed % 3 !== 0;
    let card: Card = { position: first, steps: new Set(), byFleet: first, byKeepers: [undefined, undefined] };
    const drawer = [card];
    const holders: (Data | undefined)[] = [undefined, undefined, card];
    for (let round = 0; round < 30; round += 1) {
      const boots = random.below(4) === 0 ? random.below(30) : 1;
      for (let boot = 0; boot < boots; boot += 1) {
        card = bootCard(card, `m${round}x${boot}`);
        if (isVoter) card = { ...card, byFleet: card.position };
      }
      if (random.below(4) === 0) drawer.push(card);
      if (hasClones && random.below(8) === 0) card = drawer.splice(random.below(drawer.length), 1, card)[0] ?? card;
      const index = random.below(isVoter ? 2 : 3);
      const stored = holders[index];
      const hasAll = stored === undefined || card.steps.isSupersetOf(stored.steps);
      const isAccepted = stored === undefined || mayReplace(card.position, stored.position);
      // A clone may have dropped the branch on which another card has left a copy. Then a person decides.
      if (!hasAll || !hasClones) expect(isAccepted, `seed ${seed}, round ${round}`).toBe(hasAll);
      verdicts.add(isAccepted);
      expect(card.position.parents.length).toBeLessThanOrEqual(12);
      if (!isAccepted) continue;
      const steps = [stored?.position ?? card.position, card.position];
      card =
        index === 2 ? { ...card, byFleet: card.position } : { ...card, byKeepers: card.byKeepers.with(index, steps) };
      const isPassCutOff = index < 2 && random.below(3) === 0;
      if (!isPassCutOff) holders[index] = card;
    }
  }
  expect(verdicts.size).toBe(2);
});

it("after a thousand boots without a link, a volume still updates its copies, and its clone does not", () => {
  const early = after(first, "bc");
  const late = after(first, "bcdefghijk");
  const seen = { byFleet: after(early, "d"), byKeepers: [[early], [late]] };
  let position = late;
  for (let boot = 0; boot < 1_000; boot += 1) position = stepPositionSince(position, `m${boot}`, seen);
  expect([early, late, seen.byFleet].map((other) => comparePositions(position, other))).toEqual(Array(3).fill("newer"));
  expect([after(late, "k"), after(late, "l")].map((other) => mayReplace(position, other))).toEqual([false, false]);
  expect(position.parents).toHaveLength(12);
});

it.each(["", "a.0.0", "a.0.0.b", "a.x.0.b-1", "a.0.0.b-1,c"])("reads no position from %j", (text) => {
  expect(parsePosition(text)).toBeUndefined();
});
