/** Tells `--wait` how far a Project's revision is. Its global services take their turns together, so they count as one. */

import { type Pod, podStatusText } from "#api/kinds/pod.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import { projectNameFromKey } from "#api/rules/applications/application-ref.ts";
import { readWorkloadState } from "#api/rules/workload-state.ts";
import { rollbackWarnings, wantsSafeRollouts } from "#capabilities/rollouts/contract/annotations.ts";
import { failedLogsCommand } from "#capabilities/rollouts/contract/failure-text.ts";
import {
  createProjectReader,
  describeIncompleteApply,
  findDeadService,
} from "#capabilities/rollouts/contract/history/project-reader.ts";
import {
  findProjectOf,
  readRolloutStatus,
  readSelectedPods,
} from "#capabilities/rollouts/contract/history/read-history.ts";
import type { LeftBehind } from "#capabilities/rollouts/contract/left-behind.ts";
import { partsOf, serviceOfPod } from "#capabilities/rollouts/contract/projects/board-copies.ts";
import { copyMark } from "#capabilities/rollouts/contract/projects/membership.ts";
import { isUnproven } from "#capabilities/rollouts/contract/rollout-state.ts";
import { RolloutError } from "#cli/objects/exit-code.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { toOneLine } from "#lib/one-line.ts";
import { findRemainingBoards, type RemainingBoards } from "./remaining-boards.ts";

/** A service, or the whole application, that is not ready on all boards. */
export interface Awaited extends RemainingBoards {
  readonly service: string;
  /** Lines that tell the user why. */
  readonly waits?: readonly string[];
}

/**
 * Returns a function that takes one look, and lists what is not ready; undefined if the workload has no Project. That
 * function throws `RolloutError` if the revision fails, or is undone.
 */
export async function createProjectWait(
  session: ObjectSession,
  workload: PlainObject,
): Promise<(() => Promise<readonly Awaited[]>) | undefined> {
  const send = session.quietRequest;
  const first = await findProjectOf(send, workload);
  if (first === undefined) return undefined;
  // An apply that changes something ends the mark of an undo, so this one is of an earlier apply.
  let hasEarlierUndo = rollbackWarnings(first).length > 0;
  let wasStopped = false;
  const readView = createProjectReader(send);
  const name = projectNameFromKey(first.metadata.name ?? "");
  const logAdvice = `see \`${failedLogsCommand(first.metadata.namespace, `app/${name}`)}\``;
  const waitFor = (why?: string): Awaited[] => [
    {
      service: name,
      excused: [],
      restIsDone: false,
      waits: why === undefined ? [] : [`Waiting for ${name}: ${why}\n`],
    },
  ];
  return async () => {
    const project = await findProjectOf(send, workload);
    if (project === undefined) throw new RolloutError(`${name} was deleted meanwhile`);
    const [undo] = rollbackWarnings(project);
    hasEarlierUndo &&= undo !== undefined;
    if (undo !== undefined && !hasEarlierUndo) throw new RolloutError(`${name} has failed: ${undo}; ${logAdvice}`);
    const view = await readView(project);
    if (view.isPending) return waitFor(view.unapplied.length > 0 ? describeIncompleteApply(view.unapplied) : undefined);
    if (view.set === undefined) return [];
    const set = view.set as unknown as PlainObject;
    const status = await readRolloutStatus(send, project);
    const copies = (await readSelectedPods(send, project)) ?? [];
    const remaining = await findRemainingBoards(session, { object: set }, copies);
    const isJudged = wantsSafeRollouts(project) && status?.good !== undefined && status.good !== status.version;
    const isExcused = (pod: Pod) =>
      remaining.excused.some(({ board }) => board === pod.spec.nodeName) ||
      view.broken.get(pod.spec.nodeName ?? "")?.includes(serviceOfPod(pod));
    const crashing = isJudged ? undefined : copies.flatMap(partsOf).find((pod) => isCrashing(pod) && !isExcused(pod));
    if (crashing !== undefined) throw describeCrash(crashing.spec.containers[0]?.name);
    const message = toOneLine(status?.message ?? "");
    // The undo may follow a moment later.
    if (status?.phase === "Stopped" && wasStopped)
      throw new RolloutError(`${name} has failed: ${message}; ${logAdvice}`);
    wasStopped = status?.phase === "Stopped";
    if (wasStopped) return waitFor();
    const advice = `see \`bramble rollout status -n ${project.metadata.namespace} app/${name}\``;
    if (status?.approval !== undefined || status?.needsAttention) return waitFor(`${message}; ${advice}`);
    if (status !== undefined && (isUnproven(status) || status.undoing !== undefined))
      return waitFor(`its new revision must run for a while before it counts as good; ${advice}`);
    const isReached = readWorkloadState(set) !== "starting";
    const dead = isReached || remaining.restIsDone ? findDeadService(view, copies) : undefined;
    if (dead?.isCrashing) throw describeCrash(dead.name);
    if (dead !== undefined) return waitFor();
    const broken = Array.from(view.broken).flatMap(([board, services]) =>
      services.map((service) => ({ board, service })),
    );
    const impaired = Array.from(
      Map.groupBy(broken, ({ service }) => service),
      ([service, own]): Awaited => ({
        service,
        excused: own.map(({ board }): LeftBehind => ({ board, reason: "DidNotWork" })),
        restIsDone: true,
      }),
    );
    const others = remaining.excused.filter(({ reason }) => reason !== "DidNotWork" || impaired.length === 0);
    const isExplained = isReached || (remaining.restIsDone && others.length === 0);
    return isExplained ? impaired : [{ service: name, ...remaining, excused: others }, ...impaired];
  };
}

/** An unchanged service may crash while its siblings are replaced. */
function isCrashing(pod: Pod): boolean {
  const isUnchanged = copyMark.read(pod).value?.joined !== undefined;
  return !isUnchanged && !isTerminating(pod) && podStatusText(pod) === "CrashLoopBackOff";
}

function describeCrash(service: string | undefined): RolloutError {
  return new RolloutError(`${service} has failed: see \`bramble compose logs ${service}\``);
}
