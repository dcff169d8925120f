/** Adds sites to the telemetry: the verdict Unknown, one problem for a site that is away, and `bramble sites`. */
import type { Pod } from "#api/kinds/pod.ts";
import { formatTime, parseTime } from "#api/meta/time.ts";
import { objectKey } from "#client/object-cache.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import type { FleetView } from "#telemetry/topics/fleet-view.ts";
import { standbyResource } from "../../contract/standby.ts";
import { describeAbsence } from "./describe-absence.ts";
import { planSites } from "./plan.ts";
import { describeSite } from "./site-overviews.ts";
import { mergeSiteTroubles } from "./site-troubles.ts";

export const awayTelemetry: TelemetryExtension = ({ ownBoard, informers }) => {
  const standbys = informers.for(standbyResource).cache;
  const findStandby = (pod: Pod) => {
    const standby = standbys.get(objectKey(pod));
    return standby?.spec.podUid === pod.metadata.uid ? standby : undefined;
  };
  const planFor = ({ nodes, presence, nowMs }: Pick<FleetView, "nodes" | "presence" | "nowMs">) =>
    planSites({
      nodes,
      ownBoard,
      isOnline: (board) => presence(board).state === "online",
      changedMs: (board) => parseTime(presence(board).since ?? ""),
      nowMs,
    });
  return {
    findUnknownBoards: (view) =>
      new Map(
        Array.from(planFor(view).absences, ([board, absence]) => [
          board,
          { since: formatTime(absence.sinceMs), reason: describeAbsence(board, absence) },
        ]),
      ),
    findInFleet: (found, view) =>
      mergeSiteTroubles(found, planFor(view), [...view.applications, ...(view.projects ?? [])]),
    overviewFields(view, applications) {
      const plan = planFor(view);
      return { sites: plan.sites.map((site) => describeSite(site, plan, { view, applications, findStandby })) };
    },
  };
};
