/** The ranges of cluster IPs and node ports for Services. */
import { parsePrefix } from "#lib/ipv4.ts";
import { type NumberRange, staticBandSize } from "./number-range.ts";

/** Returns a CIDR's usable addresses as numbers. The lowest are kept for manual assignment, as in KEP-3070. */
export function serviceAddresses(cidr: string): NumberRange {
  const prefix = parsePrefix(cidr) ?? { base: 0, bits: 32 };
  const size = 2 ** (32 - prefix.bits);
  return {
    first: prefix.base + 1,
    last: prefix.base + size - 2,
    staticCount: staticBandSize(size, { divisor: 16, least: 16, most: 256 }),
  };
}

const first = 30_000;
const last = 32_767;

/** The range of node ports. The lowest are kept for manual assignment, as in Kubernetes' KEP-3668. */
export const nodePorts: NumberRange = {
  first,
  last,
  staticCount: staticBandSize(last - first + 1, { divisor: 32, least: 16, most: 128 }),
};

export const nodePortsText = `${first}-${last}`;
