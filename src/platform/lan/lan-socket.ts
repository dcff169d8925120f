/** A multicast DNS socket on the LAN of one of the board's addresses, shared with other programs. */
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { hasErrorCode, messageOf, OperationalError } from "#lib/errors.ts";

/** The mDNS group. Routers do not forward it; switches (RFC 4541 §2.1.2) and common firewalls let it pass. */
const group = "224.0.0.251";
export const mdnsPort = 5353;
/** The IP TTL of mDNS packets (RFC 6762 §11). */
const hops = 255;

export interface Peer {
  readonly address: string;
  readonly port: number;
}

export interface Lan {
  /** Sends a packet, by default to the whole LAN, or drops it if it cannot be sent now. */
  send(packet: Buffer, to?: Peer): void;
  /** Joins the multicast group again, because an interface loses its memberships when it disappears. */
  join(): void;
  close(): void;
}

export type HearPacket = (packet: Buffer, sender: string, port: number) => void;
/** Opens the socket. Returns undefined if the board lacks the address; rejects if another program blocks the port. */
export type OpenLan = (hear: HearPacket) => Promise<Lan | undefined>;

/** With `reachesOwnBoard`, the board's other programs hear the socket's packets, and so does the socket itself. */
export function createLanOpener(address: string, { reachesOwnBoard = false } = {}): OpenLan {
  return async (hear) => {
    if (address.startsWith("127.")) return undefined;
    // Avahi, systemd-resolved and browsers share the port in the same way.
    const socket = createSocket({ type: "udp4", reuseAddr: true });
    // Bind to the group address, so that the socket does not take unicast replies meant for other programs.
    socket.bind({ address: group, port: mdnsPort });
    try {
      await once(socket, "listening");
    } catch (cause) {
      socket.close();
      throw new OperationalError(`UDP port ${mdnsPort} cannot be shared (${messageOf(cause)})`, { cause });
    }
    socket.on("error", () => {});
    if (!joinMulticastGroup(socket, address)) {
      socket.close();
      return undefined;
    }
    socket.setTTL(hops);
    socket.setMulticastLoopback(reachesOwnBoard);
    socket.on("message", (packet, { address: sender, port }) => hear(packet, sender, port));
    return {
      send: (packet, to) => socket.send(packet, to?.port ?? mdnsPort, to?.address ?? group, () => {}),
      join: () => void joinMulticastGroup(socket, address),
      // A send looks its address up first, so closing at once would drop the last packets.
      close: () => void setImmediate(() => socket.close()),
    };
  };
}

/** Joins the multicast group on the interface with `address`. Returns false if the board lacks that address. */
function joinMulticastGroup(socket: Socket, address: string): boolean {
  try {
    socket.setMulticastInterface(address);
    socket.setMulticastTTL(hops);
    socket.addMembership(group, address);
    return true;
  } catch (error) {
    // EADDRINUSE means that the socket is already in the group.
    return hasErrorCode(error, "EADDRINUSE");
  }
}
