import { readFile } from "node:fs/promises";
import type { Socket } from "node:net";
import { parseAddress } from "../../../lib/ipv4.ts";

/**
 * Returns the number of unanswered TCP retransmissions for each peer, or 0 without a connection. A peer's kernel
 * acknowledges packets even while its processes are frozen.
 */
export async function countRetransmissions(
  peers: readonly string[],
  socketOf: (peer: string) => Socket | undefined,
  ownNet = "/proc/self/net",
): Promise<ReadonlyMap<string, number>> {
  const resent = parseRetransmissions(await readFile(`${ownNet}/tcp`, "latin1").catch(() => ""));
  return new Map(
    peers.map((peer) => {
      const socket = socketOf(peer);
      return [peer, socket === undefined ? 0 : (resent.get(connectionKey(socket)) ?? 0)];
    }),
  );
}

function connectionKey({ localPort = 0, remoteAddress = "", remotePort = 0 }: Socket): string {
  return `${localPort} ${parseAddress(remoteAddress)} ${remotePort}`;
}

/** Parses the retransmission counts in `/proc/net/tcp`, keyed by local port, remote address and remote port. */
export function parseRetransmissions(text: string): ReadonlyMap<string, number> {
  const resent = new Map<string, number>();
  for (const line of text.split("\n")) {
    const [, local = "", remote = "", , , , count = ""] = line.trim().split(/\s+/);
    const times = Number.parseInt(count, 16);
    if (!(times > 0)) continue;
    const [address = "", port = ""] = remote.split(":");
    // The kernel prints the address in little-endian byte order.
    const bytes = address.match(/../g)?.reverse().join("") ?? "";
    const localPort = Number.parseInt(local.split(":")[1] ?? "", 16);
    resent.set(`${localPort} ${Number.parseInt(bytes, 16)} ${Number.parseInt(port, 16)}`, times);
  }
  return resent;
}
