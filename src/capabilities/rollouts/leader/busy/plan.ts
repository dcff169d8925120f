/** Decides which pods are asked whether they may stop, which must stay, and which get their turn. Pure. */
import type { Pod } from "#api/kinds/pod.ts";
import type { SuccessorWait } from "#api/rules/successor-wait.ts";
import { sameJson } from "#lib/same-json.ts";
import {
  explainBusyPod,
  hasPassedTurn,
  isBeingStopped,
  readStopAnswer,
  type StopRequest,
  stopRequest,
} from "../../contract/busy/stop-request.ts";

export interface StopFacts extends Omit<StopRequest, "turn"> {
  /** The workload's pods that have a question or a request. */
  readonly pods: readonly Pod[];
  /** Whether the pod's container has a say. If not, the pod loses its request, also during its turn. */
  isAsked(pod: Pod): boolean;
  /** Whether the controller would stop the pod now. */
  isDue(pod: Pod): boolean;
  /** Whether a pod that is not due keeps its request, because only its turn is missing. */
  isWaiting(pod: Pod): boolean;
  isAway(pod: Pod): boolean;
  /** Whether the controller really stops this due pod, given that all of `staying` must stay. */
  isChosen(pod: Pod, staying: ReadonlySet<Pod>): boolean;
}

export interface StopPlan {
  /** The requests to write. Undefined withdraws one. */
  readonly requests: ReadonlyMap<Pod, StopRequest | undefined>;
  /** The pods that must not be stopped now, or that their boards keep running. */
  readonly waits: ReadonlyMap<Pod, SuccessorWait>;
}

export function planStops(facts: StopFacts): StopPlan {
  const waits = new Map(
    facts.pods.filter(facts.isAsked).flatMap((pod) => {
      const wait = findWait(pod, facts);
      return wait === undefined ? [] : [[pod, wait] as const];
    }),
  );
  const staying = new Set(waits.keys());
  const requests = facts.pods
    .map((pod) => [pod, chooseRequest(pod, facts, staying)] as const)
    .filter(([pod, request]) => !sameJson(request, stopRequest.read(pod).value));
  return { requests: new Map(requests), waits };
}

function findWait(pod: Pod, { isDue, isAway }: StopFacts): SuccessorWait | undefined {
  const { name } = pod.metadata;
  const busy = explainBusyPod(pod);
  // An offline board cannot answer. It gets a turn, and so asks when it returns.
  if (isAway(pod) || (!isBeingStopped(pod) && !isDue(pod))) return undefined;
  if (!isBeingStopped(pod) && stopRequest.read(pod).value?.turn !== undefined) return undefined;
  if (busy !== undefined) return { reason: "Busy", message: `${name} on ${pod.spec.nodeName} is busy: ${busy}` };
  if (isBeingStopped(pod) || readStopAnswer(pod) !== undefined) return undefined;
  return { reason: "Asking", message: `${name} on ${pod.spec.nodeName} is asked whether it may stop` };
}

function chooseRequest(pod: Pod, facts: StopFacts, staying: ReadonlySet<Pod>): StopRequest | undefined {
  const present = stopRequest.read(pod).value;
  const isDue = facts.isDue(pod);
  // Its board would stop such a pod as soon as the request is gone, whatever the budget.
  if (hasPassedTurn(pod) && !isDue) return facts.isWaiting(pod) ? present : undefined;
  if (!facts.isAsked(pod)) return present?.cause === "restart" ? present : undefined;
  const hasTurn = isDue && !staying.has(pod) && facts.isChosen(pod, staying);
  if (isBeingStopped(pod))
    return present && hasTurn && hasPassedTurn(pod) ? { ...present, turn: (present.turn ?? 0) + 1 } : present;
  const { cause, passesTurn } = facts;
  const asking = { cause, ...(passesTurn && { passesTurn }) };
  if (isDue) return hasTurn ? { ...asking, turn: 1 } : asking;
  if (present?.cause !== cause) return present;
  return facts.isWaiting(pod) || facts.isAway(pod) ? asking : undefined;
}
