/** The leader's work without a real voter. It reaches no registry, certificate authority or board. */

import { runtimeTimeZone } from "../../src/api/rules/cron-job/time-zone.ts";
import { defaultServiceRange } from "../../src/api/services/service-range.ts";
import { applicationsLeader } from "../../src/capabilities/applications/leader/reconcile.ts";
import { readRestoreRequest } from "../../src/capabilities/backups/contract/restoring.ts";
import type { HeldReports } from "../../src/capabilities/board-jobs/contract/run-table.ts";
import { boardJobsLeader } from "../../src/capabilities/board-jobs/leader/reconcile.ts";
import { bridgesLeader } from "../../src/capabilities/bridges/leader/reconcile.ts";
import { composeLeader } from "../../src/capabilities/compose/leader/compose-leader.ts";
import { composeNetworksLeader } from "../../src/capabilities/compose/leader/networks/networks-leader.ts";
import { devicesLeader } from "../../src/capabilities/devices/leader/devices-leader.ts";
import { noRegistry } from "../../src/capabilities/images/leader/image-pinner.ts";
import { imagesLeader } from "../../src/capabilities/images/leader/images-leader.ts";
import { ingressLeader } from "../../src/capabilities/ingress/leader/ingress-leader.ts";
import { namesLeader } from "../../src/capabilities/names/leader/names-leader.ts";
import { rolloutsLeader } from "../../src/capabilities/rollouts/leader/rollouts-leader.ts";
import { awayLeader } from "../../src/capabilities/sites/leader/away/away-leader.ts";
import { standbysLeader } from "../../src/capabilities/sites/leader/standbys/standbys-leader.ts";
import { createTheftFinder } from "../../src/capabilities/theft/leader/stolen-revisions.ts";
import { theftLeader } from "../../src/capabilities/theft/leader/theft-leader.ts";
import { mayBeOnTrial } from "../../src/capabilities/upgrades/contract/board-report.ts";
import { volumesLeader } from "../../src/capabilities/volumes/leader/volumes-leader.ts";
import type { Controller } from "../../src/client/controller.ts";
import type { ControllerContext } from "../../src/client/controller-context.ts";
import type { ControllerExtension, LeaderContext } from "../../src/controllers/controller-extension.ts";
import { makeControllers } from "../../src/controllers/start-controllers.ts";
import { builtInKinds } from "../../src/daemon/lists/kinds.ts";
import { volumeAdditions } from "../../src/daemon/lists/volume-additions.ts";
import { schedulerController } from "../../src/scheduler/scheduler.ts";
import type { SchedulerExtension } from "../../src/scheduler/scheduler-plugin.ts";
import { SimulatedAuthority } from "./capabilities/ingress/leader/certificates/simulated-authority.ts";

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
    timeZones: runtimeTimeZone,
    boardStreams: { open: () => Promise.reject(new Error("this leader reaches no boards")) },
    ...facts,
  };
  const extensions: readonly (ControllerExtension & SchedulerExtension)[] = [
    rolloutsLeader(leader, createTheftFinder(leader.informers)),
    composeLeader(leader),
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
