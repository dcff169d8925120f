/** Decides which LoadBalancer Services are served on the boards' own addresses: one Service for each port. Pure. */

import type { Service } from "#api/kinds/service.ts";
import { servicePortKeys } from "#api/services/service-port-keys.ts";
import { compareByAge } from "./address-wishes.ts";

export interface HeldPorts {
  /** The ports on which the boards' Ingress proxies listen. */
  readonly ingress: ReadonlySet<number>;
  /** The ports that boards never forward to a Service, so that no Service can lock out users and other boards. */
  readonly kept: ReadonlySet<number>;
}

export interface PortConflict {
  /** The reason for the Event. */
  readonly reason: string;
  /** Whether the Service is still served on its other ports. */
  readonly isServed: boolean;
}

const remedy =
  "choose another port, or give the fleet a range of addresses for Services in the ConfigMap kube-system/load-balancer";

/** Returns the port conflicts by Service uid. A Service that already has an address wins; otherwise the oldest. */
export function findPortConflicts(services: readonly Service[], held: HeldPorts): ReadonlyMap<string, PortConflict> {
  const conflicts = new Map<string, PortConflict>();
  const holders = new Map<string, string>();
  const isShown = ({ status }: Service) => (status.loadBalancer.ingress ?? []).length > 0;
  const ordered = services.toSorted(
    (one, other) => Number(isShown(other)) - Number(isShown(one)) || compareByAge(one, other),
  );
  for (const service of ordered) {
    const { uid = "", namespace, name } = service.metadata;
    const refuse = (port: string, holder: string, isServed = false) =>
      conflicts.set(uid, { reason: `port ${port} of the boards' addresses belongs to ${holder}: ${remedy}`, isServed });
    const ports = servicePortKeys(service);
    const taken = ports.find((port) => holders.has(port));
    const ofSites = ports.find((port) => port.endsWith("/TCP") && held.ingress.has(Number.parseInt(port, 10)));
    const forwarded = ports.filter((port) => !held.kept.has(Number.parseInt(port, 10)));
    const kept = ports.find((port) => !forwarded.includes(port));
    if (taken !== undefined) refuse(taken, `the Service ${holders.get(taken)}`);
    else if (ofSites !== undefined && !isShown(service)) refuse(ofSites, "the Ingresses");
    else if (kept !== undefined)
      refuse(kept, "the boards themselves, for SSH or the fleet's own traffic", forwarded.length > 0);
    if (conflicts.get(uid)?.isServed !== false) for (const port of forwarded) holders.set(port, `${namespace}/${name}`);
  }
  return conflicts;
}
