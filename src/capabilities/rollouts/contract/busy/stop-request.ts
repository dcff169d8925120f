/**
 * The leader's request to stop a pod for an update, and the board's answer. The leader deletes the pod only after a yes.
 * That may be old by then, so the leader also writes a *turn*, for which the board asks once more.
 */

import { evenIfBusyAnnotation } from "./annotations.ts";
import { z } from "zod";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive, isTerminating } from "#api/kinds/pod-state.ts";
import { findCondition } from "#api/meta/condition.ts";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { isStoppedForValues } from "#api/rules/changed-values.ts";
import { addTurnToMessage, takeTurnFromMessage } from "#previous-release/contract/passed-turn.ts";
import { podProjectLabel } from "../projects/membership.ts";
import { hasStopQuestion, mayStopCondition, passedTurnCondition, stopRequestAnnotation } from "./annotations.ts";

const requestSchema = z.object({
  /** What has changed, or `restart` for `compose restart`. Each has its own controller, which withdraws only its own requests. */
  cause: z.enum(["template", "values", "restart"]),
  /** Counts the leader's attempts to stop the pod. Absent before the first, so that other deletions are not delayed. */
  turn: z.number().optional(),
  /** Whether a "not now" ends the turn, so that the pod must wait for another. */
  passesTurn: z.boolean().optional(),
});
export type StopRequest = z.infer<typeof requestSchema>;

export const stopRequest = defineJsonAnnotation(stopRequestAnnotation, requestSchema);

/** `Unanswered`: the question hangs, crashes or cannot be asked, which counts as "not now". */
const refusals = ["Busy", "Unanswered"] as const;
const consents = ["Free", "NotRunning", "LimitReached"] as const;

export interface StopAnswer {
  readonly reason: (typeof refusals)[number] | (typeof consents)[number];
  /** Never has any output of the container. */
  readonly message: string;
  /** The last turn that a "not now" has ended. */
  readonly passedTurn?: number | undefined;
}

export function isRefusal(answer: Pick<StopAnswer, "reason"> | undefined): boolean {
  return refusals.some((reason) => reason === answer?.reason);
}

export function buildMayStopCondition(answer: StopAnswer) {
  const { reason, message, passedTurn } = answer;
  return {
    type: mayStopCondition,
    status: isRefusal(answer) ? ("False" as const) : ("True" as const),
    reason,
    message: addTurnToMessage(message, passedTurn),
  };
}

export function buildPassedTurnCondition({ passedTurn }: StopAnswer) {
  if (passedTurn === undefined) return undefined;
  return { type: passedTurnCondition, status: "True" as const, message: String(passedTurn) };
}

/** Undefined unless the pod has a request, and its board has answered. */
export function readStopAnswer(pod: Pod): StopAnswer | undefined {
  if (pod.metadata.annotations?.[stopRequestAnnotation] === undefined) return undefined;
  const condition = findCondition(pod.status.conditions, mayStopCondition);
  const reason = [...refusals, ...consents].find((known) => known === condition?.reason);
  const { message, turn: told } = takeTurnFromMessage(condition?.message ?? "");
  const turn = findCondition(pod.status.conditions, passedTurnCondition)?.message ?? told;
  return reason && { reason, message, passedTurn: turn === undefined ? undefined : Number(turn) };
}

/** Why the pod's container delays an update; undefined if it does not. */
export function explainBusyPod(pod: Pod): string | undefined {
  const answer = readStopAnswer(pod);
  return isRefusal(answer) ? answer?.message : undefined;
}

/** Whether the pod is deleted, or has the deadline that restarts it with new values. */
export function isBeingStopped(pod: Pod): boolean {
  return isTerminating(pod) || (isStoppedForValues(pod) && pod.spec.activeDeadlineSeconds !== undefined);
}

/** Whether the board keeps this deleted pod running until the leader gives it another turn. */
export function hasPassedTurn(pod: Pod): boolean {
  const passedTurn = readStopAnswer(pod)?.passedTurn;
  return passedTurn !== undefined && passedTurn === stopRequest.read(pod).value?.turn && isTerminating(pod);
}

/** Returns the pod as it was before an update began to stop it. */
export function withoutStop(pod: Pod): Pod {
  const { deletionTimestamp: _, deletionGracePeriodSeconds: __, resourceVersion, ...metadata } = pod.metadata;
  const { activeDeadlineSeconds: ___, ...unlimited } = pod.spec;
  const spec = isStoppedForValues(pod) ? unlimited : pod.spec;
  return { ...pod, metadata: { ...metadata, resourceVersion: `${resourceVersion}-kept` }, spec };
}

function listCopyKeys({ metadata: { namespace, labels }, spec }: Pod): string[] {
  const project = labels?.[podProjectLabel];
  return project === undefined ? [] : [`${namespace}/${project} ${spec.nodeName}`];
}

const indexByAskingCopy = (pod: Pod) => (hasStopQuestion(pod) && isPodActive(pod) ? listCopyKeys(pod) : []);

interface Generational {
  readonly metadata: { readonly generation?: number | undefined };
}

export interface SayChecks {
  /** Whether the pod has a question, or another service of its Project on its board has one. */
  hasQuestion(pod: Pod): boolean;
  /** Whether `--even-if-busy` has overridden it for the present change of the pod's Project, or else of its workload. */
  isOverridden(pod: Pod, workload: Generational): boolean;
}

/** Takes the leader's caches. */
export function createSayChecks(
  pods: { indexBy(listKeys: (pod: Pod) => string[]): { get(key: string): readonly Pod[] } },
  projects: { get(key: string): Generational | undefined },
): SayChecks {
  const asking = pods.indexBy(indexByAskingCopy);
  return {
    hasQuestion: (pod) => hasStopQuestion(pod) || listCopyKeys(pod).some((key) => asking.get(key).length > 0),
    isOverridden({ metadata: { namespace, labels, annotations } }, workload) {
      const project = labels?.[podProjectLabel];
      const { metadata } = (project && projects.get(`${namespace}/${project}`)) || workload;
      return annotations?.[evenIfBusyAnnotation] === `${metadata.generation}`;
    },
  };
}
