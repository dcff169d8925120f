/** Makes the story of a seed. */
import { Dice } from "./dice.ts";
import { zoneNames } from "./hours.ts";
import { inventProject } from "./invent-project.ts";
import {
  type BoardPlan,
  type Flaw,
  hasStages,
  lateFlaws,
  needs,
  type Release,
  type Service,
  type Settings,
  type Step,
  type Story,
} from "./story.ts";

const secondMs = 1_000;
/** By the last digit of the seed. Chance alone would bring these about too rarely. */
const themes: Readonly<Record<number, "blackout" | "missing value">> = { 3: "blackout", 7: "missing value" };

/** An odd seed has a single DaemonSet. An even one begins with such a story, and makes a project of it. */
export function inventStory(seed: number): Story {
  const dice = new Dice(seed);
  const isProject = seed % 2 === 0;
  const theme = themes[seed % 10];
  const boards = inventBoards(dice, countBoards(dice, seed)).map((board, index) =>
    theme === "missing value" && index === 1 ? { ...board, defect: undefined, lacks: "value" as const } : board,
  );
  const settings = inventSettings(dice, boards.length, isProject);
  const releases = inventReleases(dice, boards, settings);
  const pushes = planPushes(dice, releases);
  const accidents = Array.from({ length: dice.between(0, 3) + Math.floor(boards.length / 15) }, () =>
    inventAccident(dice, boards, dice.pick(pushes).atMs + dice.between(0, dice.pick([20, 60, 150])) * secondMs),
  );
  if (theme === "blackout") accidents.push([inventBlackout(dice, boards, pushes.at(-1)?.atMs ?? 0)]);
  const steps = [...pushes, ...accidents.flat()].toSorted((one, other) => one.atMs - other.atMs);
  const story = { boards, settings, releases, steps };
  return isProject ? inventProject(dice, story) : story;
}

/** A seed costs processor time by its boards, so large fleets are rare. */
function countBoards(dice: Dice, seed: number): number {
  if (seed % 2_000 === 351) return 200;
  if (seed % 400 === 25) return dice.between(30, 50);
  if (seed % 1_000 === 150) return dice.between(20, 30);
  if (seed % 2 === 0) return dice.chance(0.96) ? dice.pick([2, 3, 3, 3, 3, 4]) : dice.between(5, 8);
  return dice.chance(0.94) ? dice.pick([3, 3, 4, 4, 5]) : dice.between(6, 12);
}

/** At most two boards in five have a lasting trouble. */
function inventBoards(dice: Dice, count: number): readonly BoardPlan[] {
  const names = Array.from({ length: count }, (_, index) => `b${`${index + 1}`.padStart(`${count}`.length, "0")}`);
  const troubled = dice.some(names, dice.between(0, Math.floor(count * 0.4)));
  const canaries = dice.some(names, dice.between(1, 2));
  return names.map((name) => {
    const isBroken = troubled.includes(name) && dice.chance(0.4);
    return {
      name,
      defect: isBroken ? dice.pick(["crashes", "crashes", "unready"]) : undefined,
      brokenService: undefined,
      lacks: troubled.includes(name) && !isBroken ? dice.pick(needs) : undefined,
      isCanary: canaries.includes(name),
      isLarge: false,
      zone: dice.pick(zoneNames),
    };
  });
}

function inventSettings(dice: Dice, boardCount: number, isProject: boolean): Settings {
  const policy = {
    first: dice.pick(["canaries", 1, 2]),
    maxFailures: dice.pick([0, 0, 1]),
    hasHours: dice.chance(0.3),
    goesBack: dice.chance(0.85),
  };
  const usual: Settings["care"] = isProject ? "gradual" : "plain";
  const care = dice.pick(["plain", usual, usual, "auto-rollback", "auto-rollback", policy, policy, "gradual"]);
  const surges = !isProject && dice.chance(0.15);
  const paces = boardCount > 15 ? (["10%", "25%", 8] as const) : ([1, 1, 2, "25%", "40%"] as const);
  const hasPace = surges || dice.chance(care === "gradual" ? 0.2 : boardCount > 15 ? 1 : 0.7);
  const probe = dice.pick(["startupProbe", "startupProbe", "readinessProbe", undefined]);
  return {
    project: isProject ? { waitsForDb: dice.chance(0.5) } : undefined,
    care,
    surges,
    pace: hasPace ? dice.pick(paces) : undefined,
    minReadySeconds: dice.pick([0, 0, 0, 5, 40]),
    probe,
    startMs: probe === undefined ? 0 : dice.pick([3, 3, 15]) * secondMs,
  };
}

