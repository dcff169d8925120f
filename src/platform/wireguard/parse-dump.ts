import type { TunnelPeer, TunnelTraffic } from "#network/ports.ts";

/**
 * Parses the peers in `wg show <interface> dump` (wg(8)). Each line after the first has, separated by tabs: public key,
 * preshared key, endpoint, allowed IPs, latest handshake, bytes received, bytes sent, keepalive.
 */
export function parseDump(text: string): TunnelPeer[] {
  return peerLines(text).map((line) => {
    const [publicKey = "", , endpoint, allowedIps, handshake, received, sent, keepalive] = line.split("\t");
    const seconds = Number(keepalive);
    return {
      publicKey,
      endpoint: endpoint === "(none)" ? undefined : endpoint,
      allowedIps: allowedIps === undefined || allowedIps === "(none)" ? [] : allowedIps.split(","),
      keepaliveSeconds: Number.isInteger(seconds) ? seconds : undefined,
      handshakeSeconds: Number(handshake) > 0 ? Number(handshake) : undefined,
      receivedBytes: Number(received ?? 0),
      sentBytes: Number(sent ?? 0),
    };
  });
}

/** Parses the handshake times and byte counters from the output of `wg show <interface> dump`. */
export function parseTraffic(text: string): TunnelTraffic[] {
  return peerLines(text).map((line) => {
    const [publicKey = "", , endpoint, , handshake, received, sent] = line.split("\t");
    const seconds = Number(handshake);
    return {
      publicKey,
      endpoint: endpoint === "(none)" ? undefined : endpoint,
      handshakeSeconds: seconds > 0 ? seconds : undefined,
      receivedBytes: Number(received ?? 0),
      sentBytes: Number(sent ?? 0),
    };
  });
}

/** Returns the peers' lines of a dump, without the interface's line and without warnings. */
function peerLines(text: string): string[] {
  return text
    .split("\n")
    .filter((line) => line.includes("\t"))
    .slice(1)
    .filter((line) => line.split("\t").length >= 8);
}
