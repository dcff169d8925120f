/** The first screen of every application's page: its verdict and actions, an active rollout, its trouble and its log. */

import type { ComponentChildren } from "preact";
import { listCounted } from "#protocol/telemetry/describe-versions.ts";
import { Sections } from "../extension.tsx";
import { OriginNotice } from "../parts/origin-notice.tsx";
import { Page } from "../parts/page.tsx";
import { RunningVersions } from "../parts/running-versions.tsx";
import { Addresses, isWebUrl, OpenLink, VerdictLine } from "../parts/verdict.tsx";
import { type ApplicationState, findProject, routeToApplication } from "../state/applications.ts";
import { isRollingOut, isRolloutUrgent } from "../state/workload-progress.ts";
import { ApplicationLog } from "./application-log.tsx";
import { ApplicationPast } from "./application-past.tsx";
import { RolloutCard } from "./rollout-card.tsx";
import { JobActions } from "./workload-actions.tsx";
import { WorkloadTrouble } from "./workload-trouble.tsx";

export const backToApplications = { to: { view: "workloads" }, label: "Applications" } as const;

export interface ApplicationPageProps {
  readonly application: ApplicationState;
  /** Set if the page shows only one service or Job of this application. */
  readonly whole: ApplicationState | undefined;
  readonly children: ComponentChildren;
}

export function ApplicationPage({ application, whole, children }: ApplicationPageProps) {
  const { name, verdict, addresses, workloads } = application;
  const [first, second] = workloads;
  const head = (
    <>
      <p class="head-verdict" role="status">
        <VerdictLine verdict={verdict} />
      </p>
      <div class="actions head-actions">
        {verdict.state !== "Stopped" && addresses.some(isWebUrl) && (
          <OpenLink name={name} urls={addresses} isSmall={false} />
        )}
        {first !== undefined && second === undefined && <JobActions workload={first} />}
        <Sections at="applicationActions" props={{ application, whole }} />
      </div>
    </>
  );
  const rollouts = listCounted({ workloads, project: findProject(application, whole) });
  const back = whole === undefined ? backToApplications : { to: routeToApplication(whole), label: whole.name };
  return (
    <Page title={name} back={back} aside={head}>
      {rollouts.filter(isRolloutUrgent).map((workload) => (
        <RolloutCard
          key={workload.key}
          workload={workload}
          isNamed={second !== undefined && workload.resource !== "projects"}
          buttons={
            isRollingOut(workload) && <Sections at="rolloutActions" props={{ application: whole ?? application }} />
          }
        />
      ))}
      <RunningVersions workloads={rollouts.filter((workload) => !isRolloutUrgent(workload))} />
      {addresses.length > 0 && (
        <section class="head-addresses" aria-label={addresses.length === 1 ? "Address" : "Addresses"}>
          <Addresses urls={addresses} />
        </section>
      )}
      {workloads.map((workload) => (
        <WorkloadTrouble key={workload.key} workload={workload} />
      ))}
      {first !== undefined && <OriginNotice place={first} />}
      <ApplicationLog key={workloads[0]?.key} name={name} workloads={workloads} />
      <Sections at="applicationCharts" props={{ application }} />
      <ApplicationPast application={application} project={findProject(application, whole)} />
      <div class="tiles">{children}</div>
    </Page>
  );
}