function inventReleases(dice: Dice, boards: readonly BoardPlan[], settings: Settings): readonly Release[] {
  // A device serves one pod at a time, so a second pod could never start beside the first.
  const possible = needs.filter((need) => !(need === "device" && settings.surges));
  const lacked = possible.filter((need) => boards.some(({ lacks }) => lacks === need));
  const first = lacked.filter(() => dice.chance(0.2));
  let service: Service = { role: "till", name: "app", since: 0, built: 0, isPartial: false };
  const good = { culprit: "till", flaw: undefined, only: undefined } as const;
  const releases: Release[] = [{ ...good, number: 0, changes: "image", services: [service], mode: 0, needs: first }];
  for (let left = dice.pick([1, 1, 1, 2, 2, 2, 3, 4]); left > 0; left -= 1) {
    const last = releases.at(-1);
    const flaw = dice.chance(0.5) ? undefined : dice.pick(listFlaws(settings));
    // Only stages and automatic rollback make a revision of a value. After an undo, the template is another one.
    const mayBeValue = settings.care !== "plain" && last?.flaw === undefined && flaw !== "unfetchable";
    const changes =
      mayBeValue && dice.chance(0.25) ? "value" : flaw === "unfetchable" ? "image" : dice.pick(["image", "variable"]);
    const isPartial = (flaw === "crashes" || flaw === "unready") && dice.chance(0.4);
    const only = dice.some(boards, dice.between(1, Math.ceil(boards.length / 3))).map(({ name }) => name);
    const number = releases.length;
    const fetchable = releases.findLast((each) => each.changes === "image" && each.flaw !== "unfetchable");
    const built = changes === "image" ? number : (fetchable?.number ?? 0);
    if (changes !== "value") service = { ...service, since: number, built };
    // A user who applies a new template corrects a bad value with it.
    const lastMode = last === undefined || (last.changes === "value" && last.flaw !== undefined) ? 0 : last.mode;
    releases.push({
      ...good,
      number,
      changes,
      services: [service],
      mode: changes === "value" ? number : lastMode,
      needs: changes === "value" ? (last?.needs ?? []) : lacked.filter(() => dice.chance(0.6)),
      flaw,
      only: isPartial ? only.toSorted() : undefined,
    });
  }
  return releases;
}

/** Lists the flaws that the settings can notice. Nothing could stop a release that passes every test that it is given. */
function listFlaws(settings: Settings): readonly Flaw[] {
  const flaws: Flaw[] = ["crashes", "crashes", "crashes", "unfetchable"];
  if (settings.probe !== undefined) flaws.push("unready", "unready");
  if (hasStages(settings)) flaws.push(...lateFlaws);
  else if (settings.minReadySeconds >= 40) flaws.push("fails-late");
  return flaws;
}

/** A release follows the last one at once, in the middle of its rollout, or when that may be over. */
function planPushes(dice: Dice, releases: readonly Release[]): readonly Step[] {
  let atMs = 0;
  return releases.slice(1).map(({ number }) => {
    atMs += dice.between(5, number === 1 ? 30 : dice.pick([15, 60, 60, 200, 500])) * secondMs;
    return { type: "release", release: number, atMs };
  });
}

/** Half of the boards lose their power for a moment, while the last release is on its way or held up. */
function inventBlackout(dice: Dice, boards: readonly BoardPlan[], pushedMs: number): Step {
  const hit = boards.slice(-Math.min(8, Math.ceil(boards.length / 2))).map(({ name }) => name);
  return { type: "power cut", atMs: pushedMs + dice.between(5, 40) * secondMs, boards: hit, forMs: 12 * secondMs };
}

function inventAccident(dice: Dice, boards: readonly BoardPlan[], atMs: number): readonly Step[] {
  const names = boards.map(({ name }) => name);
  // The first boards have the first turns, and are therefore hit more often in the middle of one.
  const board = dice.pick(dice.chance(0.3) ? names.slice(0, 2) : names);
  const chooseDurationMs = () => dice.between(3, dice.pick([15, 60, 200])) * secondMs;
  const type = dice.pick([
    ...(["power cut", "power cut", "power cut", "pulled cable", "flaps", "new leader", "new leader"] as const),
    ...(["leaves", "leaves", "dies", "is replaced", "loses its pod", "uncertain clock"] as const),
    ...(["sale", "stays busy", "is pinned"] as const),
  ]);
  switch (type) {
    case "new leader":
      return [{ type, atMs }];
    case "power cut":
    case "pulled cable":
    case "uncertain clock":
    case "sale": {
      const site = dice.some(names, dice.between(2, Math.min(8, Math.ceil(names.length / 2))));
      return [{ type, atMs, boards: dice.chance(0.3) ? site.toSorted() : [board], forMs: chooseDurationMs() }];
    }
    case "flaps": {
      let nextMs = atMs;
      return Array.from({ length: dice.between(3, 6) }, () => {
        const step = {
          type: "pulled cable",
          atMs: nextMs,
          boards: [board],
          forMs: dice.between(2, 70) * secondMs,
        } as const;
        nextMs += step.forMs + dice.between(2, 40) * secondMs;
        return step;
      });
    }
    case "loses its pod":
      return [{ type, atMs, board, role: undefined }];
    default:
      return [{ type, atMs, board }];
  }
}
