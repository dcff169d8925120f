/** A board's connection to a shared broker, with one of the voters there as its home. */
import type { Endpoint } from "#lib/endpoint.ts";
import { type AgentLink, type DownKind, downKinds, type UpKind } from "#protocol/board-link.ts";
import type { HomeStreamCarrier } from "#protocol/board-streams/stream-carriers.ts";
import type { HomeTelemetryCarrier } from "#protocol/telemetry/carriers.ts";
import { homeOrder } from "../home-order.ts";
import { boardBackoff, homeAnswerMsMax, homeGatherMs } from "../link-limits.ts";
import { BoardPacking } from "../packed-payload.ts";
import { type LinkContext, ReconnectingLink } from "../reconnecting-link.ts";
import { streamKind, telemetryKind } from "../topics.ts";
import { encodeAnnouncement, type PresentVoter, toKeyTag } from "./announcement.ts";
import { PresentVoters } from "./present-voters.ts";
import { announcementTopic, boardFilters, parseSharedTopic, sharedNodeTopic } from "./shared-topics.ts";

export interface SharedAgentLinkOptions extends LinkContext {
  readonly fleet: string;
  readonly node: string;
  readonly broker: Endpoint;
  /** The CA of voters' certificates; the broker's own certificate is checked against the CA in `credentials`. */
  readonly fleetCaPem: string;
  /** A random part of the client id. A client that could guess the id could take over the connection. */
  readonly start: string;
  /** The SHA-256 of this board's key. */
  readonly keySha256: string;
  /** The address of this board's own broker if the board is a voter. It is preferred. */
  readonly ownVoter?: string;
  /** The MQTT keep-alive interval; set to a longer one for a metered link. */
  readonly keepAliveSeconds?: number;
}

const gone = new Uint8Array(0);

export class SharedAgentLink implements AgentLink, HomeStreamCarrier, HomeTelemetryCarrier {
  readonly #options: SharedAgentLinkOptions;
  readonly #hereTopic: string;
  readonly #link: ReconnectingLink;
  readonly #voters: PresentVoters;
  readonly takesPacked = true;
  readonly #packing = new BoardPacking();
  readonly #messageHandlers: ((kind: DownKind, payload: Uint8Array) => void)[] = [];
  readonly #streamHandlers: ((message: Uint8Array) => void)[] = [];
  readonly #connectionHandlers: ((connected: boolean) => void)[] = [];
  /** The `start` ids of voters that never answered. Their announcements on the broker are outdated. */
  readonly #silent = new Set<string>();
  #addresses: readonly string[] = [];
  #refused: readonly string[] = [];
  #home: PresentVoter | undefined;
  #cancelChoice: (() => void) | undefined;
  #cancelWait = () => {};

