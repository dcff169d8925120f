/** `bramble rollout status`: follows a rollout to its end, with its stages and each board's step. */

import { ApiError } from "#api/api-error.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { listFacts } from "#cli/answer.ts";
import { RolloutError } from "#cli/objects/exit-code.ts";
import { findKindCommands, type KindCommands } from "#cli/objects/kind-commands.ts";
import { formatObjectName, type ObjectSession } from "#cli/objects/object-session.ts";
import { type PlainObject, parsePlainObject } from "#cli/objects/plain-object.ts";
import type { Target } from "#cli/objects/targets.ts";
import { successBody } from "#client/reply.ts";
import { FleetUnreachableError, messageOf } from "#lib/errors.ts";
import { retry } from "#lib/poll.ts";
import { valuesWarnings } from "../contract/annotations.ts";
import { remindOfOldPins } from "../contract/pins/describe-pins.ts";
import { isProjectTarget, type NamedRollout, nameApplication } from "./named-rollouts.ts";
import { createProgressPrinter, withLastLine } from "./progress-printer.ts";
import { createProjectPrinter } from "./project-printer.ts";
import type { ShownStep } from "./rollout-report.ts";
import { requireRollout } from "./steer-rollout.ts";

interface StatusFlags {
  readonly watch: boolean;
  readonly timeoutMs: number;
}

/** Follows the rollouts one after the other. The timeout is for all of them. */
export async function showRolloutStatus(
  rollouts: readonly NamedRollout[],
  { watch, timeoutMs }: StatusFlags,
  kinds: readonly KindCommands[],
): Promise<void> {
  // The command goes on without a reader of its output, because scripts rely on its exit code.
  const signal = timeoutMs === 0 ? new AbortController().signal : AbortSignal.timeout(timeoutMs);
  const steps = new Map<string, readonly ShownStep[]>();
  // People have seen the progress already, so there is no text.
  const report = (about: { readonly state: string; readonly message?: string }) =>
    rollouts[0]?.session.io.show({ text: "", about, items: listStepFacts(steps) });
  let isComplete = true;
  try {
    for (const rollout of rollouts.filter(({ isReplicatedService }) => !isReplicatedService)) {
      const noteSteps = (latest: readonly ShownStep[]) => steps.set(rollout.shown, latest);
      if (!(await followRollout({ ...rollout, noteSteps }, watch, signal, kinds))) isComplete = false;
    }
  } catch (error) {
    if (error instanceof RolloutError)
      await report({ state: error instanceof RolloutTimeout ? "timedOut" : "failed", message: error.message });
    throw error;
  }
  await report({ state: isComplete ? "complete" : "inProgress" });
}

class RolloutTimeout extends RolloutError {}

function listStepFacts(byRollout: ReadonlyMap<string, readonly ShownStep[]>) {
  const rows = Array.from(byRollout).flatMap(([rollout, steps]) => steps.map((step) => ({ ...step, rollout })));
  return listFacts(
    rows,
    "rollout",
    { board: ({ node }) => node, revision: ({ revision }) => Number(revision) || undefined },
    "step",
    "why",
    "pinnedSince",
  );
}

/** Resolves with whether the rollout is complete. Throws `RolloutError`. */
async function followRollout(
  rollout: NamedRollout,
  watch: boolean,
  signal: AbortSignal,
  kinds: readonly KindCommands[],
): Promise<boolean> {
  const { session, target } = rollout;
  requireRollout(target);
  const { kind, name } = target;
  const verbs = await findKindCommands(kinds, kind)?.load();
  const createPrinter = isProjectTarget(target) ? createProjectPrinter : createProgressPrinter;
  const showProgress = verbs?.followRollout(session) ?? withLastLine(session, createPrinter(rollout, watch));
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
  const isComplete = await show(workload);
  if (isComplete || !watch) return isComplete;
  const showNextChange = async () => {
    workload = await waitForWorkloadChange(session, target, workload, signal);
    return !signal.aborted && (await show(workload));
  };
  while (!(await retryWhileVoterIsAway(session, signal, showNextChange))) {
    const object = isProjectTarget(target) ? `app ${nameApplication(workload)}` : `${kind.singular} ${name}`;
    if (signal.aborted) throw new RolloutTimeout(`the rollout is not complete yet: see \`bramble describe ${object}\``);
  }
  return true;
}

/** Polling interval: stages and downloads progress without changing the workload. */
const checkEveryMs = 2_000;

const voterAwayMsMax = 120_000;

/** A voter that restarts, as in an upgrade, must not end the command, because the rollout goes on. */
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
  if (reply.status === 404) throw new RolloutError(`${formatObjectName(kind, name)} was deleted`);
  return parsePlainObject(successBody(reply));
}
