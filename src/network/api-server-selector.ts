/**
 * Chooses the voter through which a board's pods reach the API: the first that answers, in this board's order. That order
 * begins with the voter of the board's own link, which notices its failure. So that voter is asked only once.
 */
import { doublingMs } from "#lib/backoff.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, type PartContext, PartLoop } from "#lib/parts/part-loop.ts";
import type { Endpoint } from "./render/rule-table.ts";

/** The pauses between checks while the first voter does not answer. */
const retries = { delayMsMin: 2_000, delayMsMax: 60_000 };
const meteredRetries = { delayMsMin: 2_000, delayMsMax: 3_600_000 };

export interface ApiServerSelectorOptions extends PartContext {
  /** Whether a server accepts connections there. Resolves within seconds and never rejects. */
  readonly answers: (endpoint: Endpoint) => Promise<boolean>;
  readonly isMetered: boolean;
  /** Calls back with the voter whenever another one is chosen. */
  readonly onVoter: (voter: Endpoint) => void;
}

export class ApiServerSelector {
  readonly #options: ApiServerSelectorOptions;
  readonly #loop: PartLoop;
  #voters: readonly Endpoint[] = [];
  #current: Endpoint | undefined;
  #failures = 0;

  constructor(options: ApiServerSelectorOptions) {
    this.#options = options;
    const failure: Fault = {
      reason: "ApiNotRouted",
      message: "pods may be unable to reach the API",
      remedy: "see journalctl -u bramble on the board",
      condition: "Degraded",
    };
    this.#loop = new PartLoop(
      { name: "api-route", failure, reconcile: (_, signal) => this.#selectVoter(signal) },
      options,
    );
  }

  /** Sets the voters, in the order in which they are tried. */
  setVoters(voters: readonly Endpoint[]): void {
    if (formatEndpoints(voters) === formatEndpoints(this.#voters)) return;
    this.#voters = voters;
    this.check();
  }

  /** Checks the current voter again, because something may have happened to it. */
  check(): void {
    this.#failures = 0;
    if (this.#voters.length > 0) this.#loop.wake();
  }

  stop(): Promise<void> {
    return this.#loop.stop();
  }

  async #selectVoter(signal: AbortSignal): Promise<Outcome> {
    const { answers, isMetered, onVoter, log } = this.#options;
    const againMs = doublingMs(isMetered ? meteredRetries : retries, this.#failures);
    this.#failures += 1;
    for (const [index, voter] of this.#voters.entries()) {
      if (!(await answers(voter))) continue;
      signal.throwIfAborted();
      if (formatEndpoints([voter]) !== formatEndpoints(this.#current === undefined ? [] : [this.#current])) {
        this.#current = voter;
        log.info("pods reach the API through this voter", { voter: `${voter.address}:${voter.port}` });
        onVoter(voter);
      }
      return index === 0 ? {} : { againMs };
    }
    // Being offline is not a fault. The selection stays, because the last voter may be the first to return.
    return { againMs };
  }
}

function formatEndpoints(endpoints: readonly Endpoint[]): string {
  return endpoints.map(({ address, port }) => `${address}:${port}`).join(" ");
}
