/** Sends this voter's proposals, reads and membership changes to the current leader, and settles them from the log. */
import { assert } from "#lib/assert.ts";
import type { EntryPosition, Peer } from "#raft/message.ts";
import { propose } from "#raft/propose.ts";
import type { Raft } from "#raft/raft.ts";
import { requestRead } from "#raft/read-index.ts";
import type { TxnResult } from "#store/types.ts";
import type { Applied } from "./applier.ts";
import type { Call, MemberChange, NumberedCommand } from "./encoding/call-codec.ts";
import { encodeEnvelope } from "./encoding/envelope.ts";
import type { LeaderCalls } from "./leader-calls.ts";
import { MemberChanges } from "./member-changes.ts";
import type { VoterId } from "./ports.ts";
import { Proposals } from "./proposals.ts";
import { ReadBarriers } from "./read-barriers.ts";
import type { ReplicationTuning } from "./tuning.ts";

/** Maximum size of one message with proposals, unless a single proposal is larger. */
const packetBytesMax = 256 * 1024;

export type SendCall = (to: VoterId, call: Call) => void;

export class Requests {
  readonly #raft: Raft;
  /** Handles this voter's own requests while it is the leader. */
  readonly #leaderCalls: LeaderCalls;
  readonly #send: SendCall;
  readonly #proposals: Proposals;
  readonly #reads: ReadBarriers;
  readonly #memberChanges: MemberChanges;
  readonly #callRepeatTicks: number;
  #ticksSinceMoves = 0;

  constructor(raft: Raft, leaderCalls: LeaderCalls, send: SendCall, incarnation: string, tuning: ReplicationTuning) {
    this.#raft = raft;
    this.#leaderCalls = leaderCalls;
    this.#send = send;
    this.#proposals = new Proposals(raft.id, incarnation, tuning);
    this.#reads = new ReadBarriers(incarnation, tuning, raft.appliedIndex);
    this.#memberChanges = new MemberChanges(tuning);
    this.#callRepeatTicks = tuning.callRepeatTicks;
  }

  /** Whether no request is pending. */
  get isIdle(): boolean {
    return this.#proposals.isIdle && this.#reads.isIdle && this.#memberChanges.isIdle;
  }

  propose(command: Uint8Array, signal?: AbortSignal): Promise<TxnResult> {
    return this.#proposals.submit(command, signal);
  }

  read(signal?: AbortSignal): Promise<void> {
    return this.#reads.wait(signal);
  }

  changeMembers(change: MemberChange, signal?: AbortSignal): Promise<void> {
    return this.#memberChanges.wait(change, signal);
  }

  /** Sends the requests that are due, if there is a leader. */
  sendDueRequests(): void {
    const { role, leader } = this.#raft;
    if (role === "leader") this.#handleAsLeader();
    else if (leader !== undefined) this.#forwardToLeader(leader as VoterId);
  }

  noteProposeAnswer(answer: Extract<Call, { readonly type: "proposeAnswer" }>): void {
    // Ignore an answer that was meant for an earlier start of this voter.
    if (answer.incarnation !== this.#proposals.incarnation) return;
    this.#proposals.noteAccepted(answer.accepted);
    this.#proposals.noteRefused(answer.refused);
  }

  noteReadAnswer(round: string, index: number): void {
    this.#reads.noteAnswer(round, index);
  }

  noteApplied({ entry, proposal, result }: Applied): void {
    this.#proposals.noteApplied(entry.term, proposal, result);
    this.#reads.noteApplied(entry.index);
    if (entry.type === "configuration") this.#memberChanges.noteApplied(entry.peers);
  }

  /** Updates pending requests after a snapshot was installed; `peers` is the snapshot's Raft configuration. */
  noteSnapshot({ index, term }: EntryPosition, peers: readonly Peer[]): void {
    this.#proposals.noteSnapshot(term);
    this.#reads.noteApplied(index);
    this.#memberChanges.noteApplied(peers);
  }

  /** Advances the timeouts by one tick, and resends changed voter addresses (`moves`) to the leader when due. */
  tick(moves: readonly MemberChange[]): void {
    this.#ticksSinceMoves += 1;
    if (moves.length > 0 && this.#ticksSinceMoves >= this.#callRepeatTicks) {
      this.#ticksSinceMoves = 0;
      for (const change of moves) this.#askForChange(change);
    }
    this.#proposals.tick();
    this.#reads.tick();
    this.#memberChanges.tick();
  }

  /** Rejects all pending requests when this voter stops. */
  close(): void {
    this.#proposals.close();
    this.#reads.close();
    this.#memberChanges.close();
  }

  #handleAsLeader(): void {
    const raft = this.#raft;
    // While a write is in progress, proposals gather for the next group.
    const commands = raft.persisting || this.#leaderCalls.isFull ? [] : this.#proposals.takeWaiting(raft.term);
    if (commands.length > 0) this.#proposeHere(commands);
    for (const round of this.#dueRounds()) requestRead(raft, `${raft.id} ${round}`);
    for (const change of this.#memberChanges.takeDue()) this.#askForChange(change);
  }

  #askForChange(change: MemberChange): void {
    const { role, term, leader } = this.#raft;
    if (role === "leader") this.#leaderCalls.changeMembers(term, change);
    else if (leader !== undefined) this.#send(leader as VoterId, { type: "changeMembers", term, change });
  }

  #forwardToLeader(leader: VoterId): void {
    const { term } = this.#raft;
    const { incarnation } = this.#proposals;
    const proposals = [...this.#proposals.takeUnanswered(term), ...this.#proposals.takeWaiting(term)];
    for (const packet of splitIntoPackets(proposals)) {
      this.#send(leader, { type: "propose", term, incarnation, proposals: packet });
    }
    for (const id of this.#dueRounds()) this.#send(leader, { type: "read", id });
    for (const change of this.#memberChanges.takeDue()) this.#askForChange(change);
  }

  #dueRounds(): string[] {
    const rounds = this.#reads.takeUnanswered();
    return this.#reads.isRoundDue ? [...rounds, this.#reads.startRound()] : rounds;
  }

  #proposeHere(commands: readonly NumberedCommand[]): void {
    const origin = this.#raft.id;
    const { incarnation } = this.#proposals;
    const envelopes = commands.map(({ counter, command }) =>
      encodeEnvelope({ proposal: { origin, incarnation, counter }, command }),
    );
    const outcome = propose(this.#raft, envelopes);
    assert(outcome.kind === "appended", "a leader appends");
    this.#proposals.noteAccepted(commands.map(({ counter }) => counter));
  }
}

function splitIntoPackets(proposals: readonly NumberedCommand[]): NumberedCommand[][] {
  const packets: NumberedCommand[][] = [];
  let packet: NumberedCommand[] = [];
  let bytes = 0;
  for (const proposal of proposals) {
    bytes += proposal.command.byteLength;
    if (packet.length === 0 || bytes > packetBytesMax) {
      packet = [];
      packets.push(packet);
      bytes = proposal.command.byteLength;
    }
    packet.push(proposal);
  }
  return packets;
}
