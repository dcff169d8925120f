/** Raft's messages and log entries (Ongaro's dissertation, "thesis" in all comments, figures 3.1 and 4.2). */

/** A peer's id, opaque to Raft. After the loss of the peer's disk it is never used again. */
export type PeerId = string;

export interface Peer {
  readonly id: PeerId;
  /** A learner receives the log but counts in no majority. */
  readonly role: "voter" | "learner";
  /** Data for the transport, such as an address. Opaque to Raft. */
  readonly context: string;
}

export interface EntryPosition {
  readonly index: number;
  readonly term: number;
}

export type Entry = EntryPosition &
  (
    | { readonly type: "noop" }
    | { readonly type: "command"; readonly data: Uint8Array }
    /** The whole new configuration, in effect as soon as it is appended (thesis §4.1). */
    | { readonly type: "configuration"; readonly peers: readonly Peer[] }
  );

/** The term and the vote. They are kept on disk, so that no peer votes twice in a term after a crash. */
export interface HardState {
  readonly term: number;
  readonly vote: PeerId | undefined;
}

/** The applied state up to `index`, with the configuration in effect there. */
export interface Snapshot extends EntryPosition {
  readonly peers: readonly Peer[];
  readonly data: Uint8Array;
}

/** Describes a snapshot without its data. */
export interface SnapshotManifest extends EntryPosition {
  readonly peers: readonly Peer[];
  readonly byteCount: number;
}

export type MessageBody =
  /** Asks whether a vote would be granted, without raising any term (thesis §9.6). `term` is the term of the vote. */
  | { readonly type: "preVote"; readonly lastIndex: number; readonly lastTerm: number }
  /** The reply to a pre-vote. It carries the requested term if granted, otherwise the voter's own term. */
  | { readonly type: "preVoteResponse"; readonly granted: boolean }
  /** Requests a vote. With `isHandover` the leader started the election, so voters do not ignore it (thesis §3.10). */
  | {
      readonly type: "requestVote";
      readonly lastIndex: number;
      readonly lastTerm: number;
      readonly isHandover: boolean;
    }
  | { readonly type: "requestVoteResponse"; readonly granted: boolean }
  | {
      readonly type: "appendEntries";
      readonly previousIndex: number;
      readonly previousTerm: number;
      readonly entries: readonly Entry[];
      readonly commitIndex: number;
    }
  /** The follower's disk holds the leader's log up to `matchIndex`. */
  | { readonly type: "appendAccepted"; readonly matchIndex: number }
  /** The follower lacks the previous entry. The logs agree up to `hintIndex` at most, whose term is `hintTerm`. */
  | {
      readonly type: "appendRejected";
      readonly previousIndex: number;
      readonly hintIndex: number;
      readonly hintTerm: number;
    }
  /** `round` counts the leader's heartbeats, so that an answer proves leadership after a given read (thesis §6.4). */
  | { readonly type: "heartbeat"; readonly commitIndex: number; readonly round: number }
  | { readonly type: "heartbeatResponse"; readonly round: number }
  /** `data` is a part of the snapshot, from `offset` on; `checksum` covers all bytes up to the end of this part. */
  | {
      readonly type: "installSnapshot";
      readonly snapshot: SnapshotManifest;
      readonly offset: number;
      readonly data: Uint8Array;
      readonly checksum: number;
    }
  /** The follower has received the bytes before `offset` of the snapshot at `index`, and wants the rest. */
  | { readonly type: "snapshotWanted"; readonly index: number; readonly offset: number }
  /** The leader asks the receiver to campaign at once (thesis §3.10). */
  | { readonly type: "timeoutNow" };

export type Message = { readonly from: PeerId; readonly to: PeerId; readonly term: number } & MessageBody;

export type MessageOf<Type extends Message["type"]> = Extract<Message, { readonly type: Type }>;

/** Approximate size of an entry in a message or in memory. */
export function entryBytes(entry: Entry): number {
  const overhead = 16;
  switch (entry.type) {
    case "noop":
      return overhead;
    case "command":
      return overhead + entry.data.byteLength;
    case "configuration":
      return overhead + entry.peers.reduce((bytes, peer) => bytes + peer.id.length + peer.context.length + 4, 0);
  }
}

export function totalBytes(entries: readonly Entry[]): number {
  return entries.reduce((bytes, entry) => bytes + entryBytes(entry), 0);
}
