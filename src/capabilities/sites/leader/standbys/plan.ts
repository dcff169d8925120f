/**
 * Plans the next write for the standby of one pod. Each step is a single write, and the plan follows from stored
 * objects, so a new leader can continue after any of them. Pure.
 */
import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import { formatTime, parseTime } from "#api/meta/time.ts";
import { sameJson } from "#lib/same-json.ts";
import type { Standby, StandbySpec, StandbyStatus } from "../../contract/standby.ts";
import { type Choice, noFitReason, type Problem } from "./choose-standby.ts";
import { describeOfflineHolder, findMajorityProblem, findReadinessProblem, isOnline } from "./readiness.ts";
import { canRuleOutTakeover, type FindNode, type Tally, tallyReports } from "./tally-reports.ts";

export interface StandbySnapshot {
  /** A pod that is bound to a board and has not finished. */
  readonly pod: Pod;
  /** Whether its workload asks for standbys. */
  readonly isWanted: boolean;
  /** The stored order; for a pod without one, an order without roles. */
  readonly order: Pick<Standby, "spec" | "status">;
  /** The boards of the site that the pod is bound to. */
  readonly site: readonly Node[];
  readonly findNode: FindNode;
  choose(current: string | undefined): Choice;
  readonly nowMs: number;
}

export type StandbyStep =
  | { readonly type: "order"; readonly spec: StandbySpec; readonly status: StandbyStatus }
  | { readonly type: "adopt"; readonly board: string }
  | { readonly type: "delete" };

export interface StandbyPlan {
  /** The order's status until the step is taken. */
  readonly status: StandbyStatus;
  readonly step?: StandbyStep;
  /** The step is taken only after it has been planned without a break for this long. */
  readonly delayMs?: number;
}

/** Boards of a site leave and return some seconds apart, and reboot. Neither is a reason to change the roles. */
const settleMs = 60_000;
/** After an adoption, the site sends traffic by the old order until the EndpointSlices have the pod's new address. */
const handOverMs = 10_000;
/** When a pod ends, its replacement has this long to get the capacity back before a standby reserves it. */
const replacementMs = 15_000;
const decidersMax = 7;
const adoptedReason = "TakenOver";

export function planStandby(snapshot: StandbySnapshot): StandbyPlan {
  const { pod, order, findNode } = snapshot;
  const { spec } = order;
  if (spec.standby === undefined) return planWithoutStandby(snapshot);
  const tally = tallyReports(spec, findNode);
  if (pod.spec.nodeName !== spec.holder) return planHandOver(snapshot, tally);
  const adopt = { type: "adopt", board: spec.standby } as const;
  if (tally.isTakenOver) return { status: order.status, step: adopt };
  const status = buildStatus(order.status, findReadinessProblem(spec, tally, findNode));
  // The boards that agreed may never return. A pod whose board stays lost would be replaced anyway.
  if (tally.isClaimed && !isOnline(spec.holder, findNode)) return { status, step: adopt, delayMs: settleMs };
  if (tally.isReleased) return { status, step: planNextRoles(snapshot) };
  return spec.withdrawn ? { status } : planWithdrawal(snapshot, status);
}

function planWithoutStandby(snapshot: StandbySnapshot): StandbyPlan {
  const { status } = snapshot.order;
  const step = planNextRoles(snapshot);
  const takesFreedCapacity = status.reason === noFitReason && step.type === "order" && step.spec.standby !== undefined;
  return { status, step, ...(takesFreedCapacity && { delayMs: replacementMs }) };
}

/** Records the takeover of a pod that is now bound to its standby, and then replaces the order. */
function planHandOver(snapshot: StandbySnapshot, tally: Tally): StandbyPlan {
  const { pod, order, nowMs } = snapshot;
  const { nodeName: to = "" } = pod.spec;
  if (order.status.reason === adoptedReason && order.status.lastTakeover?.to === to)
    return { status: order.status, step: planNextRoles(snapshot), delayMs: handOverMs };
  const sinceMs = parseTime(tally.entryOf(to)?.since ?? "");
  const lastTakeover = {
    from: order.spec.holder,
    to,
    ...(sinceMs !== undefined && { time: formatTime(sinceMs) }),
    adoptedTime: formatTime(nowMs),
  };
  const message = `${to} has taken the pod over, and a new standby is about to be chosen`;
  return { status: { ready: false, reason: adoptedReason, message, lastTakeover } };
}

