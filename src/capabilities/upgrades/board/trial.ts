/** Judges a new program or system on its board, by comparing the board with how it was before. Pure. */
import { z } from "zod";
import { jsonAs } from "../../../lib/json-of.ts";
import type { HealthRow } from "../../../lib/parts/fault.ts";
import type { UpgradeTarget } from "../contract/orders.ts";
import type { Installed } from "./ports.ts";

export interface BoardCondition {
  /** It is in step with a voter; a voter also knows its leader. */
  readonly reachesFleet: boolean;
  readonly hasEngine: boolean;
  readonly faults: readonly HealthRow[];
  readonly pods: readonly { readonly uid: string; readonly name: string; readonly isReady: boolean }[];
  /** Of this process. */
  readonly uptimeMs: number;
}

/** One release writes it and another one reads it, in both directions: add only optional fields. */
const noteSchema = z.object({
  round: z.string().default(""),
  faults: z.array(z.string()).default([]),
  readyPods: z.array(z.string()).default([]),
});
export type TrialNote = z.infer<typeof noteSchema>;

export type TrialVerdict = { readonly type: "confirm" | "wait" } | { readonly type: "giveUp"; readonly cause: string };

/** Longer than a program that crashes after a minute lives. */
const steadyMs = 70_000;
const defaultLimitMs = 80_000;

/** They come and go with the site's uplink, power and weather, whichever version runs. */
const faultsOfSite = ["ResolverSilent", "UnderVoltage", "Hot"];

const faultKey = ({ part, reason }: HealthRow) => `${part}/${reason}`;

export function writeNote(round: string, { faults, pods }: BoardCondition): string {
  const readyPods = pods.filter(({ isReady }) => isReady).map(({ uid }) => uid);
  return JSON.stringify({ round, faults: faults.map(faultKey), readyPods } satisfies TrialNote);
}

export function readNote(text: string): TrialNote {
  return jsonAs(noteSchema, text) ?? noteSchema.parse({});
}

/** Gives up shortly before the slots would, because only this process can name the cause. */
export function judgeTrial(
  target: UpgradeTarget,
  trial: NonNullable<Installed["trial"]>,
  board: BoardCondition,
): TrialVerdict {
  const { elapsedMs, limitMs } = trial.time ?? { elapsedMs: board.uptimeMs, limitMs: defaultLimitMs };
  const cause = flawOf(target, readNote(trial.note), board);
  if (cause !== undefined) return elapsedMs >= (limitMs * 15) / 16 ? { type: "giveUp", cause } : { type: "wait" };
  const hasLasted = elapsedMs >= (limitMs * 7) / 8 || (target === "system" && board.uptimeMs >= steadyMs);
  return { type: hasLasted ? "confirm" : "wait" };
}

/** A board starts a trial only on a voter's word, so the version before it has always reached one. */
function flawOf(target: UpgradeTarget, before: TrialNote, board: BoardCondition): string | undefined {
  const fault = board.faults.find(
    (row) => row.part !== "upgrade" && !faultsOfSite.includes(row.reason) && !before.faults.includes(faultKey(row)),
  );
  if (fault !== undefined) return `it had the new fault ${fault.reason}: ${fault.message}`;
  if (!board.reachesFleet) return "it did not reach the fleet's voters";
  if (target === "program") return undefined;
  if (!board.hasEngine) return "its container engine did not answer";
  const ailing = board.pods.find(({ uid, isReady }) => !isReady && before.readyPods.includes(uid));
  return ailing && `the pod ${ailing.name} did not become Ready again`;
}
