/**
 * Decides how large the packets to a peer may be. On a LAN the interface's MTU says so. Beyond a router the smallest link of
 * the path decides (PPPoE, LTE, a provider's tunnel), and the messages that would report it are often filtered.
 */
import { includesAddress, parseNetwork } from "#lib/ipv4.ts";
import { type InterfaceAddress, mtuBytes } from "../ports.ts";

/** WireGuard's maximum overhead per packet. */
const tunnelBytes = 80;
/** The MTU for paths through a router. With WireGuard's overhead, it still fits mobile networks. */
export const routedMtuBytes = 1280;
/** The MTU of Tailscale, and the smallest that IPv6 allows. */
const vpnMtuBytesMin = 1280;

/** Returns the MTU for a peer. `endpoint` is undefined if the path is unknown. */
export function pathMtu(endpoint: string | undefined, addresses: readonly InterfaceAddress[]): number {
  const remote = endpoint?.split(":")[0] ?? "";
  const onLan = addresses.find(({ address, bits }) => {
    const lan = parseNetwork(`${address}/${bits}`);
    return lan !== undefined && includesAddress(lan, remote);
  });
  if (onLan !== undefined) return Math.min(mtuBytes, onLan.mtu - tunnelBytes);
  // The path may lead through another VPN on this board.
  const ofInterfaces = addresses.filter(({ mtu }) => mtu >= vpnMtuBytesMin).map(({ mtu }) => mtu - tunnelBytes);
  return Math.min(routedMtuBytes, ...ofInterfaces);
}
