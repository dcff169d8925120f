/**
 * Chooses the voter through which a board's pods reach the API: the first that answers, in an order of the board's own.
 */
import type { Clock } from "../lib/clock.ts";
import type { Logger } from "../lib/logger.ts";
import type { Endpoint } from "./render/rule-table.ts";

/** The link reports problems with its own voter earlier. On most boards it is the same voter. */
const checkEveryMs = 60_000;
/** Interval while no voter answers. */
const retryMs = 2_000;

export interface ApiServerSelectorOptions {
  /** Whether a server accepts connections there. Resolves within seconds and never rejects. */
  readonly answers: (endpoint: Endpoint) => Promise<boolean>;
  /** Calls back with the voter whenever another one is chosen. */
  readonly onVoter: (voter: Endpoint) => void;
  readonly clock: Clock;
  readonly log: Logger;
}

export class ApiServerSelector {
  readonly #options: ApiServerSelectorOptions;
  #voters: readonly Endpoint[] = [];
  #current: Endpoint | undefined;
  #running: Promise<void> | undefined;
  #isDirty = false;
  #isStopped = false;
  #cancelTimer = () => {};

  constructor(options: ApiServerSelectorOptions) {
    this.#options = options;
  }

  /** In the order in which they are tried. */
  setVoters(voters: readonly Endpoint[]): void {
    if (textOf(voters) === textOf(this.#voters)) return;
    this.#voters = voters;
    this.look();
  }

  /** Checks the current voter again, because something may have happened to it. */
  look(): void {
    this.#isDirty = true;
    if (this.#isStopped || this.#voters.length === 0) return;
    this.#running ??= this.#search().finally(() => {
      this.#running = undefined;
      if (this.#isDirty) this.look();
    });
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#cancelTimer();
    await this.#running;
  }

  async #search(): Promise<void> {
    const { answers, onVoter, log } = this.#options;
    this.#cancelTimer();
    this.#isDirty = false;
    for (const voter of this.#voters) {
      if (!(await answers(voter))) continue;
      if (this.#isStopped) return;
      if (textOf([voter]) !== textOf(this.#current === undefined ? [] : [this.#current])) {
        this.#current = voter;
        log.info("pods reach the API through this voter", { voter: `${voter.address}:${voter.port}` });
        onVoter(voter);
      }
      this.#checkAfter(checkEveryMs);
      return;
    }
    // If no voter answers, the choice stays: the last voter may be the first to return.
    this.#checkAfter(retryMs);
  }

  #checkAfter(delayMs: number): void {
    if (!this.#isStopped) this.#cancelTimer = this.#options.clock.after(delayMs, () => this.look());
  }
}

function textOf(endpoints: readonly Endpoint[]): string {
  return endpoints.map(({ address, port }) => `${address}:${port}`).join(" ");
}
