/** Orders and advances the positions of a claim's data, without a clock (`docs/design/positions.md`). */
import type { BranchEnd, Position } from "#api/kinds/data-position.ts";

export type PositionOrder = "same" | "newer" | "older" | "diverged" | "unknown";

/** Limits the size of a position, which reports have for each directory in the trash. */
const parentsMax = 12;

/** The fleet's branch and the next ones, of which it may have heard just before the link was lost. */
const fleetBranchesMax = 6;

/** Orders two instances of data. `newer`: `one` has all of `other`, or has replaced it on a board that kept it. */
export function comparePositions(one: Position | undefined, other: Position | undefined): PositionOrder {
  if (one === undefined || other === undefined) return "unknown";
  if (contains(one, other)) return contains(other, one) ? "same" : "newer";
  if (contains(other, one)) return "older";
  const isKnown = one.lineage === other.lineage && !isBeforeParents(one, other) && !isBeforeParents(other, one);
  return isKnown ? "diverged" : "unknown";
}

/** Whether `one` has all of `other`, so that nothing is lost if it overwrites that. */
export function isAtLeast(one: Position | undefined, other: Position | undefined): boolean {
  const order = comparePositions(one, other);
  return order === "same" || order === "newer";
}

/**
 * Whether the claim may go on with `one` although `other` exists: it has all of that, comes from a later choice, or is
 * more branches ahead than it can name. Unless `isAtLeast` holds too, `other` must be kept.
 */
export function mayReplace(one: Position | undefined, other: Position | undefined): boolean {
  if (one === undefined || other === undefined) return false;
  if (isAtLeast(one, other)) return true;
  if (one.generation !== other.generation) return one.generation > other.generation;
  return one.lineage === other.lineage && isBeforeParents(other, one);
}

/**
 * Like `mayReplace`, for data of which no fleet's record says how it came about. A directory whose position was damaged
 * counts its choices anew, so these do not order two lineages.
 */
export function supersedes(one: Position | undefined, other: Position | undefined): boolean {
  return isAtLeast(one, other) || (one?.lineage === other?.lineage && mayReplace(one, other));
}

/** Whether `one` is known to be the better data to go on with. */
export function isAhead(one: Position | undefined, other: Position | undefined): boolean {
  return mayReplace(one, other) && comparePositions(one, other) !== "same";
}

/** Sorts the furthest position first. Agrees with `isAhead`, and orders all other pairs too, the same way each time. */
export function byProgress(one: Position, other: Position): number {
  const byMark = Number(one.mark > other.mark) - Number(one.mark < other.mark);
  return other.generation - one.generation || other.counter - one.counter || byMark;
}

/** The position of data that has none yet. `mark` is random. */
export function beginLineage(mark: string): Position {
  return { lineage: mark, generation: 0, mark, counter: 1, parents: [] };
}

/** The next position, on the branch `mark`. That begins here, unless it is the position's own. */
export function stepPosition(position: Position, mark: string): Position {
  if (position.mark === mark) return { ...position, counter: position.counter + 1 };
  return { lineage: position.lineage, generation: position.generation, ...beginBranch(mark, [position]) };
}

/** The last steps that others are known to have. */
export interface SeenSteps {
  readonly byFleet: BranchEnd | undefined;
  /** For each keeper, the steps at which its copy may be; undefined if that is unknown. */
  readonly byKeepers: readonly (readonly BranchEnd[] | undefined)[];
}

/**
 * Like `stepPosition`, but forgets a branch only when all others have got past it. Until then it keeps their branches,
 * and drops later ones without a trace. So the data cannot pass for a successor of what it lacks.
 */
