/** Judges the rules for one board's copy of a project, from the starts and stops in its engine. */
import { describeService } from "./describe-story.ts";
import type { Run } from "./fleet/release-engine.ts";
import type { Violation } from "./observer.ts";
import { type BoardPlan, isSameVersion, readsValues, servicesOn } from "./story.ts";
import type { Wishes } from "./wishes.ts";

/** What the API has shown of a pod that a board gives up. */
export interface PodFacts {
  /** A person has deleted it, or it is a stand-in of which the API knows nothing. */
  readonly isFree: boolean;
  /** It has belonged to a version that has passed its rollout, so no undo needs to end it. */
  readonly isProved: boolean;
}

export class CopyObserver {
  /** How often the board has stopped a till with its own value while it had no link. */
  valueDoubts = 0;
  readonly #board: BoardPlan;
  readonly #wishes: Wishes;
  readonly #fail: (harm: Violation["harm"], message: string) => void;
  /** By service: the run that was last given up, if nothing was seen to ask for that. */
  readonly #doubtful = new Map<string, Run>();
  /** The board's own values that the till has had, in their order. */
  readonly #ownValues: number[] = [0];
  /** Whether the board has stopped its till without a link, perhaps to try whether its own value is the cause. */
  #doubtsValue = false;

  constructor(board: BoardPlan, wishes: Wishes, fail: (harm: Violation["harm"], message: string) => void) {
    this.#board = board;
    this.#wishes = wishes;
    this.#fail = fail;
  }

  /** At every start: what runs together belongs to one revision that somebody has applied. */
  started(run: Run, others: readonly Run[]): void {
    const runs = [...others, run];
    const { name } = this.#board;
    const listed = runs.map(describeRun).join(", ");
    if (this.#wishes.listContaining([run], this.#board).length === 0)
      this.#fail("not applied", `${name} starts ${describeRun(run)}, which no complete apply has for it`);
    if (this.#wishes.listContaining(runs, this.#board).length === 0)
      this.#fail("mixture", `${name} runs ${listed}, which nobody has applied together`);
    const readers = runs.filter(({ service }) => readsValues(service));
    // A service under a new name has no earlier values of its group, and so begins with those that the others wait for.
    const groups = readers.filter(({ service }) => service.name === service.role).map(({ values }) => values.group);
    if (new Set(readers.map(({ values }) => values.mode)).size > 1 || new Set(groups).size > 1)
      this.#fail("mixture", `${name} runs ${listed}, with different values`);
    if (others.some(({ service }) => service.role === run.service.role))
      this.#fail("mixture", `${name} runs ${listed}, so one service twice`);
  }

  /** At a pod's first start with these values. `isInTrouble`: the board may try whether its new value is the cause. */
  began(run: Run, isInTrouble: boolean): void {
    const { service, values } = run;
    const last = this.#doubtful.get(service.name);
    this.#doubtful.delete(service.name);
    if (last !== undefined && describeRun(last) === describeRun(run))
      this.#fail("needless restart", `${this.#board.name} restarts ${describeRun(run)}, which has not changed`);
    const mayGoBack = isInTrouble || this.#doubtsValue || this.valueDoubts > 1;
    if (service.role !== "till" || mayGoBack || values.own === this.#ownValues.at(-1)) return;
    if (this.#ownValues.includes(values.own))
      this.#fail("value dropped", `${this.#board.name} starts ${describeRun(run)}, and so loses its own value`);
    this.#ownValues.push(values.own);
  }

  /** An unchanged service never restarts. If an earlier revision has another version of it, only the next pod tells. */
  givenUp(run: Run, { isFree, isProved }: PodFacts, wasAway: boolean): void {
    const { service, values } = run;
    if (service.role === "till") this.#doubtsValue = wasAway && values.own !== 0;
    if (service.role === "till" && this.#doubtsValue) {
      this.valueDoubts += 1;
      return;
    }
    const board = this.#board;
    const later = this.#wishes.applied.filter(({ number }) => number > service.since);
    const isChanged = later.some(
      (release) =>
        !servicesOn(release, board).some((each) => isSameVersion(each, service)) ||
        (readsValues(service) && release.number > values.mode && release.mode !== values.mode),
    );
    const wanted = this.#wishes.valuesOf(service, board);
    if (isFree || isChanged || wanted.group !== values.group || wanted.own !== values.own) return;
    if (service.since + values.mode + values.group === 0)
      this.#fail("needless restart", `${board.name} stops ${describeRun(run)}, which no revision has changed`);
    else if (isProved && !wasAway) this.#doubtful.set(service.name, run);
  }

  /** Whether the run has an outdated value of its board, which may end it at any time. */
  awaitsOwnValue({ service, values }: Run): boolean {
    return this.#wishes.valuesOf(service, this.#board).own !== values.own;
  }
}

export function describeRun({ service, values }: Run): string {
  const set = Object.entries(values).flatMap(([key, value]) => (value === 0 ? [] : ` ${key}=${value}`));
  return describeService(service) + set.join("");
}
