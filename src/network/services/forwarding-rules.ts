/** Which of a Service's addresses and ports this board forwards. */
import { addressAt, includesAddress, parsePrefix } from "../../lib/ipv4.ts";

export interface ForwardingRules {
  readonly isClusterAddress: (address: string) => boolean;
  /** Cluster addresses with rules of their own: those of the API and of the name server. */
  readonly routedElsewhere: ReadonlySet<string>;
  /**
   * Ports that a board keeps on its own addresses even if a load balancer asks for them: those of its fleet, and SSH.
   */
  readonly keptPorts: ReadonlySet<number>;
}

/** Throws if `serviceCidr` is not a prefix. */
export function forwardingRules(serviceCidr: string, keptPorts: Iterable<number>): ForwardingRules {
  const services = parsePrefix(serviceCidr);
  if (services === undefined) throw new Error(`not a prefix: ${serviceCidr}`);
  return {
    isClusterAddress: (address) => includesAddress(services, address),
    routedElsewhere: new Set([1, 10].map((index) => addressAt(services, index))),
    keptPorts: new Set(keptPorts),
  };
}
