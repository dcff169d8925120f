/** A multicast DNS socket on the LAN of one of the board's addresses, shared with other programs. */
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { hasErrorCode, messageOf, OperationalError } from "../../lib/errors.ts";

/**
 * Link-local, so that no router passes it on and no switch holds it back (RFC 4541 §2.1.2), and open in the usual firewalls.
 */
const group = "224.0.0.251";
const port = 5353;
/** RFC 6762 §11 */
const hops = 255;

export interface Lan {
  /** What cannot be sent now is lost. */
  send(packet: Buffer): void;
  /** Makes sure that the LAN is heard: an interface that was away has forgotten who listens there. */
  join(): void;
  close(): void;
}

export type HearPacket = (packet: Buffer, sender: string) => void;
/** Resolves with undefined while the board has no address there. Rejects where another program has the port for itself. */
export type OpenLan = (hear: HearPacket) => Promise<Lan | undefined>;

export function lanOf(address: string): OpenLan {
  return async (hear) => {
    if (address.startsWith("127.")) return undefined;
    // Avahi, systemd-resolved and browsers share the port in the same way.
    const socket = createSocket({ type: "udp4", reuseAddr: true });
    // Bound to the group, it takes none of the answers that are for another program alone.
    socket.bind({ address: group, port });
    try {
      await once(socket, "listening");
    } catch (cause) {
      socket.close();
      throw new OperationalError(`UDP port ${port} cannot be shared (${messageOf(cause)})`, { cause });
    }
    socket.on("error", () => {});
    if (!join(socket, address)) {
      socket.close();
      return undefined;
    }
    socket.on("message", (packet, { address: sender }) => hear(packet, sender));
    return {
      send: (packet) => socket.send(packet, port, group, () => {}),
      join: () => void join(socket, address),
      close: () => socket.close(),
    };
  };
}

/** Returns whether the board has the address. */
function join(socket: Socket, address: string): boolean {
  try {
    socket.setMulticastInterface(address);
    socket.setMulticastTTL(hops);
    // Voters on this board itself need not be found.
    socket.setMulticastLoopback(false);
    socket.addMembership(group, address);
    return true;
  } catch (error) {
    // It listens there already.
    return hasErrorCode(error, "EADDRINUSE");
  }
}
