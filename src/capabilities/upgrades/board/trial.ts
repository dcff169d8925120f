/** Evaluates a new program or system by comparing the board's health before and after the switch. Pure. */
import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";
import type { HealthRow } from "#lib/parts/fault.ts";
import { describeNewFault, faultKey } from "../contract/new-fault.ts";
import type { UpgradeTarget } from "../contract/orders.ts";
import type { Installed } from "./ports.ts";

export interface BoardCondition {
  /** Whether the board is in sync with a voter. A voter must also have a leader. */
  readonly reachesFleet: boolean;
  readonly hasEngine: boolean;
  readonly faults: readonly HealthRow[];
  readonly pods: readonly { readonly uid: string; readonly name: string; readonly isReady: boolean }[];
  /** The uptime of this process. */
  readonly uptimeMs: number;
}

/** The board's state before the upgrade. The next release reads this note too, so add only optional fields. */
const noteSchema = z.object({
  round: z.string().default(""),
  faults: z.array(z.string()).default([]),
  readyPods: z.array(z.string()).default([]),
});
export type TrialNote = z.infer<typeof noteSchema>;

export type TrialVerdict = { readonly type: "confirm" | "wait" } | { readonly type: "giveUp"; readonly cause: string };

/** Uptime after which a new system is confirmed; long enough to catch a crash after one minute. */
const steadyMs = 70_000;
const defaultLimitMs = 80_000;

export function serializeTrialNote(round: string, { faults, pods }: BoardCondition): string {
  const readyPods = pods.filter(({ isReady }) => isReady).map(({ uid }) => uid);
  return JSON.stringify({ round, faults: faults.map(faultKey), readyPods } satisfies TrialNote);
}

export function parseTrialNote(text: string): TrialNote {
  return jsonAs(noteSchema, text) ?? noteSchema.parse({});
}

/** Decides to confirm, wait or roll back. Rolls back just before the slots' timeout, so that the cause is recorded. */
export function evaluateTrial(
  target: UpgradeTarget,
  trial: NonNullable<Installed["trial"]>,
  board: BoardCondition,
): TrialVerdict {
  const { elapsedMs, limitMs } = trial.time ?? { elapsedMs: board.uptimeMs, limitMs: defaultLimitMs };
  const cause = findTrialProblem(target, parseTrialNote(trial.note), board);
  if (cause !== undefined) return elapsedMs >= (limitMs * 15) / 16 ? { type: "giveUp", cause } : { type: "wait" };
  const hasLasted = elapsedMs >= (limitMs * 7) / 8 || (target === "system" && board.uptimeMs >= steadyMs);
  return { type: hasLasted ? "confirm" : "wait" };
}

/** Describes a problem that is new since the upgrade. Reaching no voter is always new: a voter ordered the trial. */
function findTrialProblem(target: UpgradeTarget, before: TrialNote, board: BoardCondition): string | undefined {
  const fault = describeNewFault(before.faults, board.faults, "upgrade");
  if (fault !== undefined) return fault;
  if (!board.reachesFleet) return "it did not reach the fleet's voters";
  if (target === "program") return undefined;
  if (!board.hasEngine) return "its container engine did not answer";
  const ailing = board.pods.find(({ uid, isReady }) => !isReady && before.readyPods.includes(uid));
  return ailing && `the pod ${ailing.name} did not become Ready again`;
}
