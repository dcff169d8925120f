/** The fleet's range of Service addresses, with the fixed addresses of the API and of DNS. */
import { addressAt, parsePrefix } from "#lib/ipv4.ts";

export const defaultServiceCidr = "10.43.0.0/16";

export interface ServiceRange {
  readonly cidr: string;
  /** The cluster IP of the `kubernetes` Service. Every voter's certificate is valid for it. */
  readonly apiAddress: string;
  /** The cluster IP of the DNS Service. */
  readonly dnsAddress: string;
}

/** Returns the Service range for `cidr`, with the addresses of the API and DNS. Throws if `cidr` is invalid. */
export function serviceRangeOf(cidr = defaultServiceCidr): ServiceRange {
  const prefix = parsePrefix(cidr);
  if (prefix === undefined) throw new Error(`not a prefix: ${cidr}`);
  return { cidr, apiAddress: addressAt(prefix, 1), dnsAddress: addressAt(prefix, 10) };
}

/** The Service range of fleets that were created without `--service-cidr`. */
export const defaultServiceRange = serviceRangeOf();
