/** Decides which items may wait for the board's next report. Each report costs the voter messages, and each status a write. */

import { podStatusSchema } from "#api/kinds/pod-status.ts";
import type { ReportItem } from "#protocol/board-link.ts";

/** How long an item waits for another report. Most pods whose images are there start within this time. */
export const passingMsMax = 2_000;

/** The pod's status shows the same. Any other event may be the only record of something, and a stop would lose it. */
const progressReasons: ReadonlySet<unknown> = new Set(["Pulling", "Pulled", "Created", "Started", "Killing"]);
const startingReasons: ReadonlySet<string | undefined> = new Set(["ContainerCreating", "PodInitializing"]);

/** Whether the item only tells of progress. Warnings, and all states that a controller or a person acts on, do not wait. */
export function isPassingItem(item: ReportItem): boolean {
  if (item.type === "event") return item.event["type"] === "Normal" && progressReasons.has(item.event["reason"]);
  // The API has no static pod until its first status arrives.
  return item.type === "podStatus" && item.mirror === undefined && isAboutToStart(item.status);
}

/** Whether no container of the pod has run yet, and nothing holds one back. */
function isAboutToStart(status: Readonly<Record<string, unknown>>): boolean {
  if (status["phase"] !== "Pending") return false;
  const { initContainerStatuses = [], containerStatuses = [] } = podStatusSchema.safeParse(status).data ?? {};
  const containers = [...initContainerStatuses, ...containerStatuses];
  return (
    containers.length > 0 &&
    containers.every(
      ({ state: { waiting }, containerID }) =>
        startingReasons.has(waiting?.reason) && waiting?.message === undefined && containerID === undefined,
    )
  );
}
