/** Restarts, stops and starts an application. None of these waits for the pods. */

import { findReasonToRest, orderContainers, restartWorkload, startWorkload } from "#api/requests/steer-workload.ts";
import type { Application } from "#api/rules/applications/find-applications.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { isWorkloadActive, readWorkloadState } from "#api/rules/workload-state.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { repeatFailedRuns } from "#capabilities/compose/contract/apply/run-again.ts";
import { stopWorkload, takesContainerOrders } from "#capabilities/compose/contract/stop-service.ts";
import { describeUnkeptData } from "#capabilities/compose/contract/unkept-data.ts";
import { UsageError } from "#lib/errors.ts";
import { listPodsOf } from "./application-pods.ts";
import { refuseOwned } from "./owner.ts";
import type { ReadApplication } from "./read-application.ts";

function isApplicationStopped({ workloads }: Application): boolean {
  return !workloads.some(isWorkloadActive) && workloads.some((each) => readWorkloadState(each) === "stopped");
}

/** Lists the warnings for data that ends with the pods of these workloads. Show them before a restart. */
export function listRestartWarnings(application: ReadApplication, workloads = application.workloads): string[] {
  return workloads.flatMap((workload) => {
    const warning = describeUnkeptData(listPodsOf(application, [workload]));
    return warning === undefined ? [] : `${workload.metadata.name}: ${warning}`;
  });
}

/** A Compose service keeps its pods when its containers stop or restart, and so all its data. */
export function listStopWarnings(application: ReadApplication): string[] {
  return listRestartWarnings(
    application,
    application.workloads.filter((each) => !takesContainerOrders(each)),
  );
}

/** Replaces the pods of the workloads that run. Stopped ones stay stopped. */
export async function replaceApplicationPods(session: RequestSession, application: Application): Promise<void> {
  for (const workload of requireRunning(application))
    await restartWorkload(session.request, workload, session.io.nowMs());
}

/** Like `replaceApplicationPods`, but a Compose service keeps its containers and their files, as with Docker. */
export async function restartApplication(session: RequestSession, application: Application): Promise<void> {
  for (const workload of requireRunning(application))
    if (takesContainerOrders(workload)) await orderContainers(session.request, workload, { action: "restart" });
    else await restartWorkload(session.request, workload, session.io.nowMs());
}

function requireRunning(application: Application): readonly PlainObject[] {
  const running = requireWorkloads(application).filter((each) => each.kind !== "CronJob" && isWorkloadActive(each));
  if (running.length > 0) return running;
  const remedy = isApplicationStopped(application) ? ": start it instead" : "";
  throw new UsageError(`${application.name} has no pods to restart${remedy}`);
}

export async function stopApplication(session: RequestSession, application: Application): Promise<void> {
  await refuseOwned(session, application);
  for (const workload of requireWorkloads(application).filter(isWorkloadActive))
    await stopWorkload(session.request, workload);
}

/** Starts the workloads that are stopped or have failed. A completed Job only runs again if it is the whole application. */
export async function startApplication(session: RequestSession, application: Application): Promise<void> {
  await refuseOwned(session, application);
  const workloads = requireWorkloads(application);
  const lasting = workloads.filter(({ kind }) => kind !== "Job");
  if (application.type === "compose") await repeatFailedRuns(session, application.namespace, lasting, false);
  const idle = workloads.filter((each) => !isWorkloadActive(each));
  const due = idle.filter((each) => findReasonToRest(each) === undefined);
  const wouldStayIdle = due.length === 0 && idle.length === workloads.length;
  for (const workload of wouldStayIdle ? idle : due) await startWorkload(session.request, workload);
}

/** Throws `UsageError` if only the application's data is left. */
export function requireWorkloads({ name, workloads }: Application): readonly PlainObject[] {
  if (workloads.length === 0) throw new UsageError(`only the data of ${name} is left: deploy it again`);
  return workloads;
}
