/** Makes the patch that pins and unpins boards. Pure. */
import type { AnnotatedObject } from "#api/meta/json-annotation.ts";
import { type BoardPin, pinnedBoards, readBoardPins } from "#api/rules/daemon-set/board-pins.ts";

export const pinnedBoardsMax = 1_000;

interface Pinnable extends AnnotatedObject {
  readonly metadata: AnnotatedObject["metadata"] & { readonly resourceVersion?: string | undefined };
}

/** Returns the annotation's text, in which boards with equal pins share an entry; undefined for no pins. */
export function formatBoardPins(
  pins: ReadonlyMap<string, Pick<BoardPin, "version"> & Partial<BoardPin>>,
): string | undefined {
  const groups = Map.groupBy(Array.from(pins.keys()).sort(), (board) => JSON.stringify(pins.get(board)));
  const entries = Array.from(groups.values(), (boards) => ({ boards, ...pins.get(boards[0] ?? "") }));
  return entries.length === 0 ? undefined : JSON.stringify(entries);
}

/**
 * Returns the merge patch that pins each board to its version, and unpins those with `undefined`. Other pins stay. If
 * the workload has changed since it was read, the API answers with a conflict.
 */
export function pinsPatch(workload: Pinnable, changes: ReadonlyMap<string, string | undefined>): object {
  const pins = new Map<string, Pick<BoardPin, "version">>(readBoardPins(workload));
  for (const [board, version] of changes) {
    if (version === undefined) pins.delete(board);
    else if (pins.get(board)?.version !== version) pins.set(board, { version });
  }
  const { resourceVersion } = workload.metadata;
  return { metadata: { resourceVersion, annotations: { [pinnedBoards.key]: formatBoardPins(pins) ?? null } } };
}
