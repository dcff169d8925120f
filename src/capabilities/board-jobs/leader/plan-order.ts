/** Makes the order that a BoardJob's boards follow. Pure. */
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import { formatTime, parseTime } from "#api/meta/time.ts";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { sameJson } from "#lib/same-json.ts";
import type { BoardJob } from "../contract/board-job.ts";
import { defaultRunSeconds, startingSecondsOf } from "../contract/board-job-spec.ts";
import type { BoardJobOrder } from "../contract/board-job-status.ts";

/** An order that is dated further ahead was made by a wrong clock. */
const leadMsMax = 60_000;

/** `template` is the job's pod after admission. */
export function planOrder(job: BoardJob, template: PodTemplateSpec, nowMs: number): BoardJobOrder {
  const { spec, status } = job;
  const { schedule, timeZone, activeDeadlineSeconds = defaultRunSeconds } = spec;
  const before = status.order;
  const version = templateHash(job);
  // Times that have passed under another schedule, or while the job was suspended, are not owed.
  const isContinued =
    schedule === undefined
      ? before?.version === version
      : before?.schedule === schedule && before.timeZone === timeZone && !(before.suspend && !spec.suspend);
  return withRevision(before, {
    revision: before?.revision ?? 0,
    version,
    since: before !== undefined && isContinued ? before.since : chooseSince(before, nowMs),
    ...(schedule !== undefined && { schedule }),
    ...(timeZone !== undefined && { timeZone }),
    startingDeadlineSeconds: startingSecondsOf(spec),
    activeDeadlineSeconds,
    ...(spec.unsureDate === "Wait" && { waitsForDate: true }),
    ...(spec.suspend === true && { suspend: true }),
    template,
  });
}

/** Boards tell the versions of a job without a schedule apart by this time, which has only whole seconds. */
function chooseSince(before: BoardJobOrder | undefined, nowMs: number): string {
  const nextMs = (parseTime(before?.since ?? "") ?? 0) + 1_000;
  return formatTime(nowMs < nextMs && nextMs < nowMs + leadMsMax ? nextMs : nowMs);
}

/** The order of a refused job. Boards keep their records and images, and start nothing. */
export function suspendOrder(before: BoardJobOrder): BoardJobOrder {
  return withRevision(before, { ...before, suspend: true });
}

function withRevision(before: BoardJobOrder | undefined, next: BoardJobOrder): BoardJobOrder {
  return sameJson(before, next) ? next : { ...next, revision: next.revision + 1 };
}
