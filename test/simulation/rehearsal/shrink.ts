/** Shortens a story that fails, until no step can be left out and no application can be simpler. */
import type { Outcome } from "./rehearse.ts";
import type { Application, Step } from "./steps.ts";

/** Returns the outcome of the shortest story that was found to do the same harm. */
export async function shrink(
  steps: readonly Step[],
  outcome: Outcome,
  play: (steps: readonly Step[]) => Promise<Outcome>,
): Promise<Outcome> {
  let best = { steps, outcome };
  const attempt = async (candidate: readonly Step[]) => {
    const next = await play(candidate);
    const isSame = next.violation?.harm === outcome.violation?.harm;
    if (isSame) best = { steps: candidate, outcome: next };
    return isSame;
  };
  for (let length = Infinity; best.steps.length < length;) {
    length = best.steps.length;
    for (let at = length - 1; at >= 0; at -= 1) await attempt(best.steps.toSpliced(at, 1));
  }
  for (const simplify of simplifications) {
    const simpler = best.steps.map((step) => ({ ...step, app: simplify(step.app) }));
    if (JSON.stringify(simpler) !== JSON.stringify(best.steps)) await attempt(simpler);
  }
  return best.outcome;
}

const simplifications: readonly ((app: Application) => Application)[] = [
  (app) => ({ ...app, isProject: false }),
  (app) => (app.isProject ? app : { ...app, claims: app.claims.slice(0, 1) }),
  (app) => ({ ...app, promotesItself: app.hasStandby === true }),
  (app) => ({ ...app, storage: app.storage === "ssd" ? "copied" : app.storage }),
  (app) => ({ ...app, storage: "plain" }),
];
