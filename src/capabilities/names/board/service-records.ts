/** The DNS records of one Service, as defined by Kubernetes' specification of DNS-based service discovery (1.1.0). */

import type { BoardService, BoardServiceEndpoint } from "#api/services/board-service.ts";
import { listServiceAliases } from "#capabilities/compose/contract/annotations.ts";
import { listServiceNames } from "#capabilities/compose/contract/networks.ts";
import type { OwnCopies } from "#capabilities/compose/contract/siblings.ts";

/** A DNS record in zone file format, without TTL and class: `web.default.svc.cluster.local. A 10.43.0.7`. */
export type ZoneRecord = string;

const labelLengthMax = 63;
const nameLengthMax = 253;

export function serviceRecords(
  service: BoardService,
  domain: string,
  copies: OwnCopies = new Map(),
): readonly ZoneRecord[] {
  const own = recordsWithoutAliases(service, domain);
  const suffix = `${service.namespace}.svc.${domain}`;
  const start = `${service.name}.${suffix}. A `;
  const aliases = listServiceAliases(service).map((alias) => `${alias}.${suffix}`);
  const addresses = (alias: string) =>
    own.flatMap((record) => (record.startsWith(start) ? `${alias}. A ${record.slice(start.length)}` : []));
  return [...own, ...aliases.filter(isDomainName).flatMap(addresses), ...networkRecords(service, domain, copies)];
}

/** Builds the names of a Compose service on each of its networks, and for its siblings. */
function networkRecords(service: BoardService, clusterDomain: string, copies: OwnCopies): readonly ZoneRecord[] {
  return listServiceNames(service, clusterDomain, copies).flatMap(({ domain, names, addresses }) =>
    names
      .map((name) => `${name}.${domain}`)
      .filter(isDomainName)
      .flatMap((name) => addresses.map((address) => `${name}. A ${address}`)),
  );
}

function recordsWithoutAliases(service: BoardService, domain: string): readonly ZoneRecord[] {
  const name = `${service.name}.${service.namespace}.svc.${domain}.`;
  const { type, clusterIP, externalName = "", ports } = service;
  if (type === "ExternalName") {
    const target = externalName.replace(/\.$/, "").toLowerCase();
    return isDomainName(target) ? [`${name} CNAME ${target}.`] : [];
  }
  if (clusterIP === undefined) return headlessRecords(service, name);
  return [
    `${name} A ${clusterIP}`,
    ...ports.flatMap((port) => buildSrvRecord(port, name, name)),
    `${toReverseDnsName(clusterIP)} PTR ${name}`,
    ...namedEndpointRecords(service, name),
  ];
}

/**
 * The ready pods that have a host name of their own, such as those of a StatefulSet. The specification asks for these
 * names in headless Services only, but Kubernetes' name servers answer them in every Service, and programs rely on it.
 */
function namedEndpointRecords({ endpoints }: BoardService, name: string): readonly ZoneRecord[] {
  return endpoints.flatMap(({ ready, hostname, address }) => {
    if (!ready || hostname === undefined) return [];
    const own = `${hostname}.${name}`;
    return [`${own} A ${address}`, `${toReverseDnsName(address)} PTR ${own}`];
  });
}

/** Builds the records of a headless Service. Without a ready endpoint there are none, so the name does not exist. */
function headlessRecords({ endpoints }: BoardService, name: string): readonly ZoneRecord[] {
  return endpoints
    .filter(({ ready }) => ready)
    .flatMap((endpoint) => {
      const { address, ports } = endpoint;
      const own = `${endpointLabel(endpoint)}.${name}`;
      return [
        `${name} A ${address}`,
        `${own} A ${address}`,
        ...ports.flatMap((port) => buildSrvRecord(port, name, own)),
        `${toReverseDnsName(address)} PTR ${own}`,
      ];
    });
}

/** Builds the SRV record of a port. Unnamed ports get none. */
function buildSrvRecord(
  port: { readonly name: string; readonly protocol: string; readonly port: number },
  name: string,
  target: string,
): readonly ZoneRecord[] {
  return port.name === ""
    ? []
    : [`_${port.name}._${port.protocol.toLowerCase()}.${name} SRV 0 100 ${port.port} ${target}`];
}

function endpointLabel({ hostname, address }: BoardServiceEndpoint): string {
  return hostname ?? address.replaceAll(".", "-");
}

function toReverseDnsName(address: string): string {
  return `${address.split(".").reverse().join(".")}.in-addr.arpa.`;
}

/** Whether a name without its final dot is valid in a zone. Users can write anything as `externalName`. */
export function isDomainName(name: string): boolean {
  const labels = name.split(".");
  return (
    name.length <= nameLengthMax &&
    labels.every((label) => /^[a-z0-9_-]+$/.test(label) && label.length <= labelLengthMax)
  );
}
