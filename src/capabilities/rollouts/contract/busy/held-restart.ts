/** Holds a reboot, an upgrade's restart or a change of settings while a container says "not now". */
import type { OpenRestartQuestion, RestartQuestion } from "./restart-question.ts";

export interface RestartState {
  /** Names the restart for which the containers are asked; undefined if they are not. */
  readonly round: string | undefined;
  /** `due`: the board has its turn, and would restart now. */
  readonly turn: "none" | "given" | "due";
}

export class HeldRestart {
  readonly #open: (round: string) => ReturnType<OpenRestartQuestion>;
  #asked: { readonly round: string; readonly question: RestartQuestion } | undefined;
  #why: string | undefined;
  #hasPassedTurn = false;

  constructor(open: OpenRestartQuestion, purpose: Parameters<OpenRestartQuestion>[0]) {
    this.#open = (round) => open(purpose, round);
  }

  /** Returns why the board must not restart. It asks at its turn, and from then on until the containers agree. */
  async check({ round, turn }: RestartState): Promise<string | undefined> {
    // The leader gives the turn to another board, so this one must not use it, even if it is free by now.
    if (this.#hasPassedTurn && turn !== "none") return this.#why;
    if (round === undefined) {
      this.#asked?.question.pause();
      this.#why = undefined;
    } else if (turn === "due" || this.#why !== undefined) {
      if (this.#asked?.round !== round) this.#asked = { round, question: await this.#open(round) };
      this.#why = await this.#asked.question.ask();
    }
    this.#hasPassedTurn = turn !== "none" && this.#why !== undefined;
    return this.#why;
  }
}
