/** `bramble rollout status`: follows a rollout to its end, with its stages and each board's step. */

import { ApiError } from "#api/api-error.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { findKindCommands, type KindCommands } from "#cli/objects/kind-commands.ts";
import { formatObjectName, type ObjectSession } from "#cli/objects/object-session.ts";
import { type PlainObject, parsePlainObject } from "#cli/objects/plain-object.ts";
import type { Target } from "#cli/objects/targets.ts";
import { successBody } from "#client/reply.ts";
import { FleetUnreachableError, messageOf, UsageError } from "#lib/errors.ts";
import { retry } from "#lib/poll.ts";
import { valuesWarnings } from "../contract/annotations.ts";
import { remindOfOldPins } from "../contract/pins/describe-pins.ts";
import { isProjectTarget, type NamedRollout, nameApplication } from "./named-rollouts.ts";
import { createProgressPrinter, withLastLine } from "./progress-printer.ts";
import { createProjectPrinter } from "./project-printer.ts";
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
  for (const rollout of rollouts) if (!rollout.isReplicatedService) await followRollout(rollout, watch, signal, kinds);
}

async function followRollout(
  rollout: NamedRollout,
  watch: boolean,
  signal: AbortSignal,
  kinds: readonly KindCommands[],
): Promise<void> {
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
  if ((await show(workload)) || !watch) return;
  const showNextChange = async () => {
    workload = await waitForWorkloadChange(session, target, workload, signal);
    return !signal.aborted && (await show(workload));
  };
  while (!(await retryWhileVoterIsAway(session, signal, showNextChange))) {
    const object = isProjectTarget(target) ? `app ${nameApplication(workload)}` : `${kind.singular} ${name}`;
    if (signal.aborted) throw new UsageError(`the rollout is not complete yet: see \`bramble describe ${object}\``);
  }
}

/** Polling interval: stages and downloads progress without changing the workload. */
const checkEveryMs = 2_000;

const voterAwayMsMax = 120_000;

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
