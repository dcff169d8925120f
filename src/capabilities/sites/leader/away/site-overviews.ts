/** Describes each site: its boards, and what it could do without its uplink. Pure. */

import type { Site } from "#api/board-sites.ts";
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { formatTime } from "#api/meta/time.ts";
import { compareNames } from "#lib/by-name.ts";
import type { SiteApplication, SiteOverview } from "#protocol/telemetry/site-overview.ts";
import type { FleetView } from "#telemetry/topics/fleet-view.ts";
import { type Application, isOwnApplication } from "#telemetry/verdicts/application.ts";
import { findSiteAlertDelayMs } from "../../contract/alert-delay.ts";
import { type Standby, unknownReason } from "../../contract/standby.ts";
import type { SitesPlan } from "./plan.ts";

export interface SiteSources {
  readonly view: FleetView;
  readonly applications: readonly Application[];
  readonly findStandby: (pod: Pod) => Standby | undefined;
}

export function describeSite(site: Site<Node>, { absences }: SitesPlan, sources: SiteSources): SiteOverview {
  const { view, applications, findStandby } = sources;
  const names = site.boards.map(({ metadata }) => metadata.name).sort(compareNames);
  const voters = view.voters.filter(({ role }) => role === "voter").map(({ node }) => node);
  const absence = absences.get(names[0] ?? "");
  const isHere = (pod: Pod) => names.includes(pod.spec.nodeName ?? "") && !isPodFinished(pod);
  return {
    name: site.name,
    awaySince: absence?.kind === "away" ? formatTime(absence.sinceMs) : undefined,
    alertAfterMs: findSiteAlertDelayMs(site),
    hasMajority: voters.filter((voter) => names.includes(voter)).length > voters.length / 2,
    boards: names.map((name) => ({
      name,
      isOnline: view.presence(name).state === "online",
      isVoter: voters.includes(name),
      reachedBy: absences.get(name)?.observer,
    })),
    applications: applications.filter(isOwnApplication).flatMap(({ namespace, resource, name, pods: all }) => {
      const pods = all.filter(isHere);
      const boards = Array.from(new Set(pods.map(({ spec }) => spec.nodeName ?? ""))).sort(compareNames);
      if (boards.length === 0) return [];
      return { namespace, resource, name, boards, ...describeFailover(boards, pods.map(findStandby)) };
    }),
  };
}

/** `standbys` has one entry for each pod at the site. */
function describeFailover(
  boards: readonly string[],
  standbys: readonly (Standby | undefined)[],
): Pick<SiteApplication, "survives" | "failover"> {
  const ready = standbys.flatMap((each) => (each?.status.ready === true && each.spec.standby) || []);
  if (ready.length === standbys.length) return { survives: true, failover: `${formatAlternatives(ready)} takes over` };
  if (boards.length > 1) return { survives: true, failover: "its pods on the other boards go on" };
  const lacking = standbys.filter((each) => each?.status.ready !== true);
  if (lacking.every(isUnseenStandby)) {
    const named = formatAlternatives(lacking.flatMap((each) => each?.spec.standby ?? []));
    return { failover: `unknown while ${boards[0]} is offline; its standby is ${named}` };
  }
  const problem = lacking.find((each) => !isUnseenStandby(each))?.status.message;
  return { survives: false, failover: `it stops: ${problem ?? "it has no standby"}` };
}

/** Whether a standby is named, but the fleet cannot judge it because the pod's board is offline. */
function isUnseenStandby(order: Standby | undefined): boolean {
  return order?.spec.standby !== undefined && order.status.reason === unknownReason;
}

function formatAlternatives(boards: readonly string[]): string {
  return Array.from(new Set(boards)).sort(compareNames).join(" or ");
}
