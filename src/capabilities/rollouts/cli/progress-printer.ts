/** Prints the news of one rollout for `bramble rollout status`: its stages, and each board's step. */

import { hasEarlierRevision } from "#api/rules/workload-revisions.ts";
import { RolloutError } from "#cli/objects/exit-code.ts";
import { formatWorkload } from "#cli/objects/named-application.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { toOneLine } from "#lib/one-line.ts";
import { rollbackWarnings } from "../contract/annotations.ts";
import { blamesRestoredVersion, failedLogsCommand, findMainFailure } from "../contract/failure-text.ts";
import { isProject, readRolloutStatus, readStoredRevisions } from "../contract/history/read-history.ts";
import { isPodOfRevision } from "../contract/history/revision-history.ts";
import { isUnproven, type RolloutStatus } from "../contract/rollout-state.ts";
import { formatBusyPods } from "./busy-pods.ts";
import { describeRunningRevisions, describeRunningVersions, withRevisions } from "./count-running.ts";
import { isProjectTarget, type NamedRollout, nameApplication } from "./named-rollouts.ts";
import { describeBoardsPassedBy, findEnding } from "./remaining-boards.ts";
import { createContextReader, readPodProgress, type UnreadyPod, withPinAges } from "./rollout-objects.ts";
import { describeRolloutProgress, isGenerationObserved } from "./rollout-progress.ts";
import {
  describeTroubledPods,
  formatBoardSteps,
  formatRolloutFailure,
  formatUnreadyPods,
  formatWaitReason,
  indentLog,
  listTroubledPods,
  type ShownStep,
} from "./rollout-report.ts";
import { describeVersionCosts } from "./version-costs.ts";
import { confirmYoungContainers } from "./young-containers.ts";

/** `line` sums up the rollout. It is absent while there is nothing to say yet. */
export interface Progress {
  readonly isDone: boolean;
  readonly line?: string;
}

const exceptUnapproved = "rolled out, except on the boards of the stage that waits for approval";

export type ProgressPrinter = (workload: PlainObject) => Promise<Progress>;

/** Also prints the last line whenever it changes. The result tells whether the rollout has ended. */
export function withLastLine(
  { io }: ObjectSession,
  print: ProgressPrinter,
): (workload: PlainObject) => Promise<boolean> {
  let shownLine: string | undefined;
  return async (workload) => {
    const { isDone, line = shownLine } = await print(workload);
    if (line !== shownLine) io.out(`${line}\n`);
    shownLine = line;
    return isDone;
  };
}

const undecided: Progress = { isDone: false };

