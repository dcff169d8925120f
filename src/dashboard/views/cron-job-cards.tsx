/** The cards about one CronJob: its schedule, and its Jobs. */
import { Sections } from "../extension.tsx";
import { EditLink } from "../parts/edit-link.tsx";
import { Age, Ago } from "../parts/figures.tsx";
import { Facts, Nothing } from "../parts/page.tsx";
import { presentAlone } from "../state/applications.ts";
import type { WorkloadState } from "../state/fleet-state.ts";
import { formatAge, formatCount } from "../state/format-values.ts";
import { ownedJobs } from "../state/workload-progress.ts";
import { now, workloads } from "../store.ts";
import { ApplicationTable } from "./application-table.tsx";
import { WorkloadImages } from "./workload-images.tsx";

export interface CronJobCardsProps {
  readonly cronJob: WorkloadState;
  readonly schedule: NonNullable<WorkloadState["schedule"]>;
}

export function CronJobCards({ cronJob, schedule }: CronJobCardsProps) {
  const { namespace, name, suspended, created } = cronJob;
  const { cron, timeZone = "UTC", lastRun, lastSuccess, nextRun } = schedule;
  const jobs = ownedJobs(workloads.value.values(), cronJob);
  return (
    <>
      <section class="card stack" aria-labelledby="schedule">
        <div class="card-head">
          <h2 id="schedule">Schedule</h2>
          <EditLink place={{ namespace, resource: "cronjobs", name }} label="Edit YAML" />
        </div>
        <Facts
          facts={[
            ["Kind", "CronJob"],
            ["Namespace", namespace],
            ["Schedule", <code key="schedule">{cron}</code>],
            ["Time zone", timeZone],
            ["Suspended", suspended === true ? "yes" : "no"],
            ["Last run", <Ago key="last" atMs={parseOptionalTime(lastRun)} />],
            ["Last success", <Ago key="success" atMs={parseOptionalTime(lastSuccess)} />],
            ["Next run", nextRun && <Until key="next" atMs={Date.parse(nextRun)} />],
            ["Age", <Age key="age" atMs={Date.parse(created)} />],
          ]}
        />
      </section>
      <WorkloadImages key={`images ${cronJob.uid}`} workload={cronJob} />
      <Sections key={`settings ${cronJob.uid}`} at="workloadSettings" props={{ workload: cronJob }} />
      <section class="card" aria-labelledby="cron-job-jobs">
        <h2 id="cron-job-jobs">{formatCount(jobs.length, "Job")}</h2>
        {jobs.length > 0 ? (
          <ApplicationTable noun="Job" applications={jobs.map(presentAlone)} label={`Jobs of ${name}`} />
        ) : (
          <Nothing>No Jobs yet.</Nothing>
        )}
      </section>
      <Sections at="applicationData" props={{ workloads: [cronJob] }} />
      <Sections at="workload" props={{ workload: cronJob }} />
    </>
  );
}

function parseOptionalTime(time: string | undefined): number | undefined {
  return time === undefined ? undefined : Date.parse(time);
}

/** Shows the time until the next run, or "due": a run is late while an earlier Job runs, or there is no leader. */
function Until({ atMs }: { readonly atMs: number }) {
  const leftMs = atMs - now.value;
  return <span>{leftMs < 1000 ? "due" : `in ${formatAge(leftMs)}`}</span>;
}
