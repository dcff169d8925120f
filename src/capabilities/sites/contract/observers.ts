/** Boards that still have a link check whether a lost board of their site is alive. They are its observers. */
import { z } from "zod";
import type { Site } from "#api/board-sites.ts";
import type { Node } from "#api/kinds/node.ts";
import { findCondition } from "#api/meta/condition.ts";
import { defineBoardReport } from "#api/meta/json-annotation.ts";
import { meteredAnnotation } from "#capabilities/images/contract/image-settings.ts";

/** On Nodes, by the board: whether it still reaches the boards of its site that have lost their link to the voters. */
export const observerReportAnnotation = "bramble.io/observer-report";

/** `lostTime` repeats the request's, so that a report about an earlier loss does not count. */
const sightingSchema = z.object({ board: z.string(), lostTime: z.string(), isAlive: z.boolean() });
export type Sighting = z.infer<typeof sightingSchema>;
export const observerReport = defineBoardReport(observerReportAnnotation, z.array(sightingSchema));

/** The object in an observer's slice that asks it about one board. It has that board's name, and is not stored. */
export const lostBoardKind = "LostBoard";
export const lostBoardSchema = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.object({ lostTime: z.string(), podCidr: z.string() }),
});
export type LostBoard = z.infer<typeof lostBoardSchema>;

/** Each observer writes to its Node, so a large site must not ask all its boards. */
const observersMax = 2;

/** Whether the Node's board is connected to a voter, as far as the leader has recorded. It need not be Ready. */
export function isConnected({ status }: Node): boolean {
  return (findCondition(status.conditions, "Ready")?.status ?? "Unknown") !== "Unknown";
}

/** Returns when the leader recorded the loss of the board; undefined while it is connected. */
export function readLostTime({ status }: Node): string | undefined {
  const ready = findCondition(status.conditions, "Ready");
  return ready?.status === "Unknown" ? ready.lastTransitionTime : undefined;
}

/** Metered boards come last, because an observer probes for as long as the board is lost. */
export function chooseObservers({ boards }: Site<Node>): readonly Node[] {
  const rank = ({ metadata }: Node) => Number(metadata.annotations?.[meteredAnnotation] === "true");
  const connected = boards.filter(isConnected);
  return connected.sort((one, other) => rank(one) - rank(other)).slice(0, observersMax);
}

/** Returns the reports of these observers about the current loss of the board. */
export function listSightings(lost: Node, observers: readonly Node[]): { observer: string; isAlive: boolean }[] {
  const lostTime = readLostTime(lost);
  return observers.flatMap((observer) =>
    (observerReport.read(observer).value ?? [])
      .filter((each) => each.board === lost.metadata.name && each.lostTime === lostTime)
      .map(({ isAlive }) => ({ observer: observer.metadata.name, isAlive })),
  );
}
