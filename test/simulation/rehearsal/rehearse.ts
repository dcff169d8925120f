/** Plays one story on a stage, and has the oracle judge it. */
import type { Sightings } from "../sometimes.ts";
import { accident, repair } from "./accidents.ts";
import { command } from "./commands.ts";
import { followAdvice, readProblems } from "./follow-advice.ts";
import { operation } from "./operations.ts";
import { Violation } from "./oracle.ts";
import { recover } from "./recover.ts";
import { requireRunning } from "./require-running.ts";
import type { Stage } from "./stage.ts";
import { type Deed, isAccident, isOperation, isUpheaval, type Pair, type Step } from "./steps.ts";
import { upheaval } from "./upheavals.ts";
import { type Notes, User } from "./user.ts";

export interface Outcome {
  readonly story: readonly string[];
  readonly violation: Violation | undefined;
  readonly sightings: Sightings;
}

export async function rehearse(stage: Stage, steps: readonly Step[], onLine = (_: string) => {}): Promise<Outcome> {
  const user = new User(stage, onLine);
  const { story, sightings } = user;
  try {
    for (const step of steps) await play(user, step);
    user.nextKill = undefined;
    await repair(user);
    for (const step of user.dead.size > 0 ? steps.slice(-1) : []) await play(user, { type: "reflash", app: step.app });
    await stage.pass(3 * stage.times.reactMs);
    await user.watch();
    await readProblems(user);
    user.oracle.requireTold();
    await requireRunning(user, steps);
    await followAdvice(user);
    await recover(user);
    return { story, sightings, violation: undefined };
  } catch (thrown) {
    if (thrown instanceof Violation) return { story, sightings, violation: thrown };
    throw new Error(`the rehearsal itself failed after:\n${story.join("\n")}`, { cause: thrown });
  }
}

async function play(user: User, step: Step): Promise<void> {
  const notes = user.notes.get(step.app.name) ?? newNotes(step);
  user.notes.set(step.app.name, notes);
  await act(user, notes, step);
  if (step.type === "kill" || step.type === "ambush") return;
  user.nextKill = undefined;
  if (step.type !== "write") await user.stage.pass(user.stage.times.reactMs);
  await user.watch();
}

function act(user: User, notes: Notes, deed: Deed): Promise<unknown> {
  if (deed.type === "atOnce") return actAtOnce(user, notes, deed);
  if (isAccident(deed)) return accident(user, notes, deed);
  if (isUpheaval(deed)) return upheaval(user, notes, deed);
  return isOperation(deed) ? operation(user, notes, deed) : command(user, notes, deed);
}

async function actAtOnce(user: User, notes: Notes, { first, second, afterMs }: Pair): Promise<void> {
  user.tell(`Two people type at once, the second after ${afterMs / 1_000} s.`);
  user.sightings.sometimes("two commands at once");
  await user.watchAfterwards([
    () => act(user, notes, first),
    () => user.stage.pass(afterMs).then(() => act(user, notes, second)),
  ]);
}

function newNotes({ app }: Step): Notes {
  return {
    app,
    workload: app.isProject ? "db" : app.name,
    isDeployed: false,
    isStopped: false,
    archive: undefined,
    boards: [],
    isRetained: false,
    volumes: new Map(),
    savedVolumes: new Map(),
    home: undefined,
    keeper: undefined,
    promotions: 0,
  };
}

/** The numbered steps, then what went wrong. */
export function outcomeText({ story, violation }: Outcome): string {
  return [...story, "", violation?.message ?? "Nothing was lost."].join("\n");
}
