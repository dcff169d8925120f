/** What happens to a fleet in one seed of the simulation of reports. */
import { Dice } from "../rollouts/dice.ts";

export const boardNames = ["b1", "b2", "b3", "b4", "b5"];
export const voterNames = boardNames.slice(0, 3);

export type Mishap = "power cut" | "pulled cable";

export type Step =
  /** `on` is a board, `the leader`, `two voters`, `all boards` or the site of b5. */
  | { readonly type: Mishap; readonly on: string; readonly forMs: number }
  | { readonly type: "handover" }
  | { readonly type: "clock step"; readonly byMs: number }
  | { readonly type: "release"; readonly isBad: boolean };

export interface Story {
  /** The site of each board. */
  readonly sites: readonly string[];
  readonly isProject: boolean;
  /** Whether voters can tell a dead machine by its missing acknowledgements. */
  readonly hasProbes: boolean;
  /** The voter whose topics are read all the time, as by an open dashboard. */
  readonly watched: string | undefined;
  readonly steps: readonly (Step & { readonly afterMs: number })[];
}

const layouts = [
  ["home", "home", "home", "home", "home"],
  ["office", "office", "office", "barn", "barn"],
  // As in the demo.
  ["harbour", "market", "station", "harbour", "market"],
];
const stepCount = 5;

export function inventStory(seed: number): Story {
  const dice = new Dice(seed);
  const seconds = (...ranges: readonly (readonly [number, number])[]) => {
    const [least, most] = dice.pick(ranges);
    return dice.between(least * 1000, most * 1000);
  };
  // A step of the clock while a voter is off cannot be told from time without power, so no story has both.
  const stepsClock = dice.chance(0.35);
  const inventStep = (): Step => {
    if (dice.chance(stepsClock ? 0.3 : 0))
      return { type: "clock step", byMs: dice.pick([-1, 1]) * seconds([70, 30_000]) };
    if (dice.chance(0.15)) return { type: "handover" };
    const on = dice.pick([
      ...boardNames,
      "the leader",
      "the leader",
      "the site",
      "the site",
      "two voters",
      "all boards",
    ]);
    const mayLosePower = !stepsClock || boardNames.indexOf(on) >= voterNames.length;
    const type = mayLosePower && dice.chance(0.8) ? "power cut" : "pulled cable";
    return { type, on, forMs: seconds([2, 30], [30, 70], [70, 200]) };
  };
  const steps = Array.from({ length: stepCount }, inventStep);
  // One release costs as much as all the rest, so some stories have none.
  if (dice.chance(0.6)) steps.splice(dice.between(0, 3), 0, { type: "release", isBad: dice.chance(0.6) });
  return {
    sites: dice.pick(layouts),
    isProject: dice.chance(0.5),
    hasProbes: dice.chance(0.5),
    watched: dice.pick([...voterNames, undefined]),
    steps: steps.map((step) => ({ ...step, afterMs: seconds([0, 20], [20, 60], [60, 120]) })),
  };
}