export function stepPositionSince(position: Position, mark: string, seen: SeenSteps): Position {
  if (position.mark === mark) return stepPosition(position, mark);
  const ends = listBranchEnds(position);
  const needed = listNeededMarks(ends, seen);
  const spare = position.parents.filter((end) => !needed.has(end.mark));
  const dropped = spare.toReversed().slice(0, Math.max(0, ends.length - parentsMax));
  const steps = [seen.byFleet, ...seen.byKeepers.flat()];
  const passed = dropped.filter((end) => steps.every((step) => step !== undefined && step.counter > end.counter));
  const forgotten = Math.max(position.forgotten ?? 0, ...passed.map((end) => end.counter));
  const parents = ends.filter((end) => !dropped.includes(end));
  return { ...position, mark, counter: position.counter + 1, parents, ...(forgotten > 0 && { forgotten }) };
}

export interface Choice {
  /** The position of the chosen data, if it has one. */
  readonly parent: Position | undefined;
  /** The data that it replaces on the same board, which keeps that aside or in its trash. */
  readonly replaced: Position | undefined;
  /** The other known positions of the volume. */
  readonly others: readonly Position[];
}

/** The position of data that is chosen over all other known data. `mark` is random. */
export function beginChosenBranch({ parent, replaced, others }: Choice, mark: string): Position {
  const parents = [parent, replaced].filter((position) => position !== undefined);
  const known = [...others, ...parents.toReversed()];
  if (known[0] === undefined) return beginLineage(mark);
  const generation = 1 + Math.max(...known.map((position) => position.generation));
  return { lineage: known[0].lineage, generation, ...beginBranch(mark, parents) };
}

/** Writes a position with only letters, digits, dots and dashes, as the tag of a backup needs it. */
export function formatPosition({ lineage, generation, mark, counter, parents, forgotten = 0 }: Position): string {
  const ends = [{ mark, counter }, ...parents].map((end) => `${end.mark}-${end.counter}`);
  return [lineage, generation, forgotten, ...ends].join(".");
}

/** Reads the text of `formatPosition`; undefined for any other. */
export function parsePosition(text: string): Position | undefined {
  if (!/^[a-z0-9]+(\.\d{1,15}){2}(\.[a-z0-9]+-\d{1,15})+$/.test(text)) return undefined;
  const [lineage = "", generation, forgotten, ...ends] = text.split(".");
  const [own, ...parents] = ends.map((end) => {
    const [mark = "", counter] = end.split("-");
    return { mark, counter: Number(counter) };
  });
  const limit = forgotten === "0" ? {} : { forgotten: Number(forgotten) };
  return own && { lineage, generation: Number(generation), ...own, parents, ...limit };
}

export function toBranchEnd({ mark, counter }: BranchEnd): BranchEnd {
  return { mark, counter };
}

function listBranchEnds(position: Position): BranchEnd[] {
  return [toBranchEnd(position), ...position.parents];
}

/** The branches on which the fleet or a keeper may be. `ends` has the latest first. */
function listNeededMarks(ends: readonly BranchEnd[], { byFleet, byKeepers }: SeenSteps): Set<string> {
  const ofFleet = ends.filter(({ counter }) => counter >= (byFleet?.counter ?? 0)).slice(-fleetBranchesMax);
  const ofKeepers = byKeepers.flatMap((steps) => steps ?? []);
  return new Set([...ofFleet, ...ofKeepers].map(({ mark }) => mark));
}

function contains(one: Position, other: Position): boolean {
  return listBranchEnds(one).some(({ mark, counter }) => mark === other.mark && counter >= other.counter);
}

/** Whether `one` may lie on a branch that `other` has forgotten. */
function isBeforeParents(one: Position, other: Position): boolean {
  return one.counter <= (other.forgotten ?? 0);
}

function beginBranch(mark: string, parents: readonly Position[]): Omit<Position, "lineage" | "generation"> {
  const ends = parents.flatMap(listBranchEnds).sort((one, other) => other.counter - one.counter);
  const distinct = ends.filter((end, index) => ends.findIndex((first) => first.mark === end.mark) === index);
  const forgotten = Math.max(distinct[parentsMax]?.counter ?? 0, ...parents.map((parent) => parent.forgotten ?? 0));
  return {
    mark,
    counter: 1 + (ends[0]?.counter ?? 0),
    parents: distinct.slice(0, parentsMax),
    ...(forgotten > 0 && { forgotten }),
  };
}
