/** Answers the calls of other voters to the leader: proposals, reads and changes of the membership. */
import { lastIndex } from "#raft/log.ts";
import { propose, proposeConfiguration } from "#raft/propose.ts";
import { peersOf, type Raft } from "#raft/raft.ts";
import { requestRead } from "#raft/read-index.ts";
import type { DiskSpace } from "./disk-space.ts";
import type { Call, MemberChange } from "./encoding/call-codec.ts";
import { encodeEnvelope } from "./encoding/envelope.ts";
import { ForwardedProposals } from "./forwarded-proposals.ts";
import { changePeers, isInEffect } from "./membership.ts";

type CallOf<Type extends Call["type"]> = Extract<Call, { readonly type: Type }>;

export class LeaderCalls {
  readonly #raft: Raft;
  readonly #uncommittedEntriesMax: number;
  readonly #diskSpace: Pick<DiskSpace, "isShort">;
  readonly #forwarded = new ForwardedProposals();
  /** The IDs of removed voters. IDs are never reused, so a delayed duplicate request must not add one again. */
  readonly #departed = new Set<string>();

  constructor(raft: Raft, uncommittedEntriesMax: number, diskSpace: Pick<DiskSpace, "isShort">) {
    this.#raft = raft;
    this.#diskSpace = diskSpace;
    this.#uncommittedEntriesMax = uncommittedEntriesMax;
  }

  /** Whether proposals must wait: for disk space, for a handover, or for earlier entries to be committed. */
  get isFull(): boolean {
    const raft = this.#raft;
    if (this.#diskSpace.isShort) return true;
    if (raft.handover !== undefined || raft.uncommittedBytes >= raft.tuning.uncommittedBytesMax) return true;
    return lastIndex(raft.log) - raft.commitIndex >= this.#uncommittedEntriesMax;
  }

  /** Appends the proposals that another voter has forwarded. Returns the answer, or undefined if none is possible. */
  propose(from: string, call: CallOf<"propose">): CallOf<"proposeAnswer"> | undefined {
    const { term, incarnation, proposals } = call;
    const raft = this.#raft;
    const leads = raft.role === "leader" && raft.term === term;
    if (leads) this.#forwarded.startTerm(term);
    // Give no answer for a term that this process did not lead, because it cannot tell what was appended then.
    else if (this.#forwarded.term !== term) return undefined;
    const admissions = proposals.map((proposal) => ({
      proposal,
      admission: this.#forwarded.check(from, incarnation, proposal.counter),
    }));
    const known = countersOf(admissions, "seen");
    if (!leads) return { type: "proposeAnswer", incarnation, accepted: known, refused: countersOf(admissions, "new") };
    // Leave the new proposals unanswered, so that the other voter sends them again.
    if (this.isFull) return { type: "proposeAnswer", incarnation, accepted: known, refused: [] };
    const fresh = new Map(
      admissions.filter((each) => each.admission === "new").map(({ proposal }) => [proposal.counter, proposal]),
    );
    for (const counter of fresh.keys()) this.#forwarded.admit(from, incarnation, counter);
    const envelopes = fresh
      .values()
      .map(({ counter, command }) => encodeEnvelope({ proposal: { origin: from, incarnation, counter }, command }));
    if (fresh.size > 0) propose(raft, envelopes.toArray());
    return { type: "proposeAnswer", incarnation, accepted: [...known, ...fresh.keys()], refused: [] };
  }

  /** Starts a read for another voter. Raft's `takeReads` returns the result later. */
  read(from: string, call: CallOf<"read">): void {
    requestRead(this.#raft, `${from} ${call.id}`);
  }

  /** Proposes a membership change, unless it is too early or already done. The caller retries until it takes effect. */
  changeMembers(term: number, change: MemberChange): void {
    const peers = peersOf(this.#raft);
    if (this.#raft.term !== term || isInEffect(peers, change)) return;
    if (change.type === "add" && this.#departed.has(change.id)) return;
    proposeConfiguration(this.#raft, changePeers(peers, change));
  }

  noteDeparted(ids: readonly string[]): void {
    for (const id of ids) this.#departed.add(id);
  }
}

function countersOf(
  admissions: readonly { proposal: { counter: number }; admission: string }[],
  admission: "new" | "seen",
): number[] {
  return admissions.filter((each) => each.admission === admission).map((each) => each.proposal.counter);
}
