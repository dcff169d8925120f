/** Marks a revision that is replaced before it has passed its rollout, because the RolloutState soon forgets it. Pure. */
import { fateAnnotation } from "../../../../api/rules/deployment/names.ts";
import { describeFailure, findMainFailure } from "../../contract/failure-text.ts";
import type { RolloutStatus } from "../../contract/rollout-state.ts";
import type { Revision } from "./workload.ts";

/** Returns the change of the revision's annotations when the state goes from `before` to `status`, if there is one. */
export function planFateAnnotation(
  { version, object }: Revision,
  before: RolloutStatus | undefined,
  status: RolloutStatus,
): Readonly<Record<string, string | null>> | undefined {
  const marked = object.metadata.annotations?.[fateAnnotation];
  if (version === status.version || version === status.good)
    return marked === undefined ? undefined : { [fateAnnotation]: null };
  // An undone revision gets the annotation `bramble.io/failure` instead.
  if (
    version !== before?.version ||
    version === before.good ||
    status.undoing !== undefined ||
    status.phase === "Undone"
  )
    return undefined;
  const failure = findMainFailure(before);
  const fate = failure === undefined ? "abandoned" : describeFailure(failure);
  return marked === fate ? undefined : { [fateAnnotation]: fate };
}
