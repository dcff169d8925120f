/** Makes the story of a project from that of a single DaemonSet: more services, values, and applies that break off. */
import type { Dice } from "./dice.ts";
import {
  type BoardPlan,
  defectOf,
  type Release,
  type Role,
  roles,
  type Service,
  type Step,
  type Story,
  servicesOn,
} from "./story.ts";

const secondMs = 1_000;

export function inventProject(dice: Dice, single: Story): Story {
  const waitsForDb = single.settings.project?.waitsForDb === true;
  const services = roles
    .filter((role) => role === "till" || role === "db" || (role === "printer" && dice.chance(0.6)))
    .map((role) => ({ role, name: role, since: 0, built: 0, isPartial: role === "printer" && dice.chance(0.5) }));
  // A till that waits for a broken database would be broken too.
  const breakable = services.filter(({ role }) => !(role === "db" && waitsForDb));
  const boards = single.boards.map((board, index) => ({
    ...board,
    brokenService: board.defect && dice.pick(breakable).name,
    isLarge: index === 1 || dice.chance(0.4),
  }));
  const releases: Release[] = [];
  for (const draft of single.releases) {
    const last = releases.at(-1);
    const release = last === undefined ? { ...draft, services } : changeServices(dice, draft, last, boards, waitsForDb);
    releases.push({ ...release, only: listAffected(release, boards, releases[0]) });
  }
  const names = boards.slice(0, 2).map(({ name }) => name);
  const steps = single.steps.flatMap((step) => varyStep(dice, step, releases));
  const added = Array.from({ length: dice.pick([0, 1, 1, 2, 3]) }, (_, index) =>
    inventStep(dice, boards, dice.pick(steps).atMs, index),
  );
  // Chance alone would too rarely let a till be busy while only its siblings change.
  const sales = steps
    .filter((step) => step.type === "release" && releases[step.release]?.services[0]?.since === 0 && dice.chance(0.5))
    .map(({ atMs }): Step => ({ type: "sale", atMs: atMs - secondMs, boards: names, forMs: 40 * secondMs }));
  const all = [...steps, ...added, ...sales].toSorted((one, other) => one.atMs - other.atMs);
  return { ...single, boards, releases, steps: all };
}

/** `draft` has the release's flaw and needs. Each release mends the flaw of the `last` one. */
function changeServices(
  dice: Dice,
  draft: Release,
  last: Release,
  boards: readonly BoardPlan[],
  waitsForDb: boolean,
): Release {
  const { number } = draft;
  if (draft.changes === "value") return { ...draft, services: last.services, needs: last.needs };
  const chosen = dice.pick(["till", "till", "db", "db", "printer", "sync"]);
  const flaw = chosen === "db" && draft.flaw === "crashes" && dice.chance(0.4) ? "breaks-till" : draft.flaw;
  const isVital = (role: Role) => role === "till" || (role === "db" && waitsForDb);
  const change = (role: Role): Service | undefined => {
    const old = last.services.find((service) => service.role === role);
    const isMended = last.flaw !== undefined && last.culprit === role;
    if (role !== chosen && !isMended && !dice.chance(old === undefined ? 0.15 : 0.4)) return old;
    const mayGo = !isVital(role) && (role !== chosen || flaw === undefined);
    if (old !== undefined && mayGo && dice.chance(0.25)) return undefined;
    const name = old === undefined || dice.chance(0.25) ? `${role}-${number}` : old.name;
    // The fleet could not know that a service is broken on a board that has never had it.
    const mayMove = !isVital(role) && role !== "db" && !boards.some(({ brokenService }) => brokenService === name);
    const isPartial = mayMove && dice.chance(0.3) ? !old?.isPartial : (old?.isPartial ?? false);
    const built = old === undefined || isMended || draft.changes === "image" ? number : old.built;
    return { role, name, since: number, built, isPartial };
  };
  const changed = roles.flatMap((role) => change(role) ?? []);
  // The till's template names the database that it waits for.
  const isDbRenamed = waitsForDb && changed[1]?.name !== last.services[1]?.name;
  const services = changed.map((each) => (each.role === "till" && isDbRenamed ? { ...each, since: number } : each));
  const needs = services[0]?.since === number ? draft.needs : last.needs;
  return { ...draft, services, needs, culprit: chosen, flaw };
}

/** A flaw cannot show on a board that lacks the culprit, or on which the service that would fail has never worked. */
function listAffected(release: Release, boards: readonly BoardPlan[], first = release): Release["only"] {
  const { flaw, culprit, only } = release;
  const involved = flaw === "breaks-till" ? [culprit, "till"] : [culprit];
  const shows = (board: BoardPlan) =>
    involved.every((role) => {
      const service = servicesOn(release, board).find((each) => each.role === role);
      const hadDefect = first.services.some((each) => each.role === role && defectOf(each, board) !== undefined);
      return service !== undefined && !hadDefect && !(role === "till" && first.needs.some((n) => n === board.lacks));
    });
  if (flaw === undefined || boards.every(shows)) return only;
  return boards.filter((board) => shows(board) && (only?.includes(board.name) ?? true)).map(({ name }) => name);
}

function varyStep(dice: Dice, step: Step, releases: readonly Release[]): readonly Step[] {
  if (step.type === "loses its pod") return [{ ...step, role: dice.pick([undefined, "till", "db"]) }];
  if (step.type !== "release" || !dice.chance(0.25)) return [step];
  const { release, atMs } = step;
  if (!releases[release]?.services.some(({ since }) => since === release)) return [step];
  // Releases are at least 5 s apart. An apply that is not repeated stays incomplete until the next release.
  const isRepeated = releases[release + 1]?.changes === "value" || dice.chance(0.4);
  const interrupted = { type: "interrupted apply", release, writes: dice.between(0, 2), atMs } as const;
  return isRepeated ? [interrupted, { ...step, atMs: atMs + 4 * secondMs }] : [interrupted];
}

/** The steps that matter most to a project. Each comes soon after another step. */
function inventStep(dice: Dice, boards: readonly BoardPlan[], nearMs: number, index: number): Step {
  const atMs = Math.max(0, nearMs + dice.between(-5, dice.pick([5, 20, 90])) * secondMs);
  const board = dice.pick(boards).name;
  const type = dice.pick(["own value", "own value", "group value", "sale", "is pinned", "cut in its turn"]);
  if (type === "own value") return { type, atMs, board, value: index + 1 };
  if (type === "group value") return { type, atMs, value: index + 1 };
  if (type === "sale") return { type, atMs, boards: [board], forMs: dice.between(20, 150) * secondMs };
  if (type === "is pinned") return { type, atMs, board };
  const after = dice.pick(["stop", "removal", "start"]);
  return { type, atMs: 0, board, forMs: dice.pick([10, 40, 150, 150]) * secondMs, after };
}
