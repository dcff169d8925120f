/** Edit, Restart, Stop, Start, Undo, Back up and Delete. The operations are those of the commands. */

import { groupOf } from "#api/api-path.ts";
import { applicationKey, applicationOfWorkload } from "#api/rules/applications/application-ref.ts";
import type { RevisionChoice } from "#dashboard/extension.tsx";
import { buildPatchAction } from "#dashboard/link/change-workload.ts";
import type { Action, KubeApi } from "#dashboard/link/kube-api.ts";
import { ActionButton, type Task, useIsAllowed } from "#dashboard/parts/actions.tsx";
import { EditLink } from "#dashboard/parts/edit-link.tsx";
import { DeleteButton } from "#dashboard/parts/object-actions.tsx";
import { useOrigin } from "#dashboard/parts/origin-notice.tsx";
import { useApplicationClaims } from "#dashboard/parts/use-application-claims.ts";
import { hrefOf } from "#dashboard/routes.ts";
import { type ApplicationState, routeToApplication } from "#dashboard/state/applications.ts";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { isRollingOut } from "#dashboard/state/workload-progress.ts";
import { applications } from "#dashboard/store.ts";
import { listCounted } from "#protocol/telemetry/describe-versions.ts";
import { planDeletionTask } from "./deletion-task.tsx";
import { planBackup, planRestart, planStart, planStop, planUndoTask } from "./steering-tasks.tsx";
import { readSubject, type Subject } from "./subject.ts";

export interface ApplicationActionsProps {
  readonly application: ApplicationState;
  readonly whole: ApplicationState | undefined;
}

const lastingResources = new Set(["deployments", "statefulsets", "daemonsets"]);

export function ApplicationActions({ application, whole }: ApplicationActionsProps) {
  const { workloads } = application;
  const lead = workloads.find(({ resource }) => lastingResources.has(resource)) ?? workloads[0];
  return lead === undefined ? null : <Buttons application={application} whole={whole} lead={lead} />;
}

/** `lead` stands for all workloads in the questions for the user's rights and for the application's origin. */
function Buttons({ application, whole, lead }: ApplicationActionsProps & { readonly lead: WorkloadState }) {
  const { namespace, resource, name } = lead;
  const { workloads } = application;
  const isOwned = useOrigin(lead) !== undefined || (whole ?? application).type === "helm";
  const may = (verb: string): Action => ({ verb, group: groupOf(resource), resource, namespace, name });
  const plan = (planTask: (subject: Subject) => Promise<Task> | Task) => async (api: KubeApi) =>
    planTask(await readSubject(api, application, whole, isOwned));
  const isOwnWhole = whole === undefined && !isOwned;
  const hasData = useApplicationClaims(workloads).used.length > 0;
  const lasting = workloads.filter((each) => lastingResources.has(each.resource));
  const stopped = lasting.filter(({ verdict }) => verdict.state === "Stopped");
  const isRunning = stopped.length < lasting.length;
  // A script that has completed beside running services is no reason to offer Start.
  const canStart = stopped.some(({ verdict, desired }) => !isRunning || verdict.reason === undefined || desired === 0);
  const stopField = resource === "daemonsets" ? "spec.template" : "spec.replicas";
  const isAlone = workloads.length === 1;
  return (
    <>
      {!isOwned && lead.owner === undefined ? <FormLink lead={lead} /> : isAlone && <EditLink place={lead} />}
      {isRunning && <ActionButton label="Restart" action={may("patch")} plan={plan(planRestart)} />}
      {isRunning && <ActionButton label="Stop" action={may("patch")} changedField={stopField} plan={plan(planStop)} />}
      {canStart && <ActionButton label="Start" action={may("patch")} changedField={stopField} plan={plan(planStart)} />}
      {isOwnWhole &&
        (lasting.length > 0 || application.type === "compose") &&
        !listCounted(application).some(isRollingOut) && <UndoButton application={application} lead={lead} />}
      {whole === undefined && hasData && <ActionButton label="Back up" action={backupRight} plan={plan(planBackup)} />}
      {isOwnWhole && <ActionButton label="Delete" isDestructive action={may("delete")} plan={plan(planDeletionTask)} />}
      {!isOwnWhole && isAlone && (isOwned || lead.owner !== undefined) && <DeleteWorkload lead={lead} whole={whole} />}
    </>
  );
}

/** Undo, in the card of a rollout. The buttons beside the verdict leave it out meanwhile. */
export function RolloutUndo({ application }: { readonly application: ApplicationState }) {
  const lead = application.workloads.find(isRollingOut) ?? application.workloads[0];
  return lead === undefined || application.type === "helm" ? null : (
    <UndoButton application={application} lead={lead} />
  );
}

function UndoButton({ application, lead }: { readonly application: ApplicationState; readonly lead: WorkloadState }) {
  const { namespace, resource, name } = lead;
  if (useOrigin(lead) !== undefined) return null;
  return (
    <ActionButton
      label="Undo"
      spokenLabel="Undo the last change"
      action={{ verb: "patch", group: groupOf(resource), resource, namespace, name }}
      plan={async (api) => planUndoTask(await readSubject(api, application, undefined, false))}
    />
  );
}

/** Returns the application to one revision of its Project. */
export function ReturnToRevision({ project, revision, label, title }: RevisionChoice) {
  const application = applications.value.get(applicationKey(applicationOfWorkload(project)));
  if (useOrigin(project) !== undefined || application === undefined) return null;
  const plan = async (api: KubeApi) =>
    planUndoTask(await readSubject(api, application, undefined, false), { toRevision: revision, title });
  return <ActionButton label={label} action={buildPatchAction(project)} plan={plan} />;
}

const backupRight: Action = { verb: "patch", group: "bramble.io", resource: "backupschedules" };

/** Opens the form, filled in, or else the application's file. A user who may only look finds the YAML under Details. */
function FormLink({ lead }: { readonly lead: WorkloadState }) {
  const { namespace, resource, name } = lead;
  const isAllowed = useIsAllowed({ verb: "update", group: groupOf(resource), resource, namespace, name });
  if (isAllowed === false) return null;
  return (
    <a class="button" href={hrefOf({ view: "added", name: "deploy", path: ["edit", namespace, resource, name] })}>
      Edit
    </a>
  );
}

/** Deletes one workload and nothing else: a Job of a CronJob, or what git or Helm will create again. */
function DeleteWorkload({
  lead,
  whole,
}: {
  readonly lead: WorkloadState;
  readonly whole: ApplicationState | undefined;
}) {
  const { namespace, resource, name } = lead;
  const claims =
    resource === "statefulsets" ? "Its claims stay, unless its retention policy deletes them." : "Its claims stay.";
  return (
    <DeleteButton
      place={{ namespace, resource, name }}
      consequence={`Its pods and its earlier revisions are deleted. ${claims}`}
      // Creating a Job again would run it again.
      isFinal={resource === "jobs"}
      onDeleted={() =>
        (location.hash = hrefOf(whole === undefined ? { view: "workloads" } : routeToApplication(whole)))
      }
    />
  );
}
