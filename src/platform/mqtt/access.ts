/** Access control of a control broker, based on the client's certificate and never on a message's text. */
import { telemetryTopic } from "#protocol/telemetry/topics.ts";
import type { VoterId } from "#replication/ports.ts";
import type { PeerIdentity } from "../pki/peer-identity.ts";
import { type ControlTopic, downFilter, parseTopic } from "./topics.ts";

/** The client of a connection. A board that is a voter has two connections: one as a board and one as a voter. */
export type Peer = { readonly role: "board"; readonly node: string } | { readonly role: "voter"; readonly id: VoterId };

/** The fleet that the broker serves, and the voter that runs it. */
export interface BrokerScope {
  readonly fleet: string;
  readonly voter: VoterId;
}

export interface PublishAttempt {
  readonly topic: string;
  readonly qos: number;
  readonly retain: boolean;
}

export interface ConnectAttempt {
  readonly clientId: string;
  readonly clean: boolean;
  readonly will?: LastWill;
}

export interface LastWill {
  readonly topic: string;
  readonly payload: string;
  readonly retain: boolean;
}

export function boardClientId(node: string): string {
  return `board/${node}`;
}

/**
 * A board's last will. The broker publishes it when the board's connection breaks: the public topic then shows the
 * board as offline.
 */
export function boardWill(fleet: string, node: string): LastWill {
  const topic = telemetryTopic(fleet, { about: "node", node, what: "availability" });
  return { topic, payload: "offline", retain: false };
}

export function voterClientId(id: VoterId): string {
  return `voter/${id}`;
}

/**
 * Decides whether a connection is a board's or a voter's, or returns the reason to refuse it. The certificate may allow
 * both, and the client id then chooses. The client id must match the certificate, so no client can take over another's.
 */
export function admitConnection(
  fleet: string,
  identity: PeerIdentity,
  attempt: ConnectAttempt,
): Peer | { readonly refusal: string } {
  // Refuse stored sessions, other last wills and retained messages: they would act for a board that is gone.
  if (!attempt.clean) return { refusal: "sessions are not stored" };
  if (attempt.clientId === boardClientId(identity.node)) {
    if (attempt.will !== undefined && !isSameWill(attempt.will, boardWill(fleet, identity.node))) {
      return { refusal: "a board's last will may only report that the board is gone" };
    }
    return { role: "board", node: identity.node };
  }
  if (attempt.will !== undefined) return { refusal: "only boards may leave a last will" };
  if (identity.voterId !== undefined && attempt.clientId === voterClientId(identity.voterId)) {
    return { role: "voter", id: identity.voterId };
  }
  return { refusal: "the client id does not match the certificate" };
}

function isSameWill(one: LastWill, other: LastWill): boolean {
  return one.topic === other.topic && one.payload === other.payload && one.retain === other.retain;
}

/** Returns the parsed topic if `peer` may publish to it, or else the reason for the refusal. */
export function authorizePublish(
  scope: BrokerScope,
  peer: Peer,
  attempt: PublishAttempt,
): ControlTopic | { readonly refusal: string } {
  if (attempt.retain) return { refusal: "retained messages are not accepted" };
  if (attempt.qos > 1) return { refusal: "quality of service 2 is not offered" };
  const topic = parseTopic(scope.fleet, attempt.topic);
  if (topic === undefined) return { refusal: "the topic is not one of this fleet's" };
  const own =
    topic.plane === "node"
      ? peer.role === "board" && topic.node === peer.node && topic.direction === "up"
      : peer.role === "voter" && topic.from === peer.id && topic.to === scope.voter;
  return own ? topic : { refusal: "the topic belongs to another client" };
}

/** Whether the subscription is allowed. A board may subscribe only to its own messages, and a voter to none. */
export function maySubscribe(scope: BrokerScope, peer: Peer, filter: string): boolean {
  return peer.role === "board" && filter === downFilter(scope.fleet, peer.node);
}
