/** Decides which boards may take a change that has no pods in the API, such as a BoardJob. Stages pass as in a rollout. Pure. */
import type { Node } from "#api/kinds/node.ts";
import { resolvePercent } from "#api/meta/int-or-string.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { pausedAnnotation } from "../annotations.ts";
import type { RolloutStage } from "../rollout-policy.ts";
import { stageWaitSeconds } from "./stages.ts";
import type { RolloutSettings } from "./terms.ts";
import { type Obstacle, type StageMember, walkStages } from "./walk-stages.ts";

export interface BegunStage {
  readonly name: string;
  /** The boards that may take the change. */
  readonly boards: string[];
  readonly hasPassed?: boolean | undefined;
}

export interface StagedChange {
  /** It is part of an approval, so that this counts for no other version. */
  readonly version: string;
  /** Such as `the job`. */
  readonly subject: string;
  /** How a person goes on after a failure. */
  readonly remedy: string;
}

export interface StagedBoard {
  readonly name: string;
  readonly node: Node;
  /** `unaware`: it has not confirmed the order. `hindered`: it cannot take the change now, and nobody waits for it. */
  readonly state: "unaware" | "hindered" | "due" | "succeeded" | "failed";
  readonly isOnline: boolean;
  /** Whether the policy's hours let the board begin now. */
  readonly isInHours: boolean;
  /** How long it has been online since it succeeded. */
  readonly succeededMs: number;
}

export interface StagesPlan {
  readonly stages: BegunStage[];
  /** Whether no further board gets the change until a person acts. */
  readonly isHalted: boolean;
  readonly message?: string | undefined;
  readonly approval?: string | undefined;
  readonly recheckMs?: number | undefined;
}

export function planBoardStages(
  settings: RolloutSettings,
  begun: readonly BegunStage[],
  boards: readonly StagedBoard[],
  change: StagedChange,
): StagesPlan {
  const { missingPolicy, isPaused, approved, maxUnavailable = "100%" } = settings;
  if (missingPolicy !== undefined)
    return {
      stages: [...begun],
      isHalted: true,
      message: `the RolloutPolicy ${missingPolicy} does not exist: create it`,
    };
  const released = new Set(begun.flatMap((stage) => stage.boards));
  const approvalOf = (name: string) => `${change.version}/${name}`;
  const stages = divideBoards(settings.stages, begun, boards).map(({ stage, before, chosen }, index, all) => ({
    ...stage,
    chosen,
    members: chosen.map((board) => toMember(board, released.has(board.name))),
    // Nothing follows the last stage, so it has nothing to prove.
    waitMs: index === all.length - 1 ? 0 : stageWaitSeconds(stage) * 1_000,
    needsProof: index < all.length - 1 && chosen.length > 0,
    isBarred: before === undefined && (isPaused || (stage.approval === true && approved !== approvalOf(stage.name))),
    hasBegun: before !== undefined,
    hasPassed: before?.hasPassed === true,
  }));
  const { passed, current } = walkStages(stages);
  const open = [...passed, ...(current === undefined || current.reason === "barred" ? [] : [current.stage])];
  const underWay = boards.filter((board) => released.has(board.name) && toMember(board, true).state === "pending");
  const places = Math.max(1, resolvePercent(maxUnavailable, boards.length, "up") ?? 1) - underWay.length;
  const waiting = open.flatMap(({ chosen }) => chosen).filter((board) => !released.has(board.name) && canBegin(board));
  if (!isPaused && current?.reason !== "failed")
    for (const { name } of waiting.filter(({ isInHours }) => isInHours).slice(0, Math.max(0, places)))
      released.add(name);
  const isApproval = current?.reason === "barred" && !isPaused;
  return {
    stages: stages
      .filter((stage) => stage.hasBegun || open.includes(stage))
      .map((stage) => ({
        name: stage.name,
        boards: stage.chosen.map(({ name }) => name).filter((name) => released.has(name)),
        ...((stage.hasPassed || passed.includes(stage)) && { hasPassed: true }),
      })),
    isHalted: isPaused || isApproval || current?.reason === "failed",
    message: isPaused
      ? `paused by the annotation ${pausedAnnotation}`
      : current && describe(current.stage.name, current, change),
    approval: isApproval ? approvalOf(current.stage.name) : undefined,
    recheckMs: waiting.some(({ isInHours }) => !isInHours) ? 60_000 : current?.recheckMs,
  };
}

/** A board stays in the stage that has admitted it. */
function divideBoards(policy: readonly RolloutStage[], begun: readonly BegunStage[], boards: readonly StagedBoard[]) {
  const kept = begun.filter((before) => policy.some(({ name }) => name === before.name));
  const taken = new Set(kept.flatMap((stage) => stage.boards));
  return policy.map((stage) => {
    const before = kept.find(({ name }) => name === stage.name);
    const own = new Set(before?.boards);
    const members = boards.filter(({ name }) => own.has(name));
    const free = boards.filter(
      ({ name, node }) => !taken.has(name) && matchesLabelSelector(stage.nodeSelector ?? {}, node.metadata.labels),
    );
    const added = chooseFurther(stage, members, free, boards.length, before?.hasPassed === true);
    for (const { name } of added) taken.add(name);
    return { stage, before, chosen: [...members, ...added] };
  });
}

/**
 * A stage with a count takes boards that can begin now. If all its boards have left without a result, one more
 * stands in, but no second, because the change may be the cause.
 */
function chooseFurther(
  { count = "100%" }: RolloutStage,
  members: readonly StagedBoard[],
  free: readonly StagedBoard[],
  total: number,
  hasPassed: boolean,
): readonly StagedBoard[] {
  if (count === "100%") return free;
  if (hasPassed) return [];
  const isLost = members.length > 0 && members.every((board) => toMember(board, true).state === "absent");
  const places = Math.max(0, (resolvePercent(count, total, "up") ?? 1) + Number(isLost) - members.length);
  const able = free.filter(canBegin);
  // Without an able board, an absent one keeps the stage from passing untested.
  return (able.length > 0 || members.length > 0 ? able : free).slice(0, places);
}

function canBegin({ state, isOnline }: StagedBoard): boolean {
  return isOnline && state !== "unaware" && state !== "hindered";
}

function toMember({ name, state, isOnline, succeededMs }: StagedBoard, isReleased: boolean): StageMember {
  if (isReleased && state === "failed") return { name, state: "failed" };
  if (!isOnline || state === "hindered") return { name, state: "absent" };
  return isReleased && state === "succeeded"
    ? { name, state: "ready", readyMs: succeededMs }
    : { name, state: "pending" };
}

function describe(stage: string, { reason, members }: Obstacle, { subject, remedy }: StagedChange): string {
  const names = formatBoardNames(members);
  switch (reason) {
    case "barred":
      return `the stage ${stage} waits for \`bramble rollout approve\``;
    case "failed":
      return `it has failed on ${names} in the stage ${stage}, so no further board gets it; ${remedy}`;
    case "unproved":
    case "lost":
      return `the stage ${stage} has no board that can test ${subject}: it waits for ${names}`;
    case "pending":
    case "watched":
      return `the stage ${stage} is under way`;
  }
}
