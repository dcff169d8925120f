/** Computes the status of a BoardJob: its order, the boards that get it, and how they stand. Pure. */
import { timeZoneAnnotation } from "#api/board-labels.ts";
import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import type { ResourceQuota } from "#api/kinds/resource-quota.ts";
import { withCondition } from "#api/meta/condition.ts";
import { formatTime, parseTime } from "#api/meta/time.ts";
import { findTimeZone } from "#api/rules/cron-job/time-zone.ts";
import { chargeQuota } from "#api/rules/quota/charge.ts";
import { rolloutPolicyName } from "#capabilities/rollouts/contract/annotations.ts";
import { isWithinHours } from "#capabilities/rollouts/contract/hours.ts";
import type { RolloutPolicy } from "#capabilities/rollouts/contract/rollout-policy.ts";
import {
  planBoardStages,
  type StagedBoard,
  type StagesPlan,
} from "#capabilities/rollouts/contract/stages/plan-board-stages.ts";
import { readRolloutSettings } from "#capabilities/rollouts/contract/stages/terms.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { type BoardJob, boardJobResource } from "../contract/board-job.ts";
import {
  type BoardGroup,
  type BoardJobOrder,
  type BoardJobStatus,
  boardStates,
  listBoardsIn,
  listBoardsThatMayRun,
  listOrderedBoards,
} from "../contract/board-job-status.ts";
import type { JobReport } from "../contract/run.ts";
import { judgeBoard, type Standing } from "./board-states.ts";
import { planOrder, suspendOrder } from "./plan-order.ts";
import { selectBoards } from "./select-boards.ts";

/** Boards may each have a message of their own, and the status must stay small. */
const messagesMax = 20;

const stagedStates = {
  Unaware: "unaware",
  Waiting: "hindered",
  Missed: "hindered",
  Held: "due",
  Ready: "due",
  Succeeded: "succeeded",
  Failed: "failed",
} as const satisfies Record<string, StagedBoard["state"]>;

export interface JobView {
  readonly job: BoardJob;
  /** The job's pod after admission, or why it was refused. */
  readonly admitted: PodTemplateSpec | string;
  readonly nodes: readonly Node[];
  readonly quotas: readonly ResourceQuota[];
  readonly findPolicy: (name: string) => RolloutPolicy | undefined;
  readonly reportOf: (board: string) => JobReport | undefined;
  /** How long the board has been online since the leader first saw its success. */
  readonly succeededMs: (board: string) => number;
  readonly nowMs: number;
}

export interface StatusPlan {
  readonly status: BoardJobStatus;
  readonly recheckMs?: number | undefined;
}

export function planStatus(view: JobView): StatusPlan {
  const plan = planWithinQuotas(view);
  const { phase } = plan.status;
  if (phase !== "Complete" && phase !== "Failed") return plan;
  const before = view.job.status.conditions?.filter(({ type }) => type === phase);
  const conditions = withCondition(before, { type: phase, status: "True" }, formatTime(view.nowMs));
  return { ...plan, status: { ...plan.status, conditions } };
}

function planWithinQuotas(view: JobView): StatusPlan {
  const { job, admitted, nowMs } = view;
  if (typeof admitted === "string") return planRefusal(view, admitted);
  const order = planOrder(job, admitted, nowMs);
  const selected = selectBoards(job, view.nodes, admitted);
  const whole = planWith(view, order, selected, new Map());
  const refusal = findQuotaRefusal(view, whole.status);
  if (refusal === undefined) return whole;
  if (order.version !== job.status.order?.version) return planRefusal(view, refusal);
  // The boards that have the job keep it, and further ones get it while there is room.
  const ordered = new Set(listOrderedBoards(job.status));
  const further = listOrderedBoards(whole.status).filter((name) => !ordered.has(name));
  const planFor = (count: number) => {
    const standing: Standing = { state: "Refused", message: "the namespace's quota has no room for its run" };
    return planWith(view, order, selected, new Map(further.slice(count).map((name) => [name, standing])));
  };
  const fits = ({ status }: StatusPlan) => findQuotaRefusal(view, status) === undefined;
  let count = 0;
  while (count < further.length && fits(planFor(count + 1))) count += 1;
  const partial = planFor(count);
  return fits(partial) ? partial : planRefusal(view, refusal);
}

