/** Applies the annotations of `contract/pod-names.ts` to the fields from which the agent writes a pod's files in /etc. */

import { resolveFieldRef } from "#agent/pod/downward-api.ts";
import { expandVariables } from "#agent/pod/expand.ts";
import { podHostname } from "#agent/pod/pod-files.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { BoardService } from "#api/services/board-service.ts";
import { clusterDomain, ownNamesAnnotation, searchDomainsAnnotation } from "#api/services/cluster-dns.ts";
import { isAddress } from "#lib/resolv-conf.ts";
import { annotationItems, listServiceAliases } from "../contract/annotations.ts";
import { listServiceNames } from "../contract/networks.ts";
import { hasPodField, podFieldPaths } from "../contract/pod-fields.ts";
import {
  domainNameAnnotation,
  extraHostsAnnotation,
  hostGateway,
  hostnameAnnotation,
  hostnameLengthMax,
  isHostname,
  isHostsName,
  nameServersAnnotation,
} from "../contract/pod-names.ts";
import { type OwnCopies, readOwnCopies } from "../contract/siblings.ts";

export interface NameFacts {
  readonly podAddress: string | undefined;
  readonly boardAddress: string | undefined;
  listServices(): Iterable<BoardService>;
}

interface HostAlias {
  readonly ip: string;
  readonly hostnames: string[];
}

/** Returns the pod with the changed fields. Any user can write the annotations, so invalid items are left out. */
export function changePodNames(pod: Pod, facts: NameFacts): Pod {
  const { metadata, spec } = pod;
  const hostname = annotationItems(metadata, hostnameAnnotation)
    .map((name) => expandHostname(name, pod))
    .find(isHostname);
  const nameservers = annotationItems(metadata, nameServersAnnotation).filter(isAddress);
  const hasOwnServers = nameservers.length > 0;
  const hostAliases = [
    ...listOwnNames(pod, hostname ?? podHostname(pod), facts),
    ...(spec.hostAliases ?? []),
    ...listExtraHosts(pod, facts),
  ];
  // As with Docker, an extra host replaces a service of the same name.
  const listed = hostAliases.flatMap(({ hostnames = [] }) => hostnames);
  return {
    ...pod,
    spec: {
      ...spec,
      ...(hostname !== undefined && { hostnameOverride: hostname }),
      ...(hasOwnServers && { dnsPolicy: "None", dnsConfig: { ...spec.dnsConfig, nameservers } }),
      hostAliases: [...hostAliases, ...(hasOwnServers ? listServiceHosts(pod, facts, listed) : [])],
    },
  };
}

/** Puts the pod's fields into the name. Nobody could know their length, so a name that becomes too long is cut. */
function expandHostname(name: string, pod: Pod): string {
  if (!hasPodField(name)) return name;
  const place = { hostAddress: undefined, podAddress: undefined, allocatable: {} };
  const fields = Object.entries(podFieldPaths).map(
    ([key, path]) => [key, resolveFieldRef(pod, place, path) ?? ""] as const,
  );
  return expandVariables(name, new Map(fields)).slice(0, hostnameLengthMax);
}

/** Lists the addresses that the pod finds for a service's name in lower case, by its search list or as its own name. */
export function findServiceAddresses(pod: Pod, name: string, facts: Omit<NameFacts, "boardAddress">): string[] {
  if (facts.podAddress !== undefined && annotationItems(pod.metadata, ownNamesAnnotation).includes(name))
    return [facts.podAddress];
  const hosts = listServiceHosts(pod, facts, []).filter(({ hostnames }) => hostnames.includes(name));
  return [...new Set(hosts.map(({ ip }) => ip))];
}

/** Lists the pod's full name before its short one, because `hostname -f` prints the first. */
function listOwnNames({ metadata }: Pod, hostname: string, { podAddress }: NameFacts): HostAlias[] {
  const domain = annotationItems(metadata, domainNameAnnotation).find(isHostsName);
  const full = domain === undefined ? hostname : `${hostname}.${domain}`;
  const [short = full] = full.split(".");
  return podAddress === undefined || short === full ? [] : [{ ip: podAddress, hostnames: [full, short] }];
}

function listExtraHosts({ metadata }: Pod, { boardAddress = "" }: NameFacts): HostAlias[] {
  return annotationItems(metadata, extraHostsAnnotation).flatMap((item) => {
    const [name = "", written = ""] = item.split("=");
    const ip = written === hostGateway ? boardAddress : written;
    return isHostsName(name) && isAddress(ip) ? [{ ip, hostnames: [name] }] : [];
  });
}

/** Lists the names that the pod would have found through its search list, without those in `listed`. */
function listServiceHosts(pod: Pod, facts: Pick<NameFacts, "listServices">, listed: readonly string[]): HostAlias[] {
  const { metadata } = pod;
  const copies = readOwnCopies([pod]);
  const services = Array.from(facts.listServices());
  const searched = annotationItems(metadata, searchDomainsAnnotation);
  const taken = new Set([...listed, ...annotationItems(metadata, ownNamesAnnotation)]);
  const hosts: HostAlias[] = [];
  for (const domain of searched.length > 0 ? searched : [`${metadata.namespace}.svc.${clusterDomain}`]) {
    const found = services
      .flatMap((service) => listHostsInDomain(service, domain, copies))
      .map(({ ip, hostnames }) => ({
        ip,
        hostnames: hostnames.filter((name) => isHostsName(name) && !taken.has(name)),
      }));
    hosts.push(...found.filter(({ hostnames }) => hostnames.length > 0));
    // As in DNS, the first domain that has a name hides that name in the later ones.
    for (const name of found.flatMap(({ hostnames }) => hostnames)) taken.add(name);
  }
  return hosts;
}

function listHostsInDomain(service: BoardService, domain: string, copies: OwnCopies): HostAlias[] {
  const { namespace, name, clusterIP, endpoints } = service;
  const hosts = listServiceNames(service, clusterDomain, copies)
    .filter((each) => each.domain === domain)
    .flatMap(({ names, addresses }) => addresses.map((ip) => ({ ip, hostnames: [...names] })));
  if (domain !== `${namespace}.svc.${clusterDomain}`) return hosts;
  const addresses = clusterIP ? [clusterIP] : endpoints.filter(({ ready }) => ready).map(({ address }) => address);
  return [...addresses.map((ip) => ({ ip, hostnames: [name, ...listServiceAliases(service)] })), ...hosts];
}
