/** Decides which of its own values a board gives a workload: it tries new ones, and takes back those that fail. Pure. */

import { z } from "zod";
import { contentVersion } from "#lib/content-version.ts";
import { sameJson } from "#lib/same-json.ts";
import {
  type OwnValues,
  ownValueSchema,
  ownValuesSchema,
  type SentValues,
  splitValueId,
} from "../../contract/values/own-values.ts";

const trialSchema = z.object({
  values: ownValuesSchema,
  /**
   * Set when the service has failed with them. The board then runs the good values again, and blames the new ones only if
   * these work in the same `pods`. Otherwise the trial goes on, and `isInVain` keeps it from repeating that test there.
   */
  failure: z
    .object({ cause: z.string(), pods: z.string(), isInVain: z.boolean(), mayBeChance: z.boolean().optional() })
    .optional(),
  /** The link has once returned without these values. That may be chance, so they get a second try. */
  isSuspect: z.boolean().optional(),
});

const refusalSchema = z.object({
  /** Absent for the removal of a value. */
  value: ownValueSchema.optional(),
  /** Why the value was taken back. Without one, the value only waits until the `pods` are replaced. */
  cause: z.string().optional(),
  pods: z.string(),
});

export const valuesStateSchema = z.object({
  good: ownValuesSchema,
  trial: trialSchema.optional(),
  /** The changes that are not tried again, for as long as they are wanted. */
  refused: z.record(z.string(), refusalSchema),
  /** The number of the last change of each value. A container restarts if it has begun before that change. */
  serials: z.record(z.string(), z.number()),
});
export type ValuesState = z.infer<typeof valuesStateSchema>;

/** How the service does with the values in force. `works`: it is Ready, but not for long enough to prove them. */
export type Health =
  | { readonly type: "starting" | "works" | "steady" }
  | { readonly type: "fails"; readonly cause: string; readonly isOfLink?: true };

export interface ValuesFacts {
  /** Undefined while the slice does not say. */
  readonly sent: SentValues | undefined;
  /** Identifies the workload's present pods on the board. */
  readonly pods: string;
  readonly health: Health;
  /** Whether no container says "not now". */
  readonly mayRestart: boolean;
  readonly nowMs: number;
}

/** `runningPods` began before the board got own values apart from revisions. They keep those that they have. */
export function beginValues({ stamped, wanted }: SentValues, runningPods: string | undefined): ValuesState {
  const held = runningPods === undefined ? [] : listDifferences(stamped, wanted);
  const refused = Object.fromEntries(held.map((id) => [id, { value: wanted[id], pods: runningPods ?? "" }]));
  return { good: stamped, refused, serials: {} };
}

export function isReturning({ trial }: ValuesState): boolean {
  return trial?.failure?.isInVain === false;
}

export function valuesInForce(state: ValuesState): OwnValues {
  return state.trial === undefined || isReturning(state) ? state.good : state.trial.values;
}

export function listDifferences(one: OwnValues, other: OwnValues): string[] {
  return Object.keys({ ...one, ...other }).filter((id) => !sameJson(one[id], other[id]));
}

/** Lists the values that have changed in the fleet since the board last began a trial, and that are not refused. */
export function listDueValues(state: ValuesState, sent: SentValues | undefined): string[] {
  return listDifferences(state.trial?.values ?? state.good, findTarget(state, sent));
}

/** The values of objects that no present pod reads stay as they are, for a pod to which the board may go back. */
function findTarget({ good, trial, refused }: ValuesState, sent: SentValues | undefined): OwnValues {
  const isSent = (id: string) => sent !== undefined && splitValueId(id).object in sent.objects;
  return Object.fromEntries([
    ...Object.entries(trial?.values ?? good).filter(([id]) => !isSent(id)),
    ...Object.entries(good).filter(([id]) => id in refused),
    ...Object.entries(sent?.wanted ?? {}).filter(([id]) => !(id in refused)),
  ]);
}

export function planValues(before: ValuesState, facts: ValuesFacts): ValuesState {
  const judged = judgeTrial(withoutPastRefusals(withoutStolenValues(before, facts), facts), facts);
  const state = withoutPastRefusals(judged, facts);
  const values = findTarget(state, facts.sent);
  const isDue = facts.mayRestart && listDueValues(state, facts.sent).length > 0;
  const next = isDue
    ? { ...state, trial: listDifferences(values, state.good).length === 0 ? undefined : { values } }
    : state;
  const changed = listDifferences(valuesInForce(before), valuesInForce(next));
  // The time keeps a board that has lost this state from repeating a number.
  const serial = Math.max(Math.floor(facts.nowMs), ...Object.values(before.serials).map((last) => last + 1));
  return { ...next, serials: { ...before.serials, ...Object.fromEntries(changed.map((id) => [id, serial])) } };
}

/** The board never returns to a stolen value. Its replacement counts as good, and so stays even if the service fails. */
function withoutStolenValues(state: ValuesState, { sent }: ValuesFacts): ValuesState {
  const { good, trial, refused } = state;
  const isStolen = ([id]: [string, unknown]) =>
    sent?.stolen?.some((each) => each.id === id && each.digest === contentVersion(good[id]?.value ?? "")) === true;
  const isSafe = (entry: [string, unknown]) => !isStolen(entry);
  const replacements = Object.entries(trial?.values ?? good).filter(isStolen);
  return {
    ...state,
    good: Object.fromEntries([...Object.entries(good).filter(isSafe), ...replacements]),
    refused: Object.fromEntries(Object.entries(refused).filter(isSafe)),
  };
}

function withoutPastRefusals(state: ValuesState, { sent, pods }: ValuesFacts): ValuesState {
  const stillApplies = ([id, refusal]: [string, ValuesState["refused"][string]]) =>
    sent === undefined ||
    (sameJson(refusal.value, sent.wanted[id]) && (refusal.cause !== undefined || refusal.pods === pods));
  return { ...state, refused: Object.fromEntries(Object.entries(state.refused).filter(stillApplies)) };
}

function judgeTrial(state: ValuesState, { sent, pods, health, mayRestart }: ValuesFacts): ValuesState {
  const { good, trial, refused } = state;
  if (trial === undefined) return state;
  const { values, failure } = trial;
  // The next change ends a trial early, so that its failure does not take this one along.
  const isOvertaken = mayRestart && listDueValues(state, sent).length > 0;
  const hasWorked = health.type === "steady" || (health.type === "works" && isOvertaken);
  if (failure === undefined || failure.isInVain) {
    if (hasWorked) return { ...state, good: values, trial: undefined };
    if (health.type !== "fails" || failure?.pods === pods) return state;
    const mayBeChance = health.isOfLink === true && trial.isSuspect !== true;
    return { ...state, trial: { values, failure: { cause: health.cause, pods, isInVain: false, mayBeChance } } };
  }
  if (health.type === "fails" || failure.pods !== pods)
    return { ...state, trial: { values, failure: { ...failure, isInVain: true } } };
  if (failure.mayBeChance && health.type !== "starting") return { ...state, trial: { values, isSuspect: true } };
  if (!hasWorked) return state;
  const blamed = listDifferences(good, values).map((id) => [id, { value: values[id], cause: failure.cause, pods }]);
  return { ...state, trial: undefined, refused: { ...refused, ...Object.fromEntries(blamed) } };
}