/** Returns why a quota would refuse this status, which reserves a pod on each board. */
function findQuotaRefusal({ job, quotas }: Pick<JobView, "job" | "quotas">, status: BoardJobStatus) {
  const charges = quotas.map((quota) => chargeQuota(quota, boardJobResource, { ...job, status } as BoardJob, job));
  return charges.find((charge) => charge.type === "refused")?.why;
}

function planRefusal(view: JobView, why: string): StatusPlan {
  const { metadata, status: before } = view.job;
  const refused = { phase: "Refused", message: `no runs start, because its pod is refused: ${why}` } as const;
  if (before.order === undefined) return { status: { observedGeneration: metadata.generation, ...refused } };
  const ordered = new Set(listOrderedBoards(before));
  const kept = selectBoards(view.job, view.nodes).filter((node) => ordered.has(node.metadata.name));
  return { status: { ...planWith(view, suspendOrder(before.order), kept, new Map()).status, ...refused } };
}

/** `excluded` has the boards that must not get the order. */
function planWith(
  view: JobView,
  order: BoardJobOrder,
  selected: readonly Node[],
  excluded: ReadonlyMap<string, Standing>,
): StatusPlan {
  const { job, nowMs } = view;
  const { order: orderBefore, boards = [] } = job.status;
  const before = new Map(boards.flatMap(({ names, ...standing }) => names.map((name) => [name, standing])));
  const isOnce = order.schedule === undefined;
  const leftMs = (parseTime(order.since) ?? 0) + order.startingDeadlineSeconds * 1_000 - nowMs;
  const isExpired = isOnce && leftMs < 0;
  // A board that joins after the deadline owes nothing.
  const nodes = isExpired ? selected.filter(({ metadata }) => before.has(metadata.name)) : selected;
  const judgeAll = (stages: BoardJobStatus["stages"]) => {
    const released = stages && new Set(stages.flatMap((stage) => stage.boards));
    const judge = (node: Node): Standing => {
      const { name } = node.metadata;
      const facts = { report: view.reportOf(name), before: before.get(name), orderBefore, isExpired };
      const isHeld = released?.has(name) === false;
      return excluded.get(name) ?? judgeBoard(order, { ...facts, isHeld, isOnline: isNodeReady(node) });
    };
    return new Map(nodes.map((node) => [node, judge(node)]));
  };
  const begun = order.since === orderBefore?.since && order.version === orderBefore.version ? job.status.stages : [];
  const hasStages = isOnce && rolloutPolicyName(job) !== undefined;
  const staging = hasStages ? stageBoards(view, order, begun ?? [], judgeAll(begun ?? [])) : undefined;
  const groups = groupBoards(judgeAll(staging?.stages));
  const leaving = findLeavingBoards(view, nodes);
  const status = { observedGeneration: job.metadata.generation, order, stages: staging?.stages, boards: groups };
  const offline = new Set(nodes.filter((node) => !isNodeReady(node)).map(({ metadata }) => metadata.name));
  const { phase, message } = choosePhase(status, order, staging, isExpired, offline);
  const stray = leaving && `no longer selected, but offline, so runs may go on: ${formatBoardNames(leaving)}`;
  const messages = [message, stray].filter((text) => text !== undefined).join("; ");
  return {
    status: { ...status, leaving, approval: staging?.approval, phase, message: messages || undefined },
    recheckMs: staging?.recheckMs ?? (isOnce && !isExpired ? Math.min(leftMs + 1_000, 3_600_000) : undefined),
  };
}