/** Withdraws an order whose roles have to change. They stay until the boards have confirmed the withdrawal. */
function planWithdrawal(snapshot: StandbySnapshot, status: StandbyStatus): StandbyPlan {
  const { pod, isWanted, order, findNode } = snapshot;
  const { spec } = order;
  const withdraw = { type: "order", spec: { ...spec, epoch: spec.epoch + 1, withdrawn: true }, status } as const;
  if (!isWanted && !isTerminating(pod)) return { status, step: withdraw };
  // A withdrawal that cannot be confirmed would only end the protection.
  const online = spec.deciders.filter((board) => isOnline(board, findNode));
  if (!canRuleOutTakeover(spec, online, findNode)) return { status };
  // The holder is lost and the site has not taken over, so the fleet replaces the pod as it does without a standby.
  if (!online.includes(spec.holder)) return { status, step: withdraw, delayMs: settleMs };
  // A holder that does not reach its neighbours reports the end of a deleted pod only once the order is gone.
  if (isTerminating(pod)) return { status, step: withdraw, delayMs: settleMs };
  const { spec: next, choice } = chooseRoles(snapshot, spec.standby);
  const { standby, deciders, followers } = next;
  if (standby !== spec.standby || !sameJson(deciders, spec.deciders)) {
    // The standby's report may only be a symptom, such as a missing copy of a claim that asks for no copies.
    const hasDeeperCause = "reason" in choice && status.ready !== true && online.length === spec.deciders.length;
    return { status: hasDeeperCause ? buildStatus(status, choice) : status, step: withdraw, delayMs: settleMs };
  }
  return { status, step: { type: "order", spec: { ...spec, followers }, status } };
}

/** Plans the order that follows one under which no takeover can happen any more. */
function planNextRoles(snapshot: StandbySnapshot): StandbyStep {
  const { pod, isWanted, order, findNode } = snapshot;
  const { nodeName: holder = "" } = pod.spec;
  const isHolderOnline = isOnline(holder, findNode);
  // An offline holder may still have an earlier order, and stops the pod if its neighbours have none.
  if (isHolderOnline && (!isWanted || isTerminating(pod))) return { type: "delete" };
  // An outage does not end the problem that the pod had before, nor its alert.
  const isKnown = order.spec.standby === undefined && order.spec.holder === holder && order.status.reason !== undefined;
  if (isKnown && !isHolderOnline) return { type: "order", ...order };
  const { spec, choice } = chooseRoles(snapshot, undefined);
  const isSame = sameJson({ ...spec, followers: [] }, { ...order.spec, followers: [] });
  const problem = "board" in choice ? { reason: "Preparing", message: `${choice.board} has just been chosen` } : choice;
  return {
    type: "order",
    spec: isSame ? spec : { ...spec, epoch: spec.epoch + 1 },
    status: buildStatus(order.status, problem),
  };
}

/** Chooses the roles that suit the fleet as it is now. The result has the stored order's epoch. */
function chooseRoles(
  snapshot: StandbySnapshot,
  current: string | undefined,
): { readonly spec: StandbySpec; readonly choice: Choice } {
  const { pod, findNode } = snapshot;
  const { nodeName: holder = "" } = pod.spec;
  const choice = isOnline(holder, findNode) ? snapshot.choose(current) : describeOfflineHolder(holder);
  if (!("board" in choice)) return { spec: assignRoles(snapshot, undefined), choice };
  const spec = assignRoles(snapshot, choice.board);
  // A holder with a standby stops when it is alone. That risk is not worth a takeover that would have no majority.
  const problem = findMajorityProblem(spec, findNode);
  return problem === undefined ? { spec, choice } : { spec: assignRoles(snapshot, undefined), choice: problem };
}

/** Divides the site's boards into deciders and followers. Offline boards decide too: they may only lack their uplink. */
function assignRoles({ pod, order, site }: StandbySnapshot, standby: string | undefined): StandbySpec {
  const { podUid, epoch } = order.spec;
  const { nodeName: holder = "" } = pod.spec;
  const rank = (node: Node) => {
    const { name } = node.metadata;
    if (name === holder || name === standby) return 0;
    return (isNodeReady(node) ? 1 : 3) + (order.spec.deciders.includes(name) ? 0 : 1);
  };
  const boards = site
    .toSorted((one, other) => rank(one) - rank(other) || (one.metadata.name < other.metadata.name ? -1 : 1))
    .map(({ metadata }) => metadata.name);
  if (boards.length < 2) return { podUid, epoch, holder, deciders: [], followers: [] };
  return {
    podUid,
    epoch,
    holder,
    ...(standby !== undefined && { standby }),
    deciders: boards.slice(0, decidersMax).sort(),
    followers: boards.slice(decidersMax).sort(),
  };
}

function buildStatus({ lastTakeover }: StandbyStatus, problem: Problem | undefined): StandbyStatus {
  return { ready: problem === undefined, ...problem, ...(lastTakeover && { lastTakeover }) };
}
