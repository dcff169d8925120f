/** Reads the pins that keep boards on a revision of a DaemonSet (docs/design/rollouts.md). */
import { z } from "zod";
import { memoize } from "#lib/memoize.ts";
import { type AnnotatedObject, defineJsonAnnotation } from "../../meta/json-annotation.ts";
import { timeValue } from "../../meta/time.ts";

/** On a DaemonSet: the boards that stay on a revision, as `bramble rollout pin` writes them. */
const pinnedBoardsAnnotation = "bramble.io/pinned-boards";

const storedSchema = z.array(z.object({ boards: z.array(z.string()), version: z.string(), since: timeValue }));
export const pinnedBoards = defineJsonAnnotation(pinnedBoardsAnnotation, storedSchema);

export interface BoardPin {
  /** The revision's `controller-revision-hash`. Its number would not do: an undo changes that. */
  readonly version: string;
  /** When the board was pinned to this version. The API server sets it. */
  readonly since: string;
}

export type BoardPins = ReadonlyMap<string, BoardPin>;

const noPins: BoardPins = new Map();

/** Returns each pinned board's pin, by the board's name. Empty if the annotation is unreadable. */
export function readBoardPins(workload: AnnotatedObject): BoardPins {
  return workload.metadata.annotations?.[pinnedBoardsAnnotation] === undefined ? noPins : parsePins(workload);
}

const parsePins = memoize((workload: AnnotatedObject): BoardPins => {
  const entries = pinnedBoards.read(workload).value ?? [];
  return new Map(entries.flatMap(({ boards, ...pin }) => boards.map((board) => [board, pin])));
});

interface BoundPod {
  readonly metadata: { readonly labels?: Readonly<Record<string, string>> | undefined };
  readonly spec: { readonly nodeName?: string | undefined };
}

/** Returns the pin of the pod's board, if the pod has the pinned version. */
export function findPinOfPod(pins: BoardPins, { metadata, spec }: BoundPod): BoardPin | undefined {
  const pin = pins.get(spec.nodeName ?? "");
  return pin?.version === metadata.labels?.["controller-revision-hash"] ? pin : undefined;
}
