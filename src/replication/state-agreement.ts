/**
 * Finds a voter whose state has diverged, whatever the cause. At regular entries the voters exchange digests of their
 * states; a voter whose digest differs from that of a majority stops.
 *
 * Reports may be lost. A voter that reaches an entry late gets answers from the voters whose digests differ.
 */

import { forgetOldest } from "#lib/forget-oldest.ts";
import type { Logger } from "#lib/logger.ts";
import { DamagedVoterError, type VoterId } from "./ports.ts";

/** The digest of a voter's state after the entry at `index` is applied. */
export interface StateReport {
  readonly index: number;
  readonly digest: string;
}

export interface StateAgreementOptions {
  readonly self: VoterId;
  /** The voters in the current configuration, including this one unless it is a learner. */
  voters(): readonly string[];
  send(report: StateReport, to: VoterId | "everyone", isAnswer: boolean): void;
  /** Called when this voter's state has diverged; the process must then exit. */
  fail(error: DamagedVoterError): void;
  readonly logger: Logger;
  /** Reports are made at entries whose index is a multiple of this. */
  readonly everyEntries: number;
}

/** The number of recent digests that are kept. Voters that are further apart are not compared. */
const rememberedMax = 32;

export class StateAgreement {
  readonly #options: StateAgreementOptions;
  readonly #own = new Map<number, string>();
  /** The digests that other voters have reported, by entry index and voter. */
  readonly #heard = new Map<number, Map<VoterId, string>>();

  constructor(options: StateAgreementOptions) {
    this.#options = options;
  }

  /** Reports the state's digest at regular entries. Call this after every applied entry. */
  noteApplied(index: number, state: { readonly digest: string }): void {
    if (index % this.#options.everyEntries !== 0) return;
    const { digest } = state;
    rememberRecent(this.#own, index, digest);
    this.#options.send({ index, digest }, "everyone", false);
    this.#failIfDiverged(index, digest);
  }

  noteReport(from: VoterId, { index, digest }: StateReport, isAnswer: boolean): void {
    const { self, voters, send, logger } = this.#options;
    if (from === self || !voters().includes(from) || digest === "") return;
    const heard = this.#heard.get(index) ?? new Map<VoterId, string>();
    heard.set(from, digest);
    rememberRecent(this.#heard, index, heard);
    const own = this.#own.get(index);
    if (own === undefined || own === digest) return;
    logger.error("the states of two voters differ: the voter that differs from the majority will stop", {
      index,
      own,
      other: from,
      others: digest,
    });
    if (!isAnswer) send({ index, digest: own }, from, true);
    this.#failIfDiverged(index, own);
  }

  #failIfDiverged(index: number, own: string): void {
    const { self, voters, fail } = this.#options;
    const digests = new Map(this.#heard.get(index)).set(self, own);
    if (!isContradicted(own, digests, voters())) return;
    fail(new DamagedVoterError(`this voter's state at entry ${index} differs from that of the other voters`));
  }
}

/**
 * Whether a majority of `voters` agrees on a digest other than `own`. Always false if there are only two voters and
 * they differ.
 */
export function isContradicted(own: string, digests: ReadonlyMap<string, string>, voters: readonly string[]): boolean {
  const counts = new Map<string, number>();
  for (const voter of voters) {
    const digest = digests.get(voter);
    if (digest !== undefined) counts.set(digest, (counts.get(digest) ?? 0) + 1);
  }
  return Array.from(counts).some(([digest, count]) => digest !== own && count > voters.length / 2);
}

function rememberRecent<T>(map: Map<number, T>, index: number, value: T): void {
  map.delete(index);
  map.set(index, value);
  forgetOldest(map, rememberedMax);
}
