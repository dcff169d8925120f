/** The interfaces through which a board answers for addresses on its LAN; implemented in `platform`. */

/** The virtual interface that holds the addresses. The kernel answers for them on every LAN of the board. */
export const lanAddressLink = "bramble-lan";

/** Another machine that answers for an address. */
export interface Answerer {
  /** The MAC address, such as `52:54:00:12:34:56`. */
  readonly hardwareAddress: string;
  readonly isBoard: boolean;
}

export interface LanAnswers {
  /** Addresses for which the kernel still answers, from an earlier process. */
  held(): Promise<readonly string[]>;
  /** Makes the kernel answer for these addresses for the next two minutes. Returns those that were newly added. */
  hold(addresses: readonly string[]): Promise<readonly string[]>;
  release(addresses: readonly string[]): Promise<void>;
  /** Makes sure that ARP requests for held addresses reach the kernel on these links, and restores all others. */
  listenOn(links: readonly string[]): Promise<void>;
  /**
   * Ends the UDP flows to these addresses that no Service forwards. The kernel applies rules only to a flow's first
   * packet, and the rules depend on whether the board holds the address.
   */
  cutOlderFlows(addresses: readonly string[]): Promise<void>;
  /** Announces to all machines on the LAN that this board now has the address. */
  announce(address: string, link: string): Promise<void>;
  /**
   * Asks the LAN for the address. Undefined if no other machine has answered in 0.9 s. `boards` are the other boards'
   * addresses.
   */
  whoAnswers(address: string, link: string, boards: readonly string[]): Promise<Answerer | undefined>;
}

/** Addresses that a board holds, with the term of each. */
export type Advertisement = Readonly<Record<string, number>>;

/** Datagrams between the boards of a LAN, which may be lost. */
export interface Advertisements {
  send(to: string, advertisement: Advertisement): void;
  close(): void;
}