/** A board that is offline cannot hear that the job is no longer for it. */
function findLeavingBoards({ job, nodes }: JobView, selected: readonly Node[]): string[] | undefined {
  const mayRun = new Set(listBoardsThatMayRun(job.status));
  const staying = new Set(selected);
  const leaving = nodes.filter((node) => mayRun.has(node.metadata.name) && !staying.has(node) && !isNodeReady(node));
  return leaving.length === 0 ? undefined : leaving.map(({ metadata }) => metadata.name).sort();
}

function stageBoards(
  { job, findPolicy, succeededMs, nowMs }: JobView,
  order: BoardJobOrder,
  begun: NonNullable<BoardJobStatus["stages"]>,
  standings: ReadonlyMap<Node, Standing>,
): StagesPlan {
  const settings = readRolloutSettings(job, findPolicy);
  const { switch: windows, timeZone } = settings.hours ?? {};
  const boards = Array.from(standings).flatMap(([node, { state }]) => {
    if (state === "Refused") return [];
    const { name, annotations } = node.metadata;
    const zone = timeZone ?? annotations?.[timeZoneAnnotation] ?? "UTC";
    const isOpen = windows === undefined || isWithinHours(windows, findTimeZone(zone) ?? "UTC", nowMs);
    const isInHours = isOpen && !order.suspend;
    return {
      name,
      node,
      state: stagedStates[state],
      isOnline: isNodeReady(node),
      isInHours,
      succeededMs: succeededMs(name),
    };
  });
  const change = { version: order.version, subject: "the job", remedy: "a changed template begins again" };
  return planBoardStages(settings, begun, boards, change);
}

function groupBoards(standings: ReadonlyMap<Node, Standing>): BoardGroup[] {
  const groups = new Map<string, BoardGroup>();
  for (const [{ metadata }, { state, message: own, isOverdue }] of standings) {
    const message = isOverdue || groups.size < messagesMax || groups.has(`${state} ${own}`) ? own : undefined;
    const group = groups.get(`${state} ${message}`) ?? {
      state,
      ...(message !== undefined && { message }),
      ...(isOverdue && { isOverdue }),
      names: [],
    };
    group.names.push(metadata.name);
    groups.set(`${state} ${message}`, group);
  }
  return Array.from(groups.values()).sort(
    (one, other) => boardStates.indexOf(one.state) - boardStates.indexOf(other.state),
  );
}

function choosePhase(
  status: BoardJobStatus,
  { schedule, suspend }: BoardJobOrder,
  staging: StagesPlan | undefined,
  isExpired: boolean,
  offline: ReadonlySet<string>,
): Pick<BoardJobStatus, "phase" | "message"> {
  const unaware = listBoardsIn(status, "Unaware");
  const names = formatBoardNames(unaware);
  if (suspend)
    return { phase: "Suspended", ...(unaware.length > 0 && { message: `not heard yet, so runs may go on: ${names}` }) };
  const isEmpty = status.boards?.length === 0;
  const open = isEmpty ? "no board is selected" : unaware.length > 0 ? `not confirmed yet by ${names}` : undefined;
  if (schedule !== undefined) return { phase: "Scheduled", message: open };
  const owing = listBoardsIn(status, "Held", "Ready", "Unaware", "Waiting");
  const excluded = listBoardsIn(status, "Refused");
  const isOver = owing.length === 0 && (isExpired || (!isEmpty && excluded.length === 0));
  if (isOver) {
    const hasSucceeded = !isEmpty && status.boards?.every(({ state }) => state === "Succeeded");
    return { phase: hasSucceeded ? "Complete" : "Failed", message: open };
  }
  // No result of an offline board can make up for a failure.
  const hasFailed = listBoardsIn(status, "Failed", "Missed").length > 0 && !staging?.isHalted;
  if (hasFailed && excluded.length === 0 && offline.isSupersetOf(new Set(owing)))
    return { phase: "Failed", message: `offline, and still without a result: ${formatBoardNames(owing)}` };
  const blocked = excluded.length === 0 ? undefined : `it cannot run yet on ${formatBoardNames(excluded)}`;
  return { phase: staging?.isHalted ? "Halted" : "Running", message: staging?.message ?? open ?? blocked };
}
