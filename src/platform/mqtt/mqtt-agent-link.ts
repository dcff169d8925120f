/** A board's connection to its home voter, on that voter's own broker. */

import { TLSSocket } from "node:tls";
import type { LinkWay } from "#api/link-way.ts";
import { formatEndpoint, parseEndpoint } from "#lib/endpoint.ts";
import { type AgentLink, type DownKind, downKinds, type UpKind } from "#protocol/board-link.ts";
import type { HomeStreamCarrier } from "#protocol/board-streams/stream-carriers.ts";
import type { HomeTelemetryCarrier } from "#protocol/telemetry/carriers.ts";
import type { HomeVoter } from "../board/board-part.ts";
import { identityOf } from "../pki/peer-identity.ts";
import { boardClientId, boardWill } from "./access.ts";
import { homeOrder } from "./home-order.ts";
import { boardBackoff } from "./link-limits.ts";
import { BoardPacking } from "./packed-payload.ts";
import { type LinkContext, ReconnectingLink } from "./reconnecting-link.ts";
import { downFilter, nodeTopic, parseTopic, streamKind, telemetryKind } from "./topics.ts";

export interface MqttAgentLinkOptions extends LinkContext {
  readonly fleet: string;
  readonly node: string;
  /** The address of this board's own broker if the board is a voter. It is tried first. */
  readonly ownVoter?: string;
  /** The MQTT keep-alive interval; set to a longer one for a metered link. */
  readonly keepAliveSeconds?: number;
}

export class MqttAgentLink implements AgentLink, HomeStreamCarrier, HomeTelemetryCarrier {
  readonly #options: MqttAgentLinkOptions;
  readonly #link: ReconnectingLink;
  readonly #messageHandlers: ((kind: DownKind, payload: Uint8Array) => void)[] = [];
  readonly #streamHandlers: ((message: Uint8Array) => void)[] = [];
  readonly #connectionHandlers: ((connected: boolean) => void)[] = [];
  readonly #packing = new BoardPacking();
  #refused: readonly string[] = [];
  #brokers: readonly LinkWay[] | undefined;
  #ways: readonly LinkWay[] | undefined;

  /** Creates the link. It connects only after `setVoters` is called. */
  constructor(options: MqttAgentLinkOptions) {
    const { fleet, node, clock, random, credentials, onUnknownCa } = options;
    this.#options = options;
    this.#link = new ReconnectingLink({
      clock,
      random,
      credentials,
      onUnknownCa,
      logger: options.logger.with({ link: "home" }),
      clientId: boardClientId(node),
      backoff: boardBackoff,
      filters: [downFilter(fleet, node)],
      will: boardWill(fleet, node),
      ...(options.keepAliveSeconds !== undefined && { keepAliveSeconds: options.keepAliveSeconds }),
      onMessage: (topic, payload) => this.#dispatchMessage(topic, payload),
      onConnection: (connected) => {
        this.#packing.reset();
        for (const handler of this.#connectionHandlers) handler(connected);
      },
    });
  }

  /** A voter talks to itself, where bytes cost nothing. */
  get takesPacked(): boolean {
    return this.#options.ownVoter === undefined;
  }

  get home(): HomeVoter | undefined {
    const { target, socket } = this.#link;
    if (target === undefined || !(socket instanceof TLSSocket) || socket.remoteAddress === undefined) return undefined;
    const voter = identityOf(socket.getPeerCertificate());
    const dialled = formatEndpoint(target.endpoint);
    const way = (this.#ways ?? this.#brokers)?.find(({ kind, server }) => kind === target.kind && server === dialled);
    const address = target.kind === "proxy" ? target.endpoint.host : socket.remoteAddress;
    return voter && way && { node: voter.node, address, way };
  }

  send(kind: UpKind, payload: Uint8Array): Promise<void> {
    const { fleet, node } = this.#options;
    return this.#link.publishAcknowledged(nodeTopic(fleet, node, "up", kind), this.#packing.pack(kind, payload));
  }

  sendStream(message: Uint8Array): void {
    const { fleet, node } = this.#options;
    this.#link.publish(nodeTopic(fleet, node, "up", streamKind), message);
  }

  sendTelemetry(payload: Uint8Array): number {
    const { fleet, node } = this.#options;
    const sent = this.#packing.pack(telemetryKind, payload);
    this.#link.publish(nodeTopic(fleet, node, "up", telemetryKind), sent);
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

  setVoters(addresses: readonly string[], found: readonly string[] = []): void {
    const { node, ownVoter } = this.#options;
    const order = new Set([...homeOrder(node, addresses, ownVoter), ...homeOrder(node, found)]);
    this.#brokers = Array.from(order, (server) => ({ kind: "mqttPort", server }));
    this.#setTargets();
  }

  setWays(ways: readonly LinkWay[] | undefined): void {
    this.#ways = ways;
    this.#setTargets();
  }

  refuseVoters(ids: readonly string[]): void {
    this.#refused = ids;
  }

  close(): void {
    this.#link.close();
  }

  #setTargets(): void {
    if (this.#brokers === undefined) return;
    // All voters hold the same state, so the board accepts any of them; the certificate proves that it is a voter.
    const accepts = ({ voterId }: { voterId?: string }) => voterId !== undefined && !this.#refused.includes(voterId);
    this.#link.setTargets(
      (this.#ways ?? this.#brokers).flatMap(({ kind, server }) => {
        const endpoint = parseEndpoint(server);
        return endpoint === undefined ? [] : [{ endpoint, kind, accepts }];
      }),
    );
  }

  #dispatchMessage(name: string, payload: Uint8Array): void {
    const topic = parseTopic(this.#options.fleet, name);
    if (topic?.plane !== "node") return;
    if (topic.kind === streamKind) for (const handler of this.#streamHandlers) handler(payload);
    const kind = downKinds.find((known) => known === topic.kind);
    // A newer voter may send kinds of messages that this board does not have.
    if (kind === undefined) return;
    const message = this.#packing.unpack(kind, payload);
    for (const handler of this.#messageHandlers) handler(kind, message);
  }
}
