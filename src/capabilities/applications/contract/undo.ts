/** Takes back the last change of an application: see `docs/design/applications.md`. */

import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import {
  digestAppliedTemplate,
  findAppliedDigest,
  findPreviousSecret,
} from "#capabilities/compose/contract/kept-history.ts";
import { UsageError } from "#lib/errors.ts";
import { findKeptSecret } from "./kept-secret.ts";
import { refuseOwned } from "./owner.ts";
import type { ReadApplication } from "./read-application.ts";
import { listRestartWarnings, requireWorkloads } from "./steer.ts";
import { checkRestoredValues } from "./stolen-values.ts";
import { planFileUndo, type UnlockInputs } from "./undo-files.ts";
import { planRevisionUndo, readHistories, type WorkloadHistory } from "./undo-revision.ts";
import type { UndoStep } from "./undo-step.ts";

export interface UndoPlan extends Pick<UndoStep, "changes" | "warnings" | "borrowed" | "run"> {
  /** Those of the warnings that are about data which ends with the replaced pods. */
  readonly losses: readonly string[];
}

/** Changes nothing. Throws `UsageError` if there is nothing to undo, or if the undo would restore a stolen Secret. */
export async function planUndo(
  session: RequestSession,
  application: ReadApplication,
  unlock?: UnlockInputs,
): Promise<UndoPlan> {
  await refuseOwned(session, application);
  const step = await chooseStep(session, application, unlock);
  if (step === undefined) throw new UsageError(`${application.name} has no earlier version to return to`);
  const findLive = ({ kind, metadata }: PlainObject) =>
    application.objects.filter((each) => each.kind === kind && each.metadata.name === metadata.name);
  const losses = listRestartWarnings(application, step.restored.flatMap(findLive));
  const leaks = await checkRestoredValues(session, application, step.restored);
  const { changes, borrowed, run } = step;
  return { changes, warnings: [...losses, ...leaks, ...step.warnings], losses, borrowed, run };
}

async function chooseStep(session: RequestSession, application: ReadApplication, unlock: UnlockInputs | undefined) {
  const histories = await readHistories(session, requireWorkloads(application));
  const secret = findKeptSecret(application);
  if (secret === undefined) return planRevisionUndo(session, histories);
  const changedSince = histories.filter((history) => hasChangedSinceApply(secret, history));
  const latest = planRevisionUndo(session, changedSince);
  if (latest !== undefined) return latest;
  const previous = findPreviousSecret(secret);
  if (previous !== undefined) return planFileUndo(session, { present: secret, previous }, unlock);
  const step = planRevisionUndo(session, histories);
  const warning = "No earlier Compose file is kept, so the file and the ports stay as they are: edit the file, too.";
  return step && { ...step, warnings: [...step.warnings, warning] };
}

/** Whether something else has changed the template, such as `set image` or an update. The fleet's own undo does not count. */
function hasChangedSinceApply(secret: PlainObject, { workload, template, revisions }: WorkloadHistory): boolean {
  const applied = findAppliedDigest(secret, workload);
  if (applied === undefined || applied === digestAppliedTemplate(template)) return false;
  const before = revisions.findLast((each) => digestAppliedTemplate(each.template) !== digestAppliedTemplate(template));
  return !(before?.isUndone && digestAppliedTemplate(before.template) === applied);
}
