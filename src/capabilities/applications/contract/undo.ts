/** Takes back the last change of an application, or returns it to a revision: see `docs/design/applications.md`. */

import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { isProjectObject } from "#capabilities/compose/contract/seal-project.ts";
import { UsageError } from "#lib/errors.ts";
import { refuseOwned } from "./owner.ts";
import type { ReadApplication } from "./read-application.ts";
import { listRestartWarnings, requireWorkloads } from "./steer.ts";
import { checkRestoredValues } from "./stolen-values.ts";
import { planProjectUndo, type UndoOptions } from "./undo-project.ts";
import { planRevisionUndo, readHistories } from "./undo-revision.ts";
import type { UndoStep } from "./undo-step.ts";

export interface UndoPlan extends Pick<UndoStep, "changes" | "warnings" | "borrowed" | "goal" | "run"> {
  /** Those of the warnings that are about data which ends with the replaced pods. */
  readonly losses: readonly string[];
}

/** Changes nothing. Throws `UsageError` if there is nothing to undo, or if the undo would restore a stolen Secret. */
export async function planUndo(
  session: RequestSession,
  application: ReadApplication,
  options: UndoOptions = {},
): Promise<UndoPlan> {
  await refuseOwned(session, application);
  const step = await chooseStep(session, application, options);
  if (step === undefined) throw new UsageError(`${application.name} has no earlier version to return to`);
  const findLive = ({ kind, metadata }: PlainObject) =>
    application.objects.filter((each) => each.kind === kind && each.metadata.name === metadata.name);
  const losses = listRestartWarnings(application, step.restored.flatMap(findLive));
  const leaks = await checkRestoredValues(session, application, step.restored);
  const { changes, borrowed, goal, run } = step;
  return { changes, warnings: [...losses, ...leaks, ...step.warnings], losses, borrowed, goal, run };
}

async function chooseStep(session: RequestSession, application: ReadApplication, options: UndoOptions) {
  const workloads = requireWorkloads(application);
  const project = application.parts.find(isProjectObject);
  if (project !== undefined) return planProjectUndo(session, application, project, options);
  if (options.toRevision)
    throw new UsageError(
      `each workload of ${application.name} counts its own revisions: name one for --to-revision, as in \`deployment/web\``,
    );
  return planRevisionUndo(session, await readHistories(session, workloads));
}
