/** The leader's own proposals: promotes learners that have caught up to voters, and compacts old history. */
import { lastIndex } from "#raft/log.ts";
import type { Peer } from "#raft/message.ts";
import type { Progress } from "#raft/progress.ts";
import { propose, proposeConfiguration } from "#raft/propose.ts";
import { peersOf, type Raft } from "#raft/raft.ts";
import { encodeCommand } from "#store/command.ts";
import { type Command, type Revision, revision } from "#store/types.ts";
import { encodeEnvelope } from "./encoding/envelope.ts";
import { promoteLearner } from "./membership.ts";

export interface DutyLimits {
  readonly promotionLagEntries: number;
  readonly historyRevisions: number;
  readonly historyAgeMs: number;
}

export class LeaderDuties {
  readonly #raft: Raft;
  readonly #limits: DutyLimits;
  readonly #incarnation: string;
  readonly #times: RevisionTimes;
  /** A revision that is known to be compacted; 0 after a start. */
  #compacted = 0;

  constructor(raft: Raft, incarnation: string, limits: DutyLimits) {
    this.#raft = raft;
    this.#incarnation = incarnation;
    this.#times = new RevisionTimes(limits.historyAgeMs);
    this.#limits = limits;
  }

  promoteIfDue(): void {
    const raft = this.#raft;
    if (raft.role !== "leader") return;
    const lagMax = this.#limits.promotionLagEntries;
    const peers = planPromotion(peersOf(raft), raft.progress, lastIndex(raft.log), lagMax);
    if (peers !== undefined) proposeConfiguration(raft, peers);
  }

  /** Records when a revision was reached. Call this after every change, also on followers, which may lead later. */
  noteChange(current: Revision, nowMs: number): void {
    this.#times.recordRevision(current, nowMs);
  }

  /** Proposes a compaction when one is due. Call it only after a change, so that an idle fleet never compacts. */
  compactIfDue(current: Revision, nowMs: number): void {
    const aged = this.#times.newestExpiredRevision(nowMs);
    const through = planCompaction({ current, compacted: this.#compacted, aged }, this.#limits.historyRevisions);
    if (through === undefined || this.#raft.role !== "leader") return;
    const command: Command = { type: "compact", revision: through };
    // No caller waits for the outcome, so no counter is needed.
    const proposal = { origin: this.#raft.id, incarnation: this.#incarnation, counter: 0 };
    const outcome = propose(this.#raft, [encodeEnvelope({ proposal, command: encodeCommand(command) })]);
    if (outcome.kind === "appended") this.#compacted = through;
  }

  noteCompacted(through: Revision): void {
    this.#compacted = Math.max(this.#compacted, through);
  }
}

/** The configuration with one learner promoted, if one is close to the end of the log; else undefined. */
function planPromotion(
  peers: readonly Peer[],
  progress: ReadonlyMap<string, Progress>,
  logEnd: number,
  lagEntriesMax: number,
): Peer[] | undefined {
  const ready = peers.find(({ id, role }) => {
    const its = progress.get(id);
    if (role !== "learner" || its?.state !== "replicate" || !its.recentlyActive) return false;
    return its.matchIndex > 0 && its.matchIndex + lagEntriesMax >= logEnd;
  });
  return ready && promoteLearner(peers, ready.id);
}

interface History {
  readonly current: Revision;
  readonly compacted: number;
  /** The newest revision that has exceeded the maximum age of the history. */
  readonly aged: Revision | undefined;
}

/**
 * The revision to compact through, or undefined while too little can be compacted. A compaction is a write, so it waits
 * until the history exceeds `revisionsMax` by a fifth, or until a fiftieth of that number has exceeded its age.
 */
export function planCompaction({ current, compacted, aged }: History, revisionsMax: number): Revision | undefined {
  const surplus = current - revisionsMax;
  if (surplus - compacted >= Math.max(1, Math.floor(revisionsMax / 5))) {
    return revision(Math.max(surplus, aged ?? 0));
  }
  const isWorthIt = aged !== undefined && aged - compacted >= Math.max(1, Math.floor(revisionsMax / 50));
  return isWorthIt ? aged : undefined;
}

interface Sample {
  readonly revision: Revision;
  readonly atMs: number;
}

/** The number of samples per maximum age. History may outlast that age by the interval between two samples. */
const samplesPerAge = 16;

/** Remembers roughly when each revision was reached. */
export class RevisionTimes {
  readonly #ageMs: number;
  /** The samples, oldest first. Of those past the maximum age, only the newest is kept. */
  #samples: Sample[] = [];

  constructor(ageMs: number) {
    this.#ageMs = ageMs;
  }

  /** Records when a revision was reached; call it as soon as that happens. */
  recordRevision(revision: Revision, nowMs: number): void {
    const last = this.#samples.at(-1);
    if (last !== undefined && nowMs - last.atMs < this.#ageMs / samplesPerAge) return;
    this.#samples.push({ revision, atMs: nowMs });
  }

  /** Returns the newest revision that is known to be older than the maximum age. */
  newestExpiredRevision(nowMs: number): Revision | undefined {
    const newest = this.#samples.findLastIndex(({ atMs }) => nowMs - atMs >= this.#ageMs);
    if (newest < 0) return undefined;
    this.#samples = this.#samples.slice(newest);
    return this.#samples[0]?.revision;
  }
}
