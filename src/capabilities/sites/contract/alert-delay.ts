/** The setting of how long a site may be away before that is a problem. */

import type { Site } from "#api/board-sites.ts";
import type { AnnotatedObject } from "#api/meta/json-annotation.ts";
import { parseDurationMs } from "#lib/duration-text.ts";

/** On Nodes: how long the board's site may be away without an alert, as in `2h`. The longest time of its boards counts. */
export const alertDelayAnnotation = "bramble.io/site-alert-after";

/** Returns the board's setting: 0 if it is absent or empty, and undefined if it is invalid. */
export function readAlertDelayMs({ metadata }: AnnotatedObject): number | undefined {
  const text = metadata.annotations?.[alertDelayAnnotation]?.trim().toLowerCase() ?? "";
  return text === "" || text === "0" ? 0 : parseDurationMs(text);
}

export function findSiteAlertDelayMs({ boards }: Site<AnnotatedObject>): number {
  return Math.max(...boards.map((board) => readAlertDelayMs(board) ?? 0));
}
