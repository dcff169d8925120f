/** A voter's connection to a shared broker, for its messages to other voters and to its boards. */
import { unreachable } from "#lib/assert.ts";
import type { Endpoint } from "#lib/endpoint.ts";
import { nodeOfVoter } from "#lib/voter-id.ts";
import type { VoterChannel, VoterId, VoterTransport } from "#replication/ports.ts";
import { boardsReturnMs, voterBackoff } from "../link-limits.ts";
import { encodePublishPacket } from "../publish-packet.ts";
import { type LinkContext, ReconnectingLink } from "../reconnecting-link.ts";
import { encodeAnnouncement, readHome, toKeyTag } from "./announcement.ts";
import { PresentVoters } from "./present-voters.ts";
import { SharedBoards } from "./shared-boards.ts";
import {
  announcementTopic,
  parseSharedTopic,
  sharedNodeTopic,
  sharedVoterTopic,
  voterFilters,
} from "./shared-topics.ts";

export interface SharedVoterLinkOptions extends LinkContext {
  readonly fleet: string;
  readonly self: VoterId;
  /** This voter's address in the list of voters, such as `10.99.0.1:8883`. */
  readonly address: string;
  readonly broker: Endpoint;
  /** The CA of voters' certificates; the broker's own certificate is checked against the CA in `credentials`. */
  readonly fleetCaPem: string;
  /** A random part of the client id, new at each start. A client that guessed it could take over the connection. */
  readonly start: string;
  /** The SHA-256 of the key of each removed board. Call `reannounce` when they change. */
  readonly removedKeys: () => readonly string[];
}

const gone = new Uint8Array(0);

export class SharedVoterLink implements VoterTransport {
  readonly boards: SharedBoards;
  readonly #options: SharedVoterLinkOptions;
  readonly #node: string;
  readonly #hereTopic: string;
  readonly #voters: PresentVoters;
  readonly #link: ReconnectingLink;
  readonly #messageHandlers: ((from: VoterId, channel: VoterChannel, payload: Uint8Array) => void)[] = [];
  readonly #endedHandlers: ((id: VoterId) => void)[] = [];
  readonly #connectionHandlers: ((connected: boolean) => void)[] = [];
  #servesBoards = false;

  constructor(options: SharedVoterLinkOptions) {
    const { fleet, self, start, broker, clock, random, credentials, logger } = options;
    this.#options = options;
    this.#node = nodeOfVoter(self);
    this.#hereTopic = announcementTopic(fleet, this.#node, "voter");
    this.#voters = new PresentVoters(options.fleetCaPem, clock);
    this.boards = new SharedBoards((node, kind, payload) => {
      this.#link.publish(sharedNodeTopic(fleet, { to: node, from: this.#node }, "down", kind), payload);
    });
    this.#link = new ReconnectingLink({
      clock,
      random,
      credentials,
      logger: logger.with({ link: "shared" }),
      clientId: `voter/${self}/${start}`,
      backoff: voterBackoff,
      encodePacket: encodePublishPacket,
      filters: voterFilters(fleet, self),
      retainedWill: this.#hereTopic,
      onMessage: (topic, payload, isRetained) => this.#handleMessage(topic, payload, isRetained),
      onConnection: (connected) => this.#onConnection(connected),
    });
    this.#link.setTargets([{ endpoint: broker }]);
  }

  get connected(): boolean {
    return this.#link.connected;
  }

  send(to: VoterId, channel: VoterChannel, payload: Uint8Array): void {
    this.#link.publish(sharedVoterTopic(this.#options.fleet, channel, to, this.#options.self), payload);
  }

  onMessage(handler: (from: VoterId, channel: VoterChannel, payload: Uint8Array) => void): void {
    this.#messageHandlers.push(handler);
  }

  /** `handler` is called when the last will of another voter's connection arrives. */
  onEnded(handler: (id: VoterId) => void): void {
    this.#endedHandlers.push(handler);
  }

  /** `handler` is called when the connection to the broker is made or lost. */
  onConnection(handler: (connected: boolean) => void): void {
    this.#connectionHandlers.push(handler);
  }

  publish(topic: string, payload: Uint8Array): boolean {
    return this.#link.publish(topic, payload);
  }

  publishRetained(topic: string, payload: Uint8Array): void {
    this.#link.publishRetained(topic, payload);
  }

  /** Nothing to do: all voters are reached through the same broker. */
  setMembers(): void {}

  /** Starts accepting boards. Call it once the voter has started, or their first messages would be lost. */
  serveBoards(): void {
    this.#servesBoards = true;
    this.#announce();
  }

  /** Announces this voter again, with its renewed certificate or further removed keys. */
  reannounce(): void {
    this.#announce();
  }

  close(): void {
    this.boards.close();
    this.#link.publishRetained(this.#hereTopic, gone);
    this.#link.close();
  }

  #onConnection(connected: boolean): void {
    for (const handler of this.#connectionHandlers) handler(connected);
    if (!connected) {
      this.#voters.clear();
      return;
    }
    this.#announce();
    this.boards.recheckPresence(this.#options.clock, boardsReturnMs);
  }

  #announce(): void {
    const { address, start, credentials } = this.#options;
    const { certificatePem } = credentials();
    const announcement = {
      certificatePem: firstCertificatePem(certificatePem),
      address,
      start,
      servesBoards: this.#servesBoards,
      removedKeys: this.#options.removedKeys().map(toKeyTag),
    };
    this.#link.publishRetained(this.#hereTopic, encodeAnnouncement(announcement));
  }

  #handleMessage(name: string, payload: Uint8Array, isRetained: boolean): void {
    const topic = parseSharedTopic(this.#options.fleet, name);
    if (topic === undefined) return;
    switch (topic.plane) {
      case "here":
        if (topic.part === "board") this.boards.notePresence(topic.node, readHome(payload) === this.#options.self);
        else this.#handleVoterAnnouncement(topic.node, payload);
        return;
      case "node":
        if (isRetained || topic.direction !== "up" || topic.to !== this.#node) return;
        this.boards.handleMessage(topic.from, topic.kind, payload);
        return;
      case "voter":
        // A retained message is old or for another receiver: consensus must not treat it as new.
        if (isRetained || topic.to !== this.#options.self) return;
        // The broker ensures that the node in the topic is the sender. Its announced certificate shows its voter id.
        if (this.#voters.findVoter(nodeOfVoter(topic.from))?.id !== topic.from) return;
        for (const handler of this.#messageHandlers) handler(topic.from, topic.channel, payload);
        return;
      default:
        unreachable(topic);
    }
  }

  #handleVoterAnnouncement(node: string, payload: Uint8Array): void {
    const before = this.#voters.findVoter(node)?.id;
    this.#voters.recordAnnouncement(node, payload);
    if (before !== undefined && payload.byteLength === 0) for (const handler of this.#endedHandlers) handler(before);
    // The last will of an earlier connection has deleted this voter's announcement, so it is published again.
    if (node === this.#node && payload.byteLength === 0) this.#announce();
  }
}

/** The board's own certificate, without the CA's that follows it. */
function firstCertificatePem(certificatePem: string): string {
  const end = "-----END CERTIFICATE-----";
  return certificatePem.slice(0, certificatePem.indexOf(end) + end.length);
}
