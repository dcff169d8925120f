/** The changes that a rollback makes to the workload and to the failed revision. Pure. */

import { changeCauseKey, failureAnnotation } from "../../../../api/rules/deployment/names.ts";
import { undoneAnnotation } from "../../contract/annotations.ts";
import { findMainFailure } from "../../contract/failure-text.ts";
import type { RolloutStatus } from "../../contract/rollout-state.ts";
import type { Revision, Workload } from "./workload.ts";

type Annotations = Readonly<Record<string, string | null>>;

/** Returns the workload with the template of `good`, and an annotation that explains the rollback. */
export function rolledBackWorkload<T extends Workload>(
  workload: T,
  good: Revision,
  { message = "" }: RolloutStatus,
): T {
  const { [changeCauseKey]: _, ...others } = workload.metadata.annotations ?? {};
  const cause = good.object.metadata.annotations?.[changeCauseKey];
  const annotations = {
    ...others,
    ...(cause !== undefined && { [changeCauseKey]: cause }),
    [undoneAnnotation]: `the last update was undone, because ${message}`,
  };
  return {
    ...workload,
    metadata: { ...workload.metadata, annotations },
    spec: { ...workload.spec, template: good.template() },
  };
}

const causeMark = "undone, because ";

/** Returns the annotation changes that mark a revision as failed in `rollout history`, or unmark it once it is good. */
export function revisionAnnotationChanges(
  { version, object }: Revision,
  status: RolloutStatus,
): Annotations | undefined {
  const { [changeCauseKey]: cause = "", [failureAnnotation]: marked } = object.metadata.annotations ?? {};
  const [own = ""] = cause.split(causeMark).map((part) => part.replace(/; $/, ""));
  if (version === status.good)
    return marked === undefined ? undefined : { [failureAnnotation]: null, [changeCauseKey]: own || null };
  const failure = status.phase === "Undone" ? findMainFailure(status) : undefined;
  const text = status.message ?? "";
  if (failure?.version !== version || marked === text) return undefined;
  return { [failureAnnotation]: text, [changeCauseKey]: `${own && `${own}; `}${causeMark}${status.message}` };
}
