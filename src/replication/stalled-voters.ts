/**
 * Tells a stalled voter from a lost one, so that a slow board does not cost the fleet an election.
 *
 * A voter that has stalled once tells the voters that it hears from. When it falls silent, they probe its machine, and
 * Raft waits for it while the machine answers. Other voters get the usual timeouts. Only timeouts depend on this.
 */
import type { Raft } from "#raft/raft.ts";
import type { VoterId, VoterTransport } from "./ports.ts";
import type { SendCall } from "./requests.ts";
import type { ReplicationTuning } from "./tuning.ts";

export interface StalledVotersOptions {
  readonly raft: Raft;
  readonly transport: Pick<VoterTransport, "probe">;
  readonly send: SendCall;
  readonly tuning: Pick<ReplicationTuning, "probeAfterTicks" | "stallTicksMax">;
  /** Whether this voter has stalled since its start. */
  readonly hasStalled: () => boolean;
}

/** The notice is repeated, because it may be lost and its receiver may restart. */
const noticeEveryTicks = 50;
/** A notice expires, because its sender may restart on a faster machine. */
const noticeValidTicks = 300;

interface SlowVoter {
  validUntilTick: number;
  /** Ticks without a message, while this voter expected some. */
  silentTicks: number;
}

export class StalledVoters {
  readonly #options: StalledVotersOptions;
  readonly #slow = new Map<VoterId, SlowVoter>();
  readonly #noticeSentAtTick = new Map<VoterId, number>();
  readonly #probing = new Set<VoterId>();
  #tick = 0;

  constructor(options: StalledVotersOptions) {
    this.#options = options;
  }

  /** The number of ticks until the next one that may begin a wait. */
  get ticksToEffect(): number {
    let ticks = Number.POSITIVE_INFINITY;
    for (const [id, { silentTicks }] of this.#slow) {
      const leftTicks = this.#options.tuning.probeAfterTicks - silentTicks;
      if (leftTicks > 0 && this.#isExpected(id)) ticks = Math.min(ticks, leftTicks);
    }
    return ticks;
  }

  /** Records a Raft message of `from`. */
  noteHeard(from: VoterId): void {
    this.#endSilence(from);
    if (!this.#options.hasStalled()) return;
    if (this.#tick - (this.#noticeSentAtTick.get(from) ?? -Infinity) < noticeEveryTicks) return;
    this.#noticeSentAtTick.set(from, this.#tick);
    this.#options.send(from, { type: "mayStall" });
  }

  /** Records the notice of `from` that it has stalled before. */
  noteMayStall(from: VoterId): void {
    const silentTicks = this.#slow.get(from)?.silentTicks ?? 0;
    this.#slow.set(from, { validUntilTick: this.#tick + noticeValidTicks, silentTicks });
  }

  /** Forgets a voter whose process seems to have ended. */
  noteEnded(id: VoterId): void {
    this.#forget(id);
    this.#noticeSentAtTick.delete(id);
  }

  tick(): void {
    const { raft, tuning } = this.#options;
    this.#tick += 1;
    for (const [id, voter] of this.#slow) {
      if (voter.validUntilTick <= this.#tick) this.#forget(id);
      else if (!this.#isExpected(id)) this.#endSilence(id);
      else {
        voter.silentTicks += 1;
        if (voter.silentTicks === tuning.probeAfterTicks) void this.#waitWhileAnswering(id);
        if (voter.silentTicks === tuning.stallTicksMax) raft.stalledPeers.delete(id);
      }
    }
  }

  /** Whether `id` should send regularly. Followers send nothing to each other. */
  #isExpected(id: VoterId): boolean {
    const { leader, progress } = this.#options.raft;
    return leader === id || progress.has(id);
  }

  async #waitWhileAnswering(id: VoterId): Promise<void> {
    const { raft, transport } = this.#options;
    if (transport.probe === undefined) return;
    raft.stalledPeers.add(id);
    if (this.#probing.has(id)) return;
    this.#probing.add(id);
    while (raft.stalledPeers.has(id)) {
      if (!(await transport.probe(id))) raft.stalledPeers.delete(id);
    }
    this.#probing.delete(id);
  }

  #endSilence(id: VoterId): void {
    const voter = this.#slow.get(id);
    if (voter !== undefined) voter.silentTicks = 0;
    this.#options.raft.stalledPeers.delete(id);
  }

  #forget(id: VoterId): void {
    this.#endSilence(id);
    this.#slow.delete(id);
  }

  /** Ends all probes when this voter stops. */
  close(): void {
    this.#options.raft.stalledPeers.clear();
  }
}
