/** The page of the backup schedules, and the forms below its address. */
import { useSignal } from "@preact/signals";
import { useIsAllowed } from "#dashboard/parts/actions.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";
import { Nothing, Page } from "#dashboard/parts/page.tsx";
import { Answered } from "#dashboard/parts/use-answer.tsx";
import type { BackupSchedule } from "../contract/backup-schedule.ts";
import { administratorRight, backupsHref, backupsPage } from "./backup-links.ts";
import { useSchedules } from "./read-schedules.ts";
import { ScheduleCard } from "./schedule-card.tsx";
import { UnfinishedRestores } from "./unfinished-restores.tsx";

const ScheduleForm = onDemand(() => import("./schedule-form.tsx").then((code) => code.ScheduleForm));
const RestoreView = onDemand(() => import("./restore-view.tsx").then((code) => code.RestoreView));

const back = { to: backupsPage, label: "Backups" };

export function BackupsView({ path: [form, ...rest] }: { readonly path: readonly string[] }) {
  const changes = useSignal(0);
  const answer = useSchedules(`${changes.value}`);
  const mayCreate = useIsAllowed(administratorRight) === true;
  if (form === "new") {
    return (
      <Page title="Set up backups" back={back}>
        <Answered answer={answer}>{(all) => <ScheduleForm schedule={undefined} isFirst={all.length === 0} />}</Answered>
      </Page>
    );
  }
  if (form === "change") {
    const change = (all: readonly BackupSchedule[]) => {
      const schedule = all.find(({ metadata }) => metadata.name === rest[0]);
      if (schedule === undefined) return <Nothing>There is no schedule with this name.</Nothing>;
      return <ScheduleForm schedule={schedule} isFirst={false} />;
    };
    return (
      <Page title={`Change ${rest[0] ?? ""}`} back={back}>
        <Answered answer={answer}>{change}</Answered>
      </Page>
    );
  }
  if (form === "restore") {
    return (
      <Page title="Restore a claim" back={back}>
        <Answered answer={answer}>{(all) => <RestoreView schedules={all} path={rest} />}</Answered>
      </Page>
    );
  }
  const isFirst = answer.value?.length === 0;
  const setUp = (
    <a class={isFirst ? "button primary" : "button"} href={backupsHref("new")}>
      {isFirst ? "Set up backups" : "Add a schedule"}
    </a>
  );
  const list = (all: readonly BackupSchedule[]) =>
    all.map((each) => <ScheduleCard key={each.metadata.uid} schedule={each} onChange={() => (changes.value += 1)} />);
  return (
    <Page title="Backups" aside={mayCreate && answer.value !== undefined && !isFirst && setUp}>
      <UnfinishedRestores />
      <Answered answer={answer}>{list}</Answered>
      {isFirst && (
        <section class="card prose" aria-labelledby="no-backups">
          <h2 id="no-backups">Nothing is backed up yet</h2>
          <p>
            Cards die, and files get deleted by mistake. A schedule saves the fleet and the data of its applications to
            a USB disk, a NAS or an S3 bucket, encrypted, while the applications run.
          </p>
          {mayCreate && setUp}
        </section>
      )}
    </Page>
  );
}
