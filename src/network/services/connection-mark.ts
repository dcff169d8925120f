/**
 * The mark that the kernel keeps for every connection to a Service. It is computed from the Service, so that the same
 * Services have the same marks after a restart.
 *
 *     0xb7 | 1 bit: this board's endpoints only | 1 bit: UDP | 6 bits: port index | last 16 bits of the cluster address
 */
import type { ServiceProtocol } from "#api/services/board-service.ts";
import { hostPortsMax, markedPortsMax } from "#api/services/port-limits.ts";
import { parseAddress } from "#lib/ipv4.ts";

/** Matches the connections of all Services, as in `ct mark and <mask> == <value>`. */
export const serviceMark = { mask: "0xff000000", value: "0xb7000000" } as const;

const localBit = 0x80;
const udpBit = 0x40;

export interface MarkedPool {
  /** The Service's cluster address as a number. */
  readonly clusterAddress: number;
  readonly protocol: ServiceProtocol;
  /** The index among the Service's UDP ports, or among its other ports. */
  readonly index: number;
  readonly isLocal: boolean;
}

export function connectionMark({ clusterAddress, protocol, index, isLocal }: MarkedPool): string {
  const pool = (isLocal ? localBit : 0) + (protocol === "UDP" ? udpBit : 0) + index;
  return `0xb7${formatHex(pool, 2)}${formatHex(clusterAddress % 65_536, 4)}`;
}

/**
 * The mark for the pod's host port with this `index`. Its port index is one that no Service uses. In place of a cluster
 * address, it contains the last byte of the pod's address.
 */
export function hostPortMark(podAddress: string, protocol: ServiceProtocol, index: number): string {
  const clusterAddress = ((parseAddress(podAddress) ?? 0) % 256) * hostPortsMax + index;
  return connectionMark({ clusterAddress, protocol, index: markedPortsMax, isLocal: true });
}

/** The mark of all connections to fixed addresses. Its port index is that of host ports, which also set the local bit. */
export const fixedAddressMark = connectionMark({
  clusterAddress: 0,
  protocol: "TCP",
  index: markedPortsMax,
  isLocal: false,
});

/** The mark for an address that forwards every port. Only host ports have the same port index, and they are local. */
export function allPortsMark(clusterAddress: number): string {
  return connectionMark({ clusterAddress, protocol: "TCP", index: markedPortsMax, isLocal: false });
}

export function isMarkOfUdp(mark: string): boolean {
  return (Number.parseInt(mark.slice(4, 6), 16) & udpBit) !== 0;
}

function formatHex(value: number, digits: number): string {
  return value.toString(16).padStart(digits, "0");
}
