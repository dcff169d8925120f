/** Converts between the fleet's members and Raft's peers, and computes changed configurations. */
import { z } from "zod";
import { unreachable } from "#lib/assert.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { lastIndex } from "#raft/log.ts";
import type { Peer } from "#raft/message.ts";
import type { Raft } from "#raft/raft.ts";
import type { MemberChange } from "./encoding/call-codec.ts";
import type { Member, MemberProgress, VoterId } from "./ports.ts";

const contextSchema = z.object({ node: z.string(), address: z.string() });

export function peerOf({ id, role, node, address }: Member): Peer {
  return { id, role, context: encodePeerContext({ node, address }) };
}

export function encodePeerContext({ node, address }: Pick<Member, "node" | "address">): string {
  return JSON.stringify({ node, address });
}

/** Parses a peer's context into node and address. Returns undefined if it is invalid. */
export function parseContext(context: string): Pick<Member, "node" | "address"> | undefined {
  return jsonAs(contextSchema, context);
}

/** Converts a Raft peer to a member. Throws if the peer's context is invalid. */
export function memberOf({ id, role, context }: Peer): Member {
  return { id: id as VoterId, role, ...contextSchema.parse(JSON.parse(context)) };
}

export function isInEffect(peers: readonly Peer[], change: MemberChange): boolean {
  const present = peers.find((peer) => peer.id === change.id);
  switch (change.type) {
    case "add":
      return present?.context === change.context;
    case "move":
      return present === undefined || present.context === change.context;
    case "remove":
      return present === undefined;
    default:
      return unreachable(change);
  }
}

/** The configuration after the change. A new member starts as a learner; one that has moved keeps its role. */
export function changePeers(peers: readonly Peer[], change: MemberChange): Peer[] {
  const others = peers.filter((peer) => peer.id !== change.id);
  if (change.type === "remove") return others;
  const role = peers.find((peer) => peer.id === change.id)?.role ?? "learner";
  return [...others, { id: change.id, role, context: change.context }];
}

export function promoteLearner(peers: readonly Peer[], id: string): Peer[] {
  return peers.map((peer) => (peer.id === id ? { ...peer, role: "voter" } : peer));
}

/** The progress of the members' logs, as the leader sees it; undefined on any other voter. */
export function memberProgress(raft: Readonly<Raft>): MemberProgress | undefined {
  if (raft.role !== "leader") return undefined;
  const end = lastIndex(raft.log);
  const self = raft.id as VoterId;
  const matchIndex = new Map([[self, end]]);
  const recentlyHeard = new Set([self]);
  for (const [id, progress] of raft.progress) {
    matchIndex.set(id as VoterId, progress.matchIndex);
    // Require a real answer, because a new leader starts by marking every member as active.
    const hasAnswered = progress.matchIndex > 0 || progress.ackedRound > 0;
    if (!hasAnswered) continue;
    // `recentlyActive` is cleared once a period, so an answer to the latest heartbeat round counts, too.
    if (progress.recentlyActive || progress.ackedRound === raft.heartbeatRound) recentlyHeard.add(id as VoterId);
  }
  return { lastIndex: end, matchIndex, recentlyHeard };
}
