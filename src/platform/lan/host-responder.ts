/** Answers for host names on one LAN by multicast DNS. */
import { includesAddress, type Prefix } from "#lib/ipv4.ts";
import { ClaimPace } from "./claim-pace.ts";
import { type ClaimContext, type ClaimState, HostClaim } from "./host-claim.ts";
import { type Host, readHostPacket } from "./host-records.ts";
import type { Lan, OpenLan, Peer } from "./lan-socket.ts";

export interface ResponderOptions extends Omit<ClaimContext, "lan" | "pace"> {
  /** The pace of the LAN's earlier responders, so that a new one does not begin afresh. */
  readonly pace?: ClaimPace;
  /** The LAN's range. The socket also gets the packets of other interfaces, which only their sender tells apart. */
  readonly prefix: Prefix;
}

export class HostResponder {
  readonly #options: ResponderOptions;
  readonly #lan: Lan;
  readonly #pace: ClaimPace;
  readonly #claims = new Map<string, HostClaim>();

  private constructor(lan: Lan, options: ResponderOptions) {
    this.#lan = lan;
    this.#options = options;
    this.#pace = options.pace ?? new ClaimPace(options.clock);
  }

  /** Returns undefined if the board has lost its address on the LAN. Rejects if the port cannot be shared. */
  static async open(open: OpenLan, options: ResponderOptions): Promise<HostResponder | undefined> {
    let responder: HostResponder | undefined;
    const lan = await open((packet, address, port) => {
      if (responder !== undefined) responder.#hear(packet, { address, port });
    });
    responder = lan && new HostResponder(lan, options);
    return responder;
  }

  get states(): readonly (readonly [name: string, state: ClaimState])[] {
    return Array.from(this.#claims, ([name, { state }]) => [name, state]);
  }

  /** Claims the names that are new, and withdraws those that are gone. Names are in lower case, and the first of equal ones counts. */
  setHosts(hosts: readonly Host[]): void {
    this.#lan.join();
    const addresses = new Map(hosts.toReversed().map(({ name, address }) => [name, address]));
    for (const [name, claim] of this.#claims) {
      if (addresses.get(name) === claim.host.address) continue;
      claim.withdraw();
      this.#claims.delete(name);
    }
    for (const host of hosts)
      if (!this.#claims.has(host.name))
        this.#claims.set(host.name, new HostClaim(host, { ...this.#options, lan: this.#lan, pace: this.#pace }));
  }

  /** Stops answering, without withdrawing the names. */
  close(): void {
    for (const claim of this.#claims.values()) claim.stop();
    this.#claims.clear();
    this.#lan.close();
  }

  #hear(bytes: Buffer, sender: Peer): void {
    // Nothing can be sent to port 0.
    if (sender.port === 0 || !includesAddress(this.#options.prefix, sender.address)) return;
    const packet = readHostPacket(bytes);
    if (packet === undefined) return;
    const names = new Set([...packet.questions, ...packet.answers, ...packet.proposals].map(({ name }) => name));
    for (const name of names) this.#claims.get(name)?.hear(packet, sender);
  }
}
