/** Decodes the messages of other voters and passes each to the part of this voter that handles it. */
import { unreachable } from "#lib/assert.ts";
import { lastIndex } from "#raft/log.ts";
import type { Message } from "#raft/message.ts";
import type { Raft } from "#raft/raft.ts";
import { type Call, decodeCall } from "./encoding/call-codec.ts";
import { decodeMessage } from "./encoding/message-codec.ts";
import type { LeaderCalls } from "./leader-calls.ts";
import type { MembershipFeed } from "./membership-feed.ts";
import { DamagedVoterError, type VoterChannel, type VoterId } from "./ports.ts";
import type { RaftDriver } from "./raft-driver.ts";
import type { Requests, SendCall } from "./requests.ts";
import type { StalledVoters } from "./stalled-voters.ts";
import type { StateAgreement } from "./state-agreement.ts";

export interface MessageHandlers {
  readonly driver: RaftDriver;
  readonly leaderCalls: LeaderCalls;
  readonly requests: Requests;
  readonly agreement: StateAgreement;
  readonly membership: MembershipFeed;
  readonly stalls: StalledVoters;
  readonly send: SendCall;
  /** Called when this voter is damaged and must stop. */
  readonly fail: (error: DamagedVoterError) => void;
}

export class MessageRouter {
  readonly #handlers: MessageHandlers;

  constructor(handlers: MessageHandlers) {
    this.#handlers = handlers;
  }

  receive(from: VoterId, channel: VoterChannel, payload: Uint8Array): void {
    switch (channel) {
      case "raft":
        this.#receiveRaft(from, payload);
        break;
      case "call": {
        const call = decodeCall(payload);
        if (call !== undefined) this.#receiveCall(from, call);
        break;
      }
      case "presence":
      case "events":
      case "stream":
      case "telemetry":
      case "tunnel":
        // Other parts of the voter handle these channels, which share the same connections.
        break;
      default:
        unreachable(channel);
    }
  }

  /** Passes the index of a confirmed read to its reader, on this voter or on another one. */
  answerRead(id: string, index: number): void {
    const { driver, requests, send } = this.#handlers;
    const [from = "", round = ""] = id.split(" ");
    if (from === driver.raft.id) {
      requests.noteReadAnswer(round, index);
      // Starts the next round, for readers that came meanwhile.
      driver.schedulePendingWork();
    } else send(from as VoterId, { type: "readAnswer", id: round, index });
  }

  #receiveRaft(from: VoterId, payload: Uint8Array): void {
    const { driver, membership, fail } = this.#handlers;
    const received = decodeMessage(payload, from, driver.raft.id);
    if (received === undefined) return;
    membership.noteContext(from, received.context);
    if (hasLostAcknowledged(driver.raft, received.message)) {
      fail(
        new DamagedVoterError(
          "this voter's disk has lost entries that it acknowledged, as after restoring an old backup",
        ),
      );
    } else driver.receive(received.message);
  }

  #receiveCall(from: VoterId, call: Call): void {
    const { driver, leaderCalls, requests, agreement, stalls, send } = this.#handlers;
    switch (call.type) {
      case "propose": {
        const answer = leaderCalls.propose(from, call);
        if (answer !== undefined) send(from, answer);
        break;
      }
      case "proposeAnswer":
        requests.noteProposeAnswer(call);
        break;
      case "read":
        leaderCalls.read(from, call);
        break;
      case "readAnswer":
        requests.noteReadAnswer(call.id, call.index);
        break;
      case "changeMembers":
        leaderCalls.changeMembers(call.term, call.change);
        break;
      case "stateReport":
        agreement.noteReport(from, call, call.isAnswer);
        return;
      case "mayStall":
        stalls.noteMayStall(from);
        break;
      default:
        unreachable(call);
    }
    driver.schedulePendingWork();
  }
}

/**
 * Whether this voter's disk has lost entries that it acknowledged, for example because an old backup was restored. The
 * commit index in a heartbeat is never above the entries that this peer has acknowledged to the leader in its term,
 * after writing them to disk. Within a term a log never becomes shorter than that, so a late or repeated heartbeat
 * causes no false alarm.
 */
export function hasLostAcknowledged(raft: Pick<Raft, "term" | "log">, message: Message): boolean {
  return message.type === "heartbeat" && message.term >= raft.term && message.commitIndex > lastIndex(raft.log);
}
