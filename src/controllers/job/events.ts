/** Records the events that a new status causes, with Kubernetes' reasons and messages. */
import type { Job, JobStatus } from "#api/kinds/batch/job.ts";
import { findCondition } from "#api/meta/condition.ts";
import type { EventDetails } from "#client/event-recorder.ts";

export function eventsForStatusChange({ spec, status: before }: Job, after: JobStatus): EventDetails[] {
  const events: EventDetails[] = [];
  const normal = (reason: string, message: string) => events.push({ type: "Normal", reason, message });
  const warning = (reason: string, message: string) => events.push({ type: "Warning", reason, message });
  const changedTo = (type: string, status: "True" | "False") => {
    const condition = findCondition(after.conditions, type);
    const isNew = findCondition(before.conditions, type)?.status !== status;
    return isNew && condition?.status === status ? condition : undefined;
  };
  if (changedTo("Suspended", "True")) normal("Suspended", "Job suspended");
  if (changedTo("Suspended", "False")) normal("Resumed", "Job resumed");
  if (changedTo("Complete", "True")) {
    if ((after.succeeded ?? 0) > (spec.completions ?? Number.POSITIVE_INFINITY))
      warning("TooManySucceededPods", "Too many succeeded pods running after completion count reached");
    normal("Completed", "Job completed");
  }
  const failure = changedTo("Failed", "True");
  if (failure !== undefined) warning(failure.reason ?? "", failure.message ?? "");
  return events;
}
