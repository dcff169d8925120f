/** One CronJob: its schedule, and its Jobs. */
import { Age, Ago } from "../parts/figures.tsx";
import { Facts, Nothing, Page } from "../parts/page.tsx";
import { VerdictLine } from "../parts/verdict.tsx";
import type { WorkloadState } from "../state/fleet-state.ts";
import { formatAge, formatCount } from "../state/format-values.ts";
import { ownedJobs } from "../state/workload-progress.ts";
import { now, workloads } from "../store.ts";
import { EarlierLogs } from "./earlier-logs.tsx";
import { WorkloadActions } from "./workload-actions.tsx";
import { WorkloadTable } from "./workloads-view.tsx";

export interface CronJobViewProps {
  readonly cronJob: WorkloadState;
  readonly schedule: NonNullable<WorkloadState["schedule"]>;
}

export function CronJobView({ cronJob, schedule }: CronJobViewProps) {
  const { namespace, name, suspended, images, created } = cronJob;
  const { cron, timeZone = "UTC", lastRun, lastSuccess, nextRun } = schedule;
  const jobs = ownedJobs(workloads.value.values(), cronJob);
  return (
    <Page
      title={name}
      back={{ to: { view: "workloads" }, label: "Workloads" }}
      aside={<WorkloadActions workload={cronJob} />}
    >
      <p class="badges" role="status">
        <VerdictLine verdict={cronJob.verdict} />
      </p>
      <section class="card" aria-labelledby="schedule">
        <h2 id="schedule">Schedule</h2>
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
            ["Images", <code key="images">{images.join(", ")}</code>],
          ]}
        />
      </section>
      <section class="card" aria-labelledby="cron-job-jobs">
        <h2 id="cron-job-jobs">{formatCount(jobs.length, "Job")}</h2>
        {jobs.length > 0 ? (
          <WorkloadTable workloads={jobs} label={`Jobs of ${name}`} />
        ) : (
          <Nothing>No Jobs yet.</Nothing>
        )}
      </section>
      <EarlierLogs key={cronJob.uid} namespace={namespace} of={{ resource: "cronjobs", name }} />
    </Page>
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
