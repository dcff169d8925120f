import { readFile } from "node:fs/promises";
import type { Socket } from "node:net";
import { parseAddress } from "#lib/ipv4.ts";

/**
 * Returns the number of unanswered TCP retransmissions for each peer, or 0 without a connection. A peer's kernel
 * acknowledges packets even while its processes are frozen.
 */
export async function countRetransmissions(
  peers: readonly string[],
  socketOf: (peer: string) => Socket | undefined,
): Promise<ReadonlyMap<string, number>> {
  const resent = await readRetransmissions();
  return new Map(
    peers.map((peer) => {
      const socket = socketOf(peer);
      return [peer, socket === undefined ? 0 : (resent.get(connectionKey(socket)) ?? 0)];
    }),
  );
}

/** Whether the connection is open, and the other machine has acknowledged what was sent on it. False if that is unknown. */
export async function isAcknowledged(socket: Socket | undefined): Promise<boolean> {
  return socket !== undefined && (await readRetransmissions()).get(connectionKey(socket)) === 0;
}

async function readRetransmissions(): Promise<ReadonlyMap<string, number>> {
  return parseRetransmissions(await readFile("/proc/self/net/tcp", "latin1").catch(() => ""));
}

function connectionKey({ localPort = 0, remoteAddress = "", remotePort = 0 }: Socket): string {
  return `${localPort} ${parseAddress(remoteAddress)} ${remotePort}`;
}

const established = "01";

/**
 * Parses the retransmission counts of the open connections in `/proc/net/tcp`, keyed by local port, remote address and
 * remote port. Unanswered window probes count too: the kernel tries those instead while it has no route to the peer.
 */
export function parseRetransmissions(text: string): ReadonlyMap<string, number> {
  const resent = new Map<string, number>();
  for (const line of text.split("\n")) {
    const [, local = "", remote = "", state, , , count = "", , probes = ""] = line.trim().split(/\s+/);
    if (state !== established) continue;
    const times = Number.parseInt(count, 16) + Number(probes);
    const [address = "", port = ""] = remote.split(":");
    // The kernel prints the address in little-endian byte order.
    const bytes = address.match(/../g)?.reverse().join("") ?? "";
    const localPort = Number.parseInt(local.split(":")[1] ?? "", 16);
    resent.set(`${localPort} ${Number.parseInt(bytes, 16)} ${Number.parseInt(port, 16)}`, times);
  }
  return resent;
}
