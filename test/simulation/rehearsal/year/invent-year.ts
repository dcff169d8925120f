/** Chooses what befalls a fleet in each week of a year. */
import { type Random, seededRandom } from "#lib/random.ts";

export const dayMs = 86_400_000;
export const weeksOfYear = 52;
/** After these weeks, all that may grow is counted. */
export const censusWeeks = [26, weeksOfYear];
/** Before a census, nothing is wrong for this long, so that the trash has caught up. */
const calmWeeks = 5;
/** From then on the voter and b1 keep running, so that no restart hides what grows in their memory. */
const lastRebootWeek = 20;

export const boardNames = ["b1", "b2", "b3"] as const;
export type Machine = "voter" | (typeof boardNames)[number];

/** It begins in the week `from`, and is put right in the week `until`, which may be the same. */
export type Incident = { readonly machine: Machine; readonly from: number; readonly until: number } & (
  | { readonly type: "reboot" | "no power" | "no link" }
  | { readonly type: "wrong clock"; readonly error: ClockError; readonly reboots: boolean }
);

/** The date that a wrong clock shows at a true time. */
export const clockErrors = {
  "an hour behind": (nowMs: number) => nowMs - 3_600_000,
  "an hour ahead": (nowMs: number) => nowMs + 3_600_000,
  "a month behind": (nowMs: number) => nowMs - 30 * dayMs,
  "a month ahead": (nowMs: number) => nowMs + 30 * dayMs,
  "two years ahead": (nowMs: number) => nowMs + 730 * dayMs,
  "in 1970": () => 0,
  "in 2099": () => Date.UTC(2099, 0, 1),
} as const;
type ClockError = keyof typeof clockErrors;

export function inventYear(seed: number): readonly Incident[] {
  const random = seededRandom(seed);
  // Every year has this absence, because a CronJob can run only on that board.
  const incidents: Incident[] = [{ type: pick(random, ["no power", "no link"]), machine: "b2", from: 2, until: 5 }];
  for (let week = 2; week <= weeksOfYear; week += 1) {
    const incident = inventIncident(random, week);
    const lastWeek = (censusWeeks.find((census) => census >= week) ?? 0) - calmWeeks;
    const isFree = incidents.every(({ machine, until }) => machine !== incident.machine || until < week);
    if (isFree && incident.until <= lastWeek) incidents.push(incident);
  }
  return incidents;
}

function inventIncident(random: Random, from: number): Incident {
  const machine = pick(random, ["voter", "voter", "b1", "b2", "b3"] as const);
  const isSteady = machine === "voter" || machine === "b1";
  const mayReboot = !isSteady || from <= lastRebootWeek;
  const type = pick(random, ["reboot", "no power", "no link", "wrong clock", "wrong clock"] as const);
  if (type === "reboot" && mayReboot) return { type, machine, from, until: from };
  if ((type === "no power" || type === "no link") && !isSteady)
    return { type, machine, from, until: from + random.below(7) };
  const error = pick(random, Object.keys(clockErrors) as ClockError[]);
  const reboots = mayReboot && random.below(2) === 0;
  return { type: "wrong clock", machine, error, reboots, from, until: from + random.below(3) };
}

function pick<const T>(random: Random, choices: readonly T[]): T {
  return choices[random.below(choices.length)] as T;
}
