/** Makes the order that a BoardJob's boards follow. Pure. */
import type { PodTemplateSpec } from "../../../api/kinds/pod-template.ts";
import { formatTime } from "../../../api/meta/time.ts";
import { templateHash } from "../../../api/rules/daemon-set/template-hash.ts";
import { sameJson } from "../../../lib/same-json.ts";
import type { BoardJob } from "../contract/board-job.ts";
import { defaultRunSeconds, startingSecondsOf } from "../contract/board-job-spec.ts";
import type { BoardJobOrder } from "../contract/board-job-status.ts";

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
    since: before !== undefined && isContinued ? before.since : formatTime(nowMs),
    ...(schedule !== undefined && { schedule }),
    ...(timeZone !== undefined && { timeZone }),
    startingDeadlineSeconds: startingSecondsOf(spec),
    activeDeadlineSeconds,
    ...(spec.unsureDate === "Wait" && { waitsForDate: true }),
    ...(spec.suspend === true && { suspend: true }),
    template,
  });
}

/** The order of a refused job. Boards keep their records and images, and start nothing. */
export function suspendOrder(before: BoardJobOrder): BoardJobOrder {
  return withRevision(before, { ...before, suspend: true });
}

function withRevision(before: BoardJobOrder | undefined, next: BoardJobOrder): BoardJobOrder {
  return sameJson(before, next) ? next : { ...next, revision: next.revision + 1 };
}
