/** Pins keep boards on a revision of a DaemonSet. This file reads them, and makes the patches that change them. */
import { z } from "zod";
import { type AnnotatedObject, defineJsonAnnotation } from "../../../../api/meta/json-annotation.ts";
import { timeValue } from "../../../../api/meta/time.ts";
import { pinnedBoardsAnnotation } from "../../../../api/rules/manifests/kept-versions.ts";
import { memoize } from "../../../../lib/memoize.ts";

export const pinnedBoardsMax = 1_000;

const storedSchema = z.array(z.object({ boards: z.array(z.string()), version: z.string(), since: timeValue }));
export const pinnedBoards = defineJsonAnnotation(pinnedBoardsAnnotation, storedSchema);

export interface BoardPin {
  /** The revision's `controller-revision-hash`. Its number would not do: an undo changes that. */
  readonly version: string;
  /** When the board was pinned to this version. The API server sets it. */
  readonly since: string;
}

export type BoardPins = ReadonlyMap<string, BoardPin>;

interface Pinnable extends AnnotatedObject {
  readonly metadata: AnnotatedObject["metadata"] & { readonly resourceVersion?: string | undefined };
}

const noPins: BoardPins = new Map();

/** Returns each pinned board's pin, by the board's name. Empty if the annotation is unreadable. */
export function readBoardPins(workload: AnnotatedObject): BoardPins {
  return workload.metadata.annotations?.[pinnedBoardsAnnotation] === undefined ? noPins : parsePins(workload);
}

const parsePins = memoize((workload: AnnotatedObject): BoardPins => {
  const entries = pinnedBoards.read(workload).value ?? [];
  return new Map(entries.flatMap(({ boards, ...pin }) => boards.map((board) => [board, pin])));
});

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
  return { metadata: { resourceVersion, annotations: { [pinnedBoardsAnnotation]: formatBoardPins(pins) ?? null } } };
}

export function unreadablePinsWarnings(workload: AnnotatedObject): readonly string[] {
  if (pinnedBoards.read(workload).state !== "unreadable") return [];
  return [
    `metadata.annotations[${pinnedBoardsAnnotation}] is unreadable, so no board is pinned: pin the boards again, or remove it with \`bramble rollout unpin --all-boards\``,
  ];
}
