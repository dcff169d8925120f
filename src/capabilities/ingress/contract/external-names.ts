/** Follows the names of ExternalName Services, which may lead to other Services of the fleet. */
import { clusterDomain } from "#api/services/cluster-dns.ts";

export interface ServiceName {
  readonly namespace: string;
  readonly name: string;
}

/** Returns the `externalName` of the Service `<namespace>/<name>`, if it has one. */
export type ExternalNames = (key: string) => string | undefined;

/** The longest chain of ExternalNames that is followed. The board's DNS server stops even earlier. */
const stepsMax = 16;
const serviceZone = `.svc.${clusterDomain}`;

/** Returns the chain of DNS names that begins at `host` and follows ExternalName Services. */
export function followExternalNames(host: string, externalNames: ExternalNames): readonly string[] {
  const names: string[] = [];
  let next: string | undefined = host;
  while (next !== undefined && names.length < stepsMax) {
    const name: string = next.toLowerCase().replace(/\.$/, "");
    const service = serviceOfHost(name);
    names.push(name);
    next = service && externalNames(`${service.namespace}/${service.name}`);
  }
  return names;
}

/** Returns the Service of a name such as `web.shop.svc.cluster.local`, or of the name of one of its pods. */
export function serviceOfHost(host: string): ServiceName | undefined {
  if (!host.endsWith(serviceZone)) return undefined;
  const [namespace = "", name = ""] = host.slice(0, -serviceZone.length).split(".").reverse();
  return { namespace, name };
}
