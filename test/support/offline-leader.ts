/** The leader's work without a real voter. It reaches no registry, certificate authority or board. */

import { defaultServiceRange } from "#api/services/service-range.ts";
import { applicationsLeader } from "#capabilities/applications/leader/reconcile.ts";
import { readRestoreRequest } from "#capabilities/backups/contract/restoring.ts";
import type { HeldReports } from "#capabilities/board-jobs/contract/run-table.ts";
import { boardJobsLeader } from "#capabilities/board-jobs/leader/reconcile.ts";
import { bridgesLeader } from "#capabilities/bridges/leader/reconcile.ts";
import { composeLeader } from "#capabilities/compose/leader/compose-leader.ts";
import { composeNetworksLeader } from "#capabilities/compose/leader/networks/networks-leader.ts";
import { devicesLeader } from "#capabilities/devices/leader/devices-leader.ts";
import { noRegistry } from "#capabilities/images/leader/image-pinner.ts";
import { imagesLeader } from "#capabilities/images/leader/images-leader.ts";
import { ingressLeader } from "#capabilities/ingress/leader/ingress-leader.ts";
import { namesLeader } from "#capabilities/names/leader/names-leader.ts";
import { rolloutsLeader } from "#capabilities/rollouts/leader/rollouts-leader.ts";
import { awayLeader } from "#capabilities/sites/leader/away/away-leader.ts";
import { standbysLeader } from "#capabilities/sites/leader/standbys/standbys-leader.ts";
import { createTheftFinder } from "#capabilities/theft/leader/stolen-revisions.ts";
import { theftLeader } from "#capabilities/theft/leader/theft-leader.ts";
import { mayBeOnTrial } from "#capabilities/upgrades/contract/board-report.ts";
import { volumesLeader } from "#capabilities/volumes/leader/volumes-leader.ts";
import type { Controller } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { ControllerExtension, LeaderContext } from "#controllers/controller-extension.ts";
import { makeControllers } from "#controllers/start-controllers.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { volumeAdditions } from "#daemon/lists/volume-additions.ts";
import { createFolderTakeover } from "#migrations/per-board-claims/folder-takeover.ts";
import { schedulerController } from "#scheduler/scheduler.ts";
import type { SchedulerExtension } from "#scheduler/scheduler-plugin.ts";
import { SimulatedAuthority } from "#test/support/capabilities/ingress/leader/certificates/simulated-authority.ts";

type Facts = Pick<LeaderContext, "caPem" | "apiServers" | "timeMs"> &
  Partial<Pick<LeaderContext, "presence">> & { readonly jobReports?: HeldReports };

const noReports: HeldReports = { reportOf: () => undefined, onChange: () => () => {} };

/** Has the extensions of `src/daemon/lists/controllers.ts`, apart from those that need a voter's store. */
export function offlineLeader(
  context: ControllerContext,
  facts: Facts,
): { readonly controllers: readonly Controller[]; readonly scheduler: Controller } {
  const leader = {
    ...context,
    kinds: builtInKinds,
    presence: { state: () => "present" as const, isSilent: () => false, onChange: () => () => {} },
    podCidr: "10.42.0.0/16",
    serviceRange: defaultServiceRange,
    keptPorts: [],
    boardStreams: { open: () => Promise.reject(new Error("this leader reaches no boards")) },
    ...facts,
  };
  const extensions: readonly (ControllerExtension & SchedulerExtension)[] = [
    rolloutsLeader(leader, createTheftFinder(leader.informers)),
    composeLeader(leader, createFolderTakeover),
    composeNetworksLeader(leader),
    devicesLeader(leader),
    namesLeader(leader),
    ingressLeader(leader, new SimulatedAuthority(), () => undefined),
    volumesLeader(leader, volumeAdditions),
    imagesLeader(leader, noRegistry),
    standbysLeader(leader),
    bridgesLeader(leader),
    awayLeader(leader, "b1"),
    theftLeader(leader),
    applicationsLeader(leader),
    boardJobsLeader(leader, facts.jobReports ?? noReports, new AbortController().signal),
    {
      controllers: [],
      hooks: { mayRestartSlowly: mayBeOnTrial },
      scheduling: { isFilledOnBoard: (claim) => readRestoreRequest(claim) !== undefined },
    },
  ];
  const scheduler = schedulerController(leader, extensions);
  return { controllers: [...makeControllers(leader, extensions, scheduler.createBound)], scheduler };
}
