/** Finds the boards that explain failed connections between boards: one broken board fails with every other. */
import type { FleetBoard } from "./evidence.ts";

export interface Path {
  readonly from: string;
  readonly to: string;
  readonly error?: string;
}

export interface Blame {
  /** Boards that have no working path, and are themselves the cause. */
  readonly cutOff: readonly FleetBoard[];
  /** Failed paths that no single board explains. */
  readonly rest: readonly Path[];
}

/** Finds the boards that cause the failed paths. If no path works, as in a fleet of two, `isSuspect` picks them. */
export function blamePaths(
  boards: readonly FleetBoard[],
  paths: readonly Path[],
  isSuspect: (board: FleetBoard) => boolean,
): Blame {
  const failed = paths.filter(({ error }) => error !== undefined);
  const failing = boardsOnPaths(failed);
  const working = boardsOnPaths(paths.filter(({ error }) => error === undefined));
  const withoutPath = boards.filter(({ name }) => failing.has(name) && !working.has(name));
  const cutOff = working.size > 0 ? withoutPath : withoutPath.filter(isSuspect);
  const names = new Set(cutOff.map(({ name }) => name));
  return { cutOff, rest: failed.filter(({ from, to }) => !names.has(from) && !names.has(to)) };
}

export function boardsOnPaths(paths: readonly Path[]): ReadonlySet<string> {
  return new Set(paths.flatMap(({ from, to }) => [from, to]));
}
