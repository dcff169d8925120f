/** `bramble rollout status`: follows a rollout to its end, with its stages and each board's step. */

import { ApiError } from "#api/api-error.ts";
import { readRevisions } from "#api/requests/read-revisions.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { hasEarlierRevision } from "#api/rules/workload-revisions.ts";
import { findKindCommands, type KindCommands } from "#cli/objects/kind-commands.ts";
import { formatObjectName, type ObjectSession } from "#cli/objects/object-session.ts";
import { type PlainObject, parsePlainObject } from "#cli/objects/plain-object.ts";
import { parseTarget, type Target } from "#cli/objects/targets.ts";
import { successBody } from "#client/reply.ts";
import { FleetUnreachableError, messageOf, UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { retry } from "#lib/poll.ts";
import { rollbackWarnings, valuesWarnings } from "../contract/annotations.ts";
import type { NodeStep } from "../contract/board-steps.ts";
import { blamesRestoredVersion, findMainFailure } from "../contract/failure-text.ts";
import { readRolloutStatus } from "../contract/history/read-history.ts";
import { isPodOfRevision } from "../contract/history/revision-history.ts";
import { remindOfOldPins } from "../contract/pins/describe-pins.ts";
import { isUnproven, type RolloutStatus } from "../contract/rollout-state.ts";
import { formatBusyPods } from "./busy-pods.ts";
import { describeRunningVersions } from "./count-running.ts";
import { findEnding } from "./remaining-boards.ts";
import { nameWorkload, readPodProgress, type UnreadyPod, withPinAges } from "./rollout-objects.ts";
import { describeRolloutProgress, isGenerationObserved } from "./rollout-progress.ts";
import {
  describeTroubledPods,
  formatBoardSteps,
  formatRolloutFailure,
  formatUnreadyPods,
  formatWaitReason,
  indentLog,
  listTroubledPods,
} from "./rollout-report.ts";
import { requireRollout } from "./steer-rollout.ts";
import { describeVersionCosts } from "./version-costs.ts";
import { confirmYoungContainers } from "./young-containers.ts";

export async function showRolloutStatus(
  session: ObjectSession,
  words: readonly string[],
  { watch, timeoutMs }: { readonly watch: boolean; readonly timeoutMs: number },
  kinds: readonly KindCommands[] = [],
): Promise<void> {
  const target = parseTarget(session.kinds, words);
  requireRollout(target);
  const { kind, name } = target;
  const verbs = await findKindCommands(kinds, kind)?.load();
  const showProgress = verbs?.followRollout(session) ?? createProgressPrinter(session, target, watch);
  let workload = parsePlainObject(await session.request({ method: "GET", path: session.pathOf(target) }));
  const reminder = remindOfOldPins(readBoardPins(workload), session.io.nowMs());
  if (reminder !== undefined) session.io.err(`Note: ${reminder}\n`);
  // The first request has printed its own warnings.
  const warned = new Set(valuesWarnings(workload));
  const show = (current: PlainObject) => {
    for (const warning of valuesWarnings(current).filter((each) => !warned.has(each))) {
      warned.add(warning);
      session.io.err(`Warning: ${warning}\n`);
    }
    return showProgress(current);
  };
  // The command goes on without a reader of its output, because scripts rely on its exit code.
  const signal = timeoutMs === 0 ? new AbortController().signal : AbortSignal.timeout(timeoutMs);
  if ((await show(workload)) || !watch) return;
  const showNextChange = async () => {
    workload = await waitForWorkloadChange(session, target, workload, signal);
    return !signal.aborted && (await show(workload));
  };
  while (!(await retryWhileVoterIsAway(session, signal, showNextChange))) {
    if (signal.aborted)
      throw new UsageError(`the rollout is not complete yet: see \`bramble describe ${kind.singular} ${name}\``);
  }
}

/** Follows the workloads of an application one after the other. The timeout is for all of them. */
export async function showStatusOfWorkloads(
  session: ObjectSession,
  workloads: readonly PlainObject[],
  { watch, timeoutMs }: { readonly watch: boolean; readonly timeoutMs: number },
): Promise<void> {
  const endMs = session.io.nowMs() + timeoutMs;
  for (const workload of workloads) {
    const leftMs = timeoutMs === 0 ? 0 : Math.max(1, Math.round(endMs - session.io.nowMs()));
    const own = nameWorkload(session, workload);
    await showRolloutStatus(own.session, own.words, { watch, timeoutMs: leftMs });
  }
}

/** Polling interval: stages and downloads progress without changing the workload. */
const checkEveryMs = 2_000;

const voterAwayMsMax = 120_000;

const exceptUnapproved = "rolled out, except on the boards of the stage that waits for approval";

/** A voter that restarts, as in an upgrade, must not end the command: scripts take its status 1 for a failed rollout. */
function retryWhileVoterIsAway<T>({ io }: ObjectSession, signal: AbortSignal, action: () => Promise<T>): Promise<T> {
  let isReported = false;
  const isTemporary = (error: unknown) => {
    const isAway = error instanceof FleetUnreachableError || (error instanceof ApiError && error.code === 503);
    if (!isAway || signal.aborted) return false;
    if (!isReported) io.err(`Trying again for up to ${voterAwayMsMax / 1_000} s: ${messageOf(error)}\n`);
    isReported = true;
    return true;
  };
  return retry(io, { everyMs: checkEveryMs, timeoutMs: voterAwayMsMax }, isTemporary, action);
}

/** Returns the workload after its next change, or unchanged after `checkEveryMs`. */
async function waitForWorkloadChange(
  session: ObjectSession,
  { kind, name }: Target & { readonly name: string },
  workload: PlainObject,
  signal: AbortSignal,
): Promise<PlainObject> {
  const { resourceVersion = "0" } = workload.metadata;
  const query = { watch: "true", resourceVersion, fieldSelector: `metadata.name=${name}` };
  const path = session.pathOf({ kind, name: undefined });
  const over = new AbortController();
  const timer = setTimeout(() => over.abort(), checkEveryMs);
  const ended = AbortSignal.any([signal, over.signal]);
  try {
    let hasChanged = false;
    for await (const { type } of session.api.watch({ method: "GET", path, query }, ended)) {
      if (type === "BOOKMARK") continue;
      hasChanged = type !== "ERROR";
      break;
    }
    // The server has ended the watch at once, or the resourceVersion is too old to watch from.
    if (!hasChanged && !ended.aborted) await session.io.pause(checkEveryMs);
  } catch (error) {
    if (!ended.aborted) throw error;
  } finally {
    clearTimeout(timer);
    over.abort();
  }
  const reply = await session.api.request({ method: "GET", path: session.pathOf({ kind, name }) });
  if (reply.status === 404) throw new UsageError(`${formatObjectName(kind, name)} was deleted`);
  return parsePlainObject(successBody(reply));
}

/**
 * Returns a function that prints new progress and returns whether the rollout has ended. That function throws
 * `UsageError` if the rollout has failed.
 */
function createProgressPrinter(
  session: ObjectSession,
  target: Target & { readonly name: string },
  watch: boolean,
): (workload: PlainObject) => Promise<boolean> {
  const { out } = session.io;
  const { name } = target;
  const kind = target.kind.singular;
  const shownPods = new Set<string>();
  let shownSteps: readonly NodeStep[] | undefined;
  let shownVersions: string | undefined;
  let shownWait: string | undefined;
  let shownLine: string | undefined;
  let wasStopped = false;
  let endingLooks = 0;
  // An age that went on would print a line at each look.
  const startMs = session.io.nowMs();
  return async (workload) => {
    const { metadata } = workload;
    const status = await readRolloutStatus(session.request, workload);
    const pods = await readPodProgress(session, workload, status);
    const steps = await withPinAges(session, workload, pods.steps, startMs);
    out(formatBoardSteps(steps, shownSteps));
    shownSteps = steps;
    const versions = await describeRunningVersions(session, workload, pods, startMs);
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
      if (mayBeUndone) return false;
      throw new UsageError((await reportFailure(session, target, workload, known, pods.unready)) ?? failed);
    }
    const progress = describeRolloutProgress(kind, name, workload);
    // The fleet goes on watching a version that has lasted, but the command does not wait for that.
    const isOnlyWatched = progress.done && known?.hasLasted === true && known.approval === undefined;
    const wait = known === undefined || isOnlyWatched ? undefined : formatWaitReason(known);
    if (wait !== undefined && wait !== shownWait) out(`${wait}\n`);
    shownWait = wait;
    // The pods of a version that is being restored must not count as a successful rollout.
    if (known?.undoing !== undefined) return false;
    const mayEnd = isGenerationObserved(workload) && !progress.done;
    const ending = mayEnd ? findEnding(pods, !hasEarlierRevision(target.kind.plural, metadata)) : undefined;
    endingLooks = ending === undefined ? 0 : endingLooks + 1;
    const isSettled = ending !== undefined && (watch ? endingLooks >= ending.looks : !ending.isFailure);
    if (isSettled && ending.isFailure)
      throw new UsageError(`${kind} "${name}" ${ending.words}: correct the version, or undo it`);
    const hasPods = pods.pods.length > 0;
    if ((progress.done || isSettled) && hasPods && known !== undefined && isUnproven(known)) return false;
    if (progress.done && watch && !(await confirmYoungContainers(session, workload))) return false;
    // The workload's counts leave out offline and pinned boards, although their stage may not have begun.
    const unapproved = progress.done && known?.approval !== undefined ? exceptUnapproved : undefined;
    const exception = isSettled ? ending.words : unapproved;
    const line = exception === undefined ? progress.line : `${kind} "${name}" ${exception}`;
    if (isSettled || progress.done || !watch) out(await describeVersionCosts(session, workload, pods.pods));
    if (line !== shownLine) out(`${line}\n`);
    shownLine = line;
    return isSettled || progress.done;
  };
}

/**
 * Prints the log of the version that failed. If the restored version has a problem of its own, it returns that problem
 * instead, because the log would point to the wrong cause.
 */
async function reportFailure(
  session: ObjectSession,
  target: Target,
  { kind, metadata }: PlainObject,
  status: RolloutStatus,
  unready: readonly UnreadyPod[],
): Promise<string | undefined> {
  const { out, nowMs } = session.io;
  if (status.phase === "Undone" && unready.length > 0) {
    const current = (await readRevisions(session.request, target.kind.plural, metadata)).at(-1);
    const troubled = listTroubledPods(unready, nowMs()).filter(({ pod }) => current && isPodOfRevision(pod, current));
    const pods = troubled.map(({ pod }) => pod);
    if (pods.length > 0 && blamesRestoredVersion(kind, status, pods)) {
      out(`These pods run revision ${current?.revision}, not the earlier update that was undone.\n`);
      return describeTroubledPods(troubled);
    }
  }
  const log = findMainFailure(status)?.log;
  if (log) out(`The last log lines of the version that failed:\n${indentLog(log)}`);
  return undefined;
}
