/** The replicated store as the rest of a voter uses it, and the transport between voters that it needs. */

import type { Brand } from "#lib/brand.ts";
import { UsageError } from "#lib/errors.ts";
import { resetKeepingData } from "#lib/reset-advice.ts";
import type { Revision, StoreReader, Txn, TxnResult } from "#store/types.ts";

/**
 * `<node>.<8 hex digits>`, made when a board becomes a voter. After the loss of its disk the id is never used again.
 */
export type VoterId = Brand<string, "VoterId">;

export interface Member {
  readonly id: VoterId;
  readonly node: string;
  /** Address of this voter's control broker, `10.99.0.1:8883`. */
  readonly address: string;
  readonly role: "voter" | "learner";
}

/** Datagrams between voters. They may be lost, reordered or duplicated. The sender's certificate proves `from`. */
export interface VoterTransport {
  /** Sends a datagram, or drops it if it cannot be sent at once. Never blocks or throws. */
  send(to: VoterId, channel: VoterChannel, payload: Uint8Array): void;
  onMessage(handler: (from: VoterId, channel: VoterChannel, payload: Uint8Array) => void): void;
  /**
   * Called when the process of another voter seems to have ended, so that an election need not wait for a timeout. This
   * is only a hint: it may be wrong, repeated or missing.
   */
  onEnded(handler: (id: VoterId) => void): void;
  /**
   * Sends a packet to the voter, and resolves after half a second with whether its machine has acknowledged it on an open
   * connection. A kernel does so even while the process is blocked. Never rejects. Absent if the transport cannot tell.
   */
  probe?(id: VoterId): Promise<boolean>;
  /** The other voters and their addresses; replaces the previous list. */
  setMembers(members: readonly Member[]): void;
}

/**
 * `raft` carries consensus, `call` requests to the leader, `presence` the boards connected to a voter, `events`
 * Kubernetes events, which are not in the log, `stream` logs and terminals of pods, `telemetry` the measurements of
 * boards, and `tunnel` their notes to each other.
 */
export type VoterChannel = "raft" | "call" | "presence" | "events" | "stream" | "telemetry" | "tunnel";

export type Leadership =
  /** This voter leads `term`; `signal` aborts when that ends. */
  | { readonly role: "leader"; readonly term: number; readonly signal: AbortSignal }
  | { readonly role: "follower"; readonly term: number; readonly leader: Member | undefined };

/** The fleet's state, for all other rooms of a voter. */
export interface ReplicatedStore {
  readonly reader: StoreReader;
  readonly self: VoterId;
  readonly leadership: Leadership;
  readonly members: readonly Member[];
  /** Calls `listener` at once and after every change. Returns a function that unsubscribes. */
  onLeadership(listener: (leadership: Leadership) => void): () => void;
  /** Resolves when `reader` shows everything committed before the call (ReadIndex, thesis §6.4). */
  readBarrier(signal?: AbortSignal): Promise<void>;
  /** Returns an error that names the missing voters, if this voter reaches too few for an election. */
  findMajorityError(): NoMajorityError | undefined;
  /** Calls `listener` after every change of `members`. Returns a function that unsubscribes. */
  onMembers(listener: () => void): () => void;
  /**
   * Commits through the leader and resolves once this voter's `reader` shows the outcome. Throws `NoLeaderError` or
   * `DiskFullError` if nothing was proposed, and `OutcomeUnknownError` if the transaction may still happen.
   */
  transact(txn: Txn, signal?: AbortSignal): Promise<TxnResult>;
  /** Adds a learner, and resolves when that is committed. The leader promotes it to a voter once it has caught up. */
  addMember(member: Omit<Member, "role">, signal?: AbortSignal): Promise<void>;
  removeMember(id: VoterId, signal?: AbortSignal): Promise<void>;
}

/** The fleet has no leader. Nothing was proposed, so the caller may try again. */
export class NoLeaderError extends Error {
  override readonly name = "NoLeaderError";
}

/** There is no leader, and there will be none until a voter returns. The arguments are names of boards. */
export class NoMajorityError extends NoLeaderError {
  readonly missing: readonly string[];

  constructor(reached: readonly string[], missing: readonly string[]) {
    const count = reached.length + missing.length;
    const needed = Math.floor(count / 2) + 1;
    const elsewhere = missing.length >= needed ? " If only this voter is cut off, ask another one." : "";
    super(
      `the fleet has no majority: this voter reaches ${reached.length} of ${count} voters (${reached.join(", ")}) and needs ${needed}; missing: ${missing.join(", ")}. ` +
        `Start the missing voters or repair the network to them; pods keep running meanwhile.${elsewhere} ` +
        `If they are lost for good, run \`bramble voters recover\` as root on ${reached.join(" or ")}, which keeps pods and volumes. ` +
        "If that is impossible, a fleet with a BackupSchedule comes back with `bramble backup restore fleet` on a new board",
    );
    this.missing = missing;
  }
}

/**
 * The proposal may or may not take effect: read the state before trying again. Its `cause` is a `NoMajorityError` if that
 * is the reason.
 */
export class OutcomeUnknownError extends Error {
  override readonly name = "OutcomeUnknownError";
}

/** This voter's disk is full. Nothing was written; writes work again as soon as there is space. */
export class DiskFullError extends Error {
  override readonly name = "DiskFullError";

  constructor(options?: ErrorOptions) {
    super("this voter's disk is full: free some space on it, or write through another voter", options);
  }
}

/**
 * This voter's disk has lost votes or acknowledged entries, so its ID must never be used again. The board normally
 * takes a new ID and empties its disk by itself; otherwise the message tells a person what to do.
 */
export class DamagedVoterError extends UsageError {
  readonly reason: string;

  constructor(reason: string) {
    super(
      `${reason}; remove this voter from the fleet, run \`${resetKeepingData}\` on it, and join it again with \`bramble join\``,
    );
    this.reason = reason;
  }
}

/** Operations of the administrator on one voter. */
export interface VoterOperations {
  /** The progress of all members, as the leader sees it; undefined on any other voter. */
  readonly progress: MemberProgress | undefined;
  /** Transfers leadership, and resolves once `to` leads. Throws if that fails, or if this voter is not the leader. */
  transferLeadership(to: VoterId, signal?: AbortSignal): Promise<void>;
  /** Takes a snapshot of the state at the time of this call. */
  snapshot(): Promise<StateSnapshot>;
}

export interface MemberProgress {
  /** The end of the leader's log. */
  readonly lastIndex: number;
  /** The last entry that each member, including the leader, is known to hold. */
  readonly matchIndex: ReadonlyMap<VoterId, number>;
  /** The leader, and the members that have answered it within about one election timeout. */
  readonly recentlyHeard: ReadonlySet<VoterId>;
}

export interface StateSnapshot {
  /** The last entry in the snapshot. */
  readonly appliedIndex: number;
  readonly term: number;
  readonly revision: Revision;
  /** The serialized state, for `StateMachine.restore`. */
  readonly bytes: Uint8Array;
}
