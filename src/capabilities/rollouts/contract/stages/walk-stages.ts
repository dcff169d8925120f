/**
 * Decides how far a change may go: a workload's version, an upgrade, or reboots. A stage passes on proof, never on
 * silence: one of its members must have been Ready with the change for the stage's whole wait. Pure.
 */
import { resolvePercent } from "#api/meta/int-or-string.ts";
import type { RolloutStage } from "../rollout-policy.ts";

/** A board or pod of a stage. */
export interface StageMember {
  readonly name: string;
  /**
   * - `pending`: it is expected to become Ready with the change.
   * - `lost`: it went away with the change, perhaps because of it.
   * - `absent`: it does not have the change, or says nothing about it. The stage does not wait for it.
   */
  readonly state: "pending" | "ready" | "lost" | "absent" | "failed";
  /** How long a `ready` member has been Ready and connected without a break. */
  readonly readyMs?: number;
  /** Like `readyMs`, but including the time before a lost link. It is enough once another member has given the proof. */
  readonly totalReadyMs?: number;
  /** How much longer the stage waits for a `ready` or `lost` member in any case. An `absent` one may change by then. */
  readonly waitMsMin?: number;
}

export interface Stage extends Pick<RolloutStage, "maxFailures"> {
  readonly members: readonly StageMember[];
  readonly waitMs: number;
  /** False if the stage has nothing to test, or if a person has waived the test. */
  readonly needsProof: boolean;
  /** Whether the stage must not begin yet, as before an approval. */
  readonly isBarred: boolean;
  readonly hasBegun: boolean;
  /** Whether the stage passed in an earlier walk. */
  readonly hasPassed: boolean;
}

/** The reason why a stage does not pass. */
export interface Obstacle {
  /** `watched`: the wait is not over. `unproved`: no member is left that could prove the change. */
  readonly reason: "barred" | "failed" | "pending" | "lost" | "watched" | "unproved";
  /** The names of the members that the reason applies to. */
  readonly members: readonly string[];
  /** Time until the wait for one of the members ends. */
  readonly recheckMs?: number | undefined;
}

export interface Walk<S> {
  readonly passed: readonly S[];
  /** The first stage that has not passed; undefined if all have. */
  readonly current: (Obstacle & { readonly stage: S }) | undefined;
}

export function walkStages<S extends Stage>(stages: readonly S[]): Walk<S> {
  for (const [index, stage] of stages.entries()) {
    const obstacle = findObstacle(stage, stages[index + 1]);
    if (obstacle !== undefined) return { passed: stages.slice(0, index), current: { ...obstacle, stage } };
  }
  return { passed: stages, current: undefined };
}

function findObstacle(stage: Stage, next: Stage | undefined): Obstacle | undefined {
  const { members, waitMs, needsProof } = stage;
  if (stage.isBarred) return { reason: "barred", members: [] };
  const failed = listNames(members, "failed");
  if (!toleratesFailures(stage, failed.length)) return { reason: "failed", members: failed };
  if (stage.hasPassed && isStillProved(stage, next)) return undefined;
  const isProved = members.some(({ state, readyMs = 0 }) => state === "ready" && readyMs >= waitMs);
  const remainingMs = ({ state, readyMs = 0, totalReadyMs = readyMs, waitMsMin = 0 }: StageMember) =>
    state === "ready" ? Math.max(waitMsMin, waitMs - (isProved ? totalReadyMs : readyMs)) : waitMsMin;
  const awaited = members.filter((member) => remainingMs(member) > 0);
  const recheckMs = awaited.length === 0 ? undefined : Math.min(...awaited.map(remainingMs));
  const obstacles: Obstacle[] = [
    { reason: "pending", members: listNames(members, "pending"), recheckMs },
    { reason: "lost", members: listNames(awaited, "lost"), recheckMs },
    { reason: "watched", members: listNames(awaited, "ready"), recheckMs },
  ];
  const obstacle = obstacles.find((each) => each.members.length > 0);
  if (obstacle !== undefined || !needsProof || isProved) return obstacle;
  return { reason: "unproved", members: [...listNames(members, "lost"), ...listNames(members, "absent")], recheckMs };
}

/** Until the next stage begins, a stage loses its proof when the last member with the change is removed. */
function isStillProved({ members }: Stage, next: Stage | undefined): boolean {
  return next === undefined || next.hasBegun || members.some(({ state }) => state !== "absent" && state !== "failed");
}

/** A stage never tolerates a failure on all of its members. */
function toleratesFailures({ maxFailures = 0, members: { length } }: Stage, failures: number): boolean {
  return failures === 0 || (failures < length && failures <= (resolvePercent(maxFailures, length, "down") ?? 0));
}

function listNames(members: readonly StageMember[], wanted: StageMember["state"]): readonly string[] {
  return members.filter(({ state }) => state === wanted).map(({ name }) => name);
}