/** Returns a function that prints what is new. That function throws `RolloutError` if the rollout has failed. */
export function createProgressPrinter(
  { session, target, noteSteps }: NamedRollout,
  watch: boolean,
  subject = `${target.kind.singular} "${target.name}"`,
): ProgressPrinter {
  const { out } = session.io;
  const isOfProject = isProjectTarget(target);
  const readContext = createContextReader(session);
  const shownPods = new Set<string>();
  let shownSteps: readonly ShownStep[] | undefined;
  let shownVersions: string | undefined;
  let shownWait: string | undefined;
  let wasStopped = false;
  let endingLooks = 0;
  // An age that went on would print a line at each look.
  const startMs = session.io.nowMs();
  return async (workload) => {
    const { metadata } = workload;
    const status = await readRolloutStatus(session.request, workload);
    const context = await readContext(workload);
    const pods = await readPodProgress(session, workload, status, context);
    const aged = withPinAges(workload, context, pods.steps, startMs);
    const steps = isOfProject ? withRevisions(aged, context, pods) : aged;
    out(formatBoardSteps(steps, shownSteps));
    shownSteps = steps;
    noteSteps?.(steps);
    const versions = isOfProject
      ? describeRunningRevisions(context, pods)
      : describeRunningVersions(workload, context, pods, startMs);
    if (versions !== undefined && versions !== shownVersions) out(`Boards run ${toOneLine(versions)}\n`);
    shownVersions = versions;
    const podLines = [...formatUnreadyPods(pods), ...formatBusyPods(target, workload, pods)];
    for (const line of podLines.filter((each) => !shownPods.has(each))) {
      shownPods.add(line);
      out(`${line}\n`);
    }
    // Ignore the status until the controller has seen the latest change: it may describe the previous version.
    const known = isGenerationObserved(workload) ? status : undefined;
    const isAcknowledged = known?.phase === "Undone" && rollbackWarnings({ metadata }).length === 0;
    const failed = known === undefined || isAcknowledged ? undefined : formatRolloutFailure(known);
    if (known !== undefined && failed !== undefined) {
      // The phase Stopped may change to Undone a moment later, so check once more.
      const mayBeUndone = watch && known.phase === "Stopped" && !wasStopped;
      wasStopped = true;
      if (mayBeUndone) return undecided;
      throw new RolloutError((await reportFailure(session, workload, known, pods.unready)) ?? failed);
    }
    const pinned = pods.steps.filter(
      ({ node, step, why }) => step === "pinned" && why === undefined && !pods.offline.includes(node),
    );
    const progress = describeRolloutProgress(target.kind.singular, target.name, workload, subject, pinned.length);
    // The fleet goes on watching a version that has lasted, but the command does not wait for that.
    const isOnlyWatched = progress.done && known?.hasLasted === true && known.approval === undefined;
    const wait = known === undefined || isOnlyWatched ? undefined : formatWaitReason(known);
    if (wait !== undefined && wait !== shownWait) out(`${wait}\n`);
    shownWait = wait;
    // The pods of a version that is being restored must not count as a successful rollout.
    if (known?.undoing !== undefined) return undecided;
    const mayEnd = isGenerationObserved(workload) && !progress.done;
    const isFirst = isOfProject ? context.revisions?.length === 1 : !hasEarlierRevision(target.kind.plural, metadata);
    const ending = mayEnd ? findEnding(pods, isFirst) : undefined;
    endingLooks = ending === undefined ? 0 : endingLooks + 1;
    const isSettled = ending !== undefined && (watch ? endingLooks >= ending.looks : !ending.isFailure);
    if (isSettled && ending.isFailure)
      throw new RolloutError(`${subject} ${ending.words}: correct the version, or undo it`);
    const hasPods = pods.pods.length > 0;
    if ((progress.done || isSettled) && hasPods && known !== undefined && isUnproven(known)) return undecided;
    if (progress.done && watch && !(await confirmYoungContainers(session, workload))) return undecided;
    // The workload's counts leave out offline and pinned boards, although their stage may not have begun.
    const unapproved = progress.done && known?.approval !== undefined ? exceptUnapproved : undefined;
    const passed = progress.done && isOfProject ? describeBoardsPassedBy(pods) : undefined;
    const exception = isSettled ? ending.words : (unapproved ?? passed);
    const line = exception === undefined ? progress.line : `${subject} ${exception}`;
    if (isSettled || progress.done || !watch) out(await describeVersionCosts(session, workload, pods.pods));
    return { isDone: isSettled || progress.done, line };
  };
}

/**
 * Prints the log of the version that failed. If the restored version has a problem of its own, it returns that problem
 * instead, because the log would point to the wrong cause.
 */
async function reportFailure(
  session: ObjectSession,
  workload: PlainObject,
  status: RolloutStatus,
  unready: readonly UnreadyPod[],
): Promise<string | undefined> {
  const { out, nowMs } = session.io;
  if (status.phase === "Undone" && unready.length > 0) {
    const current = (await readStoredRevisions(session.request, workload)).revisions.at(-1);
    const troubled = listTroubledPods(unready, nowMs()).filter(({ pod }) => current && isPodOfRevision(pod, current));
    const pods = troubled.map(({ pod }) => pod);
    if (pods.length > 0 && blamesRestoredVersion(isProject(workload) ? "DaemonSet" : workload.kind, status, pods)) {
      out(`These pods run revision ${current?.revision}, not the earlier update that was undone.\n`);
      return describeTroubledPods(troubled);
    }
  }
  const log = findMainFailure(status)?.log;
  const word = isProject(workload) ? `app/${nameApplication(workload)}` : formatWorkload(workload);
  const command = failedLogsCommand(workload.metadata.namespace, word);
  if (log) out(`The last log lines of the version that failed:\n${indentLog(log)}For all of them: ${command}\n`);
  return undefined;
}
