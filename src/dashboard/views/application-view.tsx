/** Chooses the page for an address: an application of one workload has one page, whichever address leads to it. */

import { type ApplicationRef, applicationKey, applicationOfWorkload } from "#api/rules/applications/application-ref.ts";
import { Sections } from "../extension.tsx";
import { MissingObject } from "../parts/missing-object.tsx";
import { Page } from "../parts/page.tsx";
import type { ObjectPlace } from "../routes.ts";
import { type ApplicationState, findProject, presentAlone } from "../state/applications.ts";
import type { WorkloadState } from "../state/fleet-state.ts";
import { isRolloutUrgent } from "../state/workload-progress.ts";
import { applications, isLoaded, workloads, workloadsAndProjects } from "../store.ts";
import { ApplicationPage, backToApplications } from "./application-page.tsx";
import { ApplicationTable } from "./application-table.tsx";
import { CronJobCards } from "./cron-job-cards.tsx";
import { EarlierLogs } from "./earlier-logs.tsx";
import { RolloutCard } from "./rollout-card.tsx";
import { WorkloadCards } from "./workload-cards.tsx";

/** The page of a Compose project or a Helm release. */
export function ApplicationView({ namespace, type, name }: ApplicationRef) {
  const application = applications.value.get(applicationKey({ namespace, type, name }));
  if (application === undefined) return <MissingApplication namespace={namespace} name={name} />;
  return <FoundApplication application={application} whole={undefined} />;
}

/** The page of a workload's application; if that has more, the page of this service or Job alone. */
export function WorkloadView({ namespace, resource, name }: ObjectPlace) {
  const workload = workloadsAndProjects.value.get(`${namespace}/${resource}/${name}`);
  if (workload === undefined) return <MissingApplication namespace={namespace} resource={resource} name={name} />;
  const whole = findApplicationOf(workload);
  if (whole?.project === workload || whole?.workloads.every(({ key }) => key === workload.key))
    return <FoundApplication application={whole} whole={undefined} />;
  return <FoundApplication application={presentAlone(workload)} whole={whole} />;
}

function findApplicationOf(workload: WorkloadState): ApplicationState | undefined {
  const { namespace, owner } = workload;
  const member = (owner && workloads.value.get(`${namespace}/${owner.resource}/${owner.name}`)) ?? workload;
  return applications.value.get(applicationKey(applicationOfWorkload(member)));
}

interface FoundApplicationProps {
  readonly application: ApplicationState;
  readonly whole: ApplicationState | undefined;
}

function FoundApplication({ application, whole }: FoundApplicationProps) {
  const [first, second] = application.workloads;
  const project = findProject(application, whole);
  // The rollouts of replicated services are on their own pages.
  const rollout = project?.boards ? project : second === undefined && first?.schedule === undefined ? first : undefined;
  return (
    <ApplicationPage application={application} whole={whole}>
      {rollout !== undefined && !isRolloutUrgent(rollout) && <RolloutCard workload={rollout} />}
      {first === undefined || second !== undefined ? (
        <ServiceCards application={application} />
      ) : first.schedule === undefined ? (
        <WorkloadCards workload={first} />
      ) : (
        <CronJobCards cronJob={first} schedule={first.schedule} />
      )}
    </ApplicationPage>
  );
}

function ServiceCards({ application: { name, workloads } }: { readonly application: ApplicationState }) {
  return (
    <>
      <section class="card" aria-labelledby="services">
        <h2 id="services">{workloads.length} services</h2>
        <ApplicationTable applications={workloads.map(presentAlone)} label={`Services of ${name}`} noun="Service" />
      </section>
      <Sections at="applicationData" props={{ workloads }} />
    </>
  );
}

function MissingApplication({ namespace, resource, name }: Omit<ObjectPlace, "resource"> & { resource?: string }) {
  return (
    <Page title={name} back={backToApplications}>
      {/* The topic of an application that was just deployed arrives a moment after this page opens. */}
      <div class="stack late">
        <MissingObject noun="application" namespace={namespace} />
        {isLoaded.value && resource !== undefined && <EarlierLogs namespace={namespace} of={{ resource, name }} />}
      </div>
    </Page>
  );
}