  /** Creates the link. It connects only after `setVoters` is called. */
  constructor(options: SharedAgentLinkOptions) {
    const { fleet, node, start, clock, random, credentials, logger } = options;
    this.#options = options;
    this.#hereTopic = announcementTopic(fleet, node, "board");
    this.#voters = new PresentVoters(options.fleetCaPem, clock);
    this.#link = new ReconnectingLink({
      clock,
      random,
      credentials,
      logger: logger.with({ link: "shared" }),
      clientId: `board/${node}/${start}`,
      backoff: boardBackoff,
      filters: boardFilters(fleet, node),
      retainedWill: this.#hereTopic,
      ...(options.keepAliveSeconds !== undefined && { keepAliveSeconds: options.keepAliveSeconds }),
      onMessage: (topic, payload, isRetained) => this.#handleMessage(topic, payload, isRetained),
      onConnection: (connected) => {
        if (!connected) this.#voters.clear();
        this.#recheckHomeVoter();
      },
    });
  }

  send(kind: UpKind, payload: Uint8Array): Promise<void> {
    const { fleet, node } = this.#options;
    if (this.#home === undefined) return Promise.reject(new Error("no voter is connected"));
    const topic = sharedNodeTopic(fleet, { to: this.#home.node, from: node }, "up", kind);
    return this.#link.publishAcknowledged(topic, this.#packing.pack(kind, payload));
  }

  sendStream(message: Uint8Array): void {
    const { fleet, node } = this.#options;
    if (this.#home === undefined) return;
    this.#link.publish(sharedNodeTopic(fleet, { to: this.#home.node, from: node }, "up", streamKind), message);
  }

  sendTelemetry(payload: Uint8Array): number {
    const { fleet, node } = this.#options;
    if (this.#home === undefined) return 0;
    const sent = this.#packing.pack(telemetryKind, payload);
    this.#link.publish(sharedNodeTopic(fleet, { to: this.#home.node, from: node }, "up", telemetryKind), sent);
    return sent.length;
  }

  onStream(handler: (message: Uint8Array) => void): void {
    this.#streamHandlers.push(handler);
  }

  onMessage(handler: (kind: DownKind, payload: Uint8Array) => void): void {
    this.#messageHandlers.push(handler);
  }

  onConnection(handler: (connected: boolean) => void): void {
    this.#connectionHandlers.push(handler);
  }

  setVoters(addresses: readonly string[]): void {
    this.#addresses = addresses;
    this.#link.setTargets([{ endpoint: this.#options.broker }]);
    this.#recheckHomeVoter();
  }

  refuseVoters(ids: readonly string[]): void {
    this.#refused = ids;
  }

  close(): void {
    this.#link.publishRetained(this.#hereTopic, gone);
    this.#disconnect();
  }

  #disconnect(): void {
    this.#cancelChoice?.();
    this.#cancelWait();
    this.#link.close();
  }

  #handleMessage(name: string, payload: Uint8Array, isRetained: boolean): void {
    const { fleet, node } = this.#options;
    const topic = parseSharedTopic(fleet, name);
    if (topic?.plane === "here" && topic.part === "voter") {
      this.#voters.recordAnnouncement(topic.node, payload);
      if (this.#voters.findVoter(topic.node)?.removedKeys?.includes(toKeyTag(this.#options.keySha256)))
        this.#withdraw();
      else this.#recheckHomeVoter();
    }
    if (topic?.plane !== "node" || isRetained || topic.direction !== "down") return;
    if (topic.to !== node || topic.from !== this.#home?.node) return;
    if (topic.kind === streamKind) for (const handler of this.#streamHandlers) handler(payload);
    const kind = downKinds.find((known) => known === topic.kind);
    // A newer voter may send kinds of messages that this board does not have.
    if (kind === undefined) return;
    this.#cancelWait();
    const message = this.#packing.unpack(kind, payload);
    for (const handler of this.#messageHandlers) handler(kind, message);
  }

  /** Ends the link of a removed board. The announcement under its name may be its successor's, unless it has made one. */
  #withdraw(): void {
    this.#options.logger.error("this board was removed from the fleet, or replaced by another, so it stays offline");
    if (this.#home === undefined) this.#disconnect();
    else this.close();
  }

  /** Leaves the home voter if it is gone or has restarted, and looks for another one if there is none. */
  #recheckHomeVoter(): void {
    const home = this.#home;
    if (home !== undefined && !(this.#link.connected && this.#isVoterAvailable(home))) {
      this.#home = undefined;
      this.#cancelWait();
      this.#notifyConnection(false);
    }
    if (this.#home !== undefined || this.#cancelChoice !== undefined || !this.#link.connected) return;
    // Announcements arrive one by one, and the first is not always the preferred voter.
    this.#cancelChoice = this.#options.clock.after(homeGatherMs, () => {
      this.#cancelChoice = undefined;
      this.#chooseHomeVoter();
    });
  }

  #isVoterAvailable({ id, node, start }: PresentVoter): boolean {
    if (this.#refused.includes(id)) return false;
    const present = this.#voters.findVoter(node);
    return present?.start === start && present.servesBoards && !this.#silent.has(start);
  }

  #chooseHomeVoter(): void {
    const { node, ownVoter, clock } = this.#options;
    if (!this.#link.connected || this.#home !== undefined) return;
    const there = this.#voters.all.filter((voter) => this.#isVoterAvailable(voter));
    const listed = there.filter(({ address }) => this.#addresses.includes(address));
    // After a long time offline, the board's list may have none of the current voters. Then any certified one will do.
    const candidates = listed.length > 0 ? listed : there;
    const addresses = candidates.map(({ address }) => address);
    const [first] = homeOrder(node, addresses, ownVoter);
    const home = candidates.find(({ address }) => address === first);
    if (home === undefined) return;
    this.#home = home;
    this.#link.publishRetained(this.#hereTopic, encodeAnnouncement({ home: home.id }));
    this.#cancelWait = clock.after(homeAnswerMsMax, () => this.#abandonSilentVoter(home));
    this.#options.logger.info("found a voter to connect to", { voter: home.id });
    this.#notifyConnection(true);
  }

  #abandonSilentVoter(home: PresentVoter): void {
    const others = this.#voters.all.filter((voter) => voter.start !== home.start && this.#isVoterAvailable(voter));
    // If there is no other voter, keep waiting for this one, because it may start to answer.
    if (others.length === 0) this.#silent.clear();
    else this.#silent.add(home.start);
    this.#recheckHomeVoter();
  }

  #notifyConnection(connected: boolean): void {
    this.#packing.reset();
    for (const handler of this.#connectionHandlers) handler(connected);
  }
}
