/** Messages between voters: each voter receives on its own broker and publishes on the others'. */
import type { Socket } from "node:net";
import { delay } from "#lib/clock.ts";
import { formatEndpoint, parseEndpoint } from "#lib/endpoint.ts";
import type { Member, VoterChannel, VoterId, VoterTransport } from "#replication/ports.ts";
import { isAcknowledged } from "../host/network/resent-packets.ts";
import type { PeerIdentity } from "../pki/peer-identity.ts";
import { voterClientId } from "./access.ts";
import type { ControlBroker } from "./control-broker.ts";
import { probeMs, voterBackoff } from "./link-limits.ts";
import { encodePublishPacket } from "./publish-packet.ts";
import { type LinkContext, ReconnectingLink } from "./reconnecting-link.ts";
import { voterTopic } from "./topics.ts";

export interface MqttVoterTransportOptions extends LinkContext {
  readonly fleet: string;
  readonly self: VoterId;
  readonly broker: ControlBroker;
}

interface VoterLink {
  readonly address: string;
  readonly link: ReconnectingLink;
}

export class MqttVoterTransport implements VoterTransport {
  readonly #options: MqttVoterTransportOptions;
  readonly #links = new Map<string, VoterLink>();
  readonly #endedHandlers: ((id: VoterId) => void)[] = [];
  #found: readonly string[] = [];

  constructor(options: MqttVoterTransportOptions) {
    this.#options = options;
    // A voter that has connected here can be reached, so the back-off may end early.
    options.broker.onVoterConnected((id) => this.#links.get(id)?.link.retryNow());
  }

  send(to: VoterId, channel: VoterChannel, payload: Uint8Array): void {
    const { fleet, self } = this.#options;
    this.#links.get(to)?.link.publish(voterTopic(fleet, channel, to, self), payload);
  }

  /** The socket of the connection to another voter; undefined while there is none. */
  socketTo(id: string): Socket | undefined {
    return this.#links.get(id)?.link.socket;
  }

  async probe(id: VoterId): Promise<boolean> {
    // Voters ignore an empty call.
    this.send(id, "call", new Uint8Array(0));
    await delay(this.#options.clock, probeMs);
    return this.#links.get(id)?.link.connected === true && isAcknowledged(this.socketTo(id));
  }

  /** Registers a message handler. `from` may be a removed voter, because its certificate is still valid. */
  onMessage(handler: (from: VoterId, channel: VoterChannel, payload: Uint8Array) => void): void {
    this.#options.broker.onVoterMessage(handler);
  }

  /** `handler` is called when a voter's machine refuses connections: then the process there has ended. */
  onEnded(handler: (id: VoterId) => void): void {
    this.#endedHandlers.push(handler);
  }

  setMembers(members: readonly Member[]): void {
    const others = new Map<string, Member>(
      members.filter(({ id }) => id !== this.#options.self).map((member) => [member.id, member]),
    );
    for (const [id, { link }] of this.#links) {
      if (others.has(id)) continue;
      link.close();
      this.#links.delete(id);
    }
    for (const { id, address } of others.values()) {
      const known = this.#links.get(id);
      if (known?.address === address) continue;
      if (parseEndpoint(address) === undefined) {
        this.#options.logger.error("voter has no usable address", { voter: id, address });
      }
      const present = { address, link: known?.link ?? this.#createLink(id) };
      this.#links.set(id, present);
      this.#updateTargets(id, present);
    }
  }

  /** Sets additional addresses, such as `10.99.0.1:8883`, to try for a voter that does not answer at its known one. */
  setDiscoveredAddresses(addresses: readonly string[]): void {
    this.#found = addresses;
    for (const [id, link] of this.#links) this.#updateTargets(id, link);
  }

  close(): void {
    for (const { link } of this.#links.values()) link.close();
    this.#links.clear();
  }

  #updateTargets(id: string, { address, link }: VoterLink): void {
    const accepts = (identity: PeerIdentity) => identity.voterId === id;
    link.setTargets(
      Array.from(new Set([address, ...this.#found])).flatMap((place) => {
        const endpoint = parseEndpoint(place);
        return endpoint === undefined ? [] : [{ endpoint, accepts }];
      }),
    );
  }

  #createLink(id: VoterId): ReconnectingLink {
    const { clock, random, credentials, onUnknownCa } = this.#options;
    return new ReconnectingLink({
      clock,
      random,
      credentials,
      onUnknownCa,
      logger: this.#options.logger.with({ link: "voter", to: id }),
      clientId: voterClientId(this.#options.self),
      backoff: voterBackoff,
      encodePacket: encodePublishPacket,
      onMessage: () => {},
      onConnection: () => {},
      onRefused: ({ endpoint }) => {
        // Only a refusal at the voter's own address shows that its process has ended.
        if (formatEndpoint(endpoint) !== this.#links.get(id)?.address) return;
        for (const handler of this.#endedHandlers) handler(id);
      },
    });
  }
}
