/** Applies committed log entries to the state machine; makes its checkpoints and snapshots, and installs snapshots. */
import type { Entry, EntryPosition, Peer, Snapshot } from "#raft/message.ts";
import { decodeCommand } from "#store/command.ts";
import type { StateMachine } from "#store/state-machine.ts";
import type { Command, TxnResult } from "#store/types.ts";
import { decodeCheckpointMeta, encodeCheckpointMeta } from "./checkpoint-meta.ts";
import { decodeEnvelope, type ProposalId } from "./encoding/envelope.ts";

/** One applied entry and its result. */
export interface Applied {
  readonly entry: Entry;
  readonly proposal: ProposalId | undefined;
  readonly command: Command | undefined;
  readonly result: TxnResult;
}

export class Applier {
  readonly machine: StateMachine;
  #term: number;
  #peers: readonly Peer[];

  /** Throws `TerminalError` if the state's checkpoint has an unknown format. */
  constructor(machine: StateMachine) {
    this.machine = machine;
    const { term, peers } = decodeCheckpointMeta(machine.meta);
    this.#term = term;
    this.#peers = peers;
  }

  /** The last applied entry. */
  get position(): EntryPosition {
    return { index: this.machine.appliedIndex, term: this.#term };
  }

  /** The Raft members in the last applied configuration, which is therefore committed. */
  get peers(): readonly Peer[] {
    return this.#peers;
  }

  get durableIndex(): number {
    return this.machine.durableIndex;
  }

  apply(entry: Entry): Applied {
    const envelope = entry.type === "command" ? decodeEnvelope(entry.data) : undefined;
    const command = envelope && decodeCommand(envelope.command);
    const result = this.machine.apply(entry.index, entry.term, command);
    this.#term = entry.term;
    if (entry.type === "configuration") this.#peers = entry.peers;
    return { entry, proposal: envelope?.proposal, command, result };
  }

  /** Makes everything applied so far durable. Writes nothing if it already is. */
  async checkpoint(): Promise<void> {
    if (this.machine.durableIndex === this.machine.appliedIndex) return;
    await this.machine.checkpoint(this.#encodeMeta());
  }

  /** A snapshot of the current state. Throws if an installed snapshot replaces the state meanwhile. */
  async dump(): Promise<Snapshot> {
    const { index, term } = this.position;
    const peers = this.#peers;
    const dump = await this.machine.dump();
    return { index, term, peers, data: dump.bytes };
  }

  /** Replaces the state with a snapshot, and writes it to disk. */
  async restore(snapshot: Snapshot): Promise<void> {
    const { term, peers } = snapshot;
    await this.machine.restore(snapshot.data, encodeCheckpointMeta({ term, peers }));
    this.#term = term;
    this.#peers = peers;
  }

  #encodeMeta(): string {
    return encodeCheckpointMeta({ term: this.#term, peers: this.#peers });
  }
}
