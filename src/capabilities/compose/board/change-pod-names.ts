/** Applies the annotations of `contract/pod-names.ts` to the fields from which the agent writes a pod's files in /etc. */

import { podHostname } from "../../../agent/pod/pod-files.ts";
import type { Pod } from "../../../api/kinds/pod.ts";
import type { BoardService } from "../../../api/services/board-service.ts";
import { isAddress } from "../../../lib/resolv-conf.ts";
import { annotationItems, listServiceAliases } from "../contract/annotations.ts";
import {
  domainNameAnnotation,
  extraHostsAnnotation,
  hostGateway,
  hostnameAnnotation,
  isHostname,
  isHostsName,
  nameServersAnnotation,
} from "../contract/pod-names.ts";

export interface NameFacts {
  readonly podAddress: string | undefined;
  readonly boardAddress: string | undefined;
  readonly services: Iterable<BoardService>;
}

interface HostAlias {
  readonly ip: string;
  readonly hostnames: string[];
}

/** Returns the pod with the changed fields. Any user can write the annotations, so invalid items are left out. */
export function changePodNames(pod: Pod, facts: NameFacts): Pod {
  const { metadata, spec } = pod;
  const hostname = annotationItems(metadata, hostnameAnnotation).find(isHostname);
  const nameservers = annotationItems(metadata, nameServersAnnotation).filter(isAddress);
  const hasOwnServers = nameservers.length > 0;
  const hostAliases = [
    ...listOwnNames(pod, hostname ?? podHostname(pod), facts),
    ...(spec.hostAliases ?? []),
    ...listExtraHosts(pod, facts),
  ];
  // As with Docker, an extra host replaces a service of the same name.
  const taken = new Set(hostAliases.flatMap(({ hostnames = [] }) => hostnames));
  return {
    ...pod,
    spec: {
      ...spec,
      ...(hostname !== undefined && { hostnameOverride: hostname }),
      ...(hasOwnServers && { dnsPolicy: "None", dnsConfig: { ...spec.dnsConfig, nameservers } }),
      hostAliases: [...hostAliases, ...(hasOwnServers ? listServiceHosts(pod, facts, taken) : [])],
    },
  };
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

/** Lists the names that the board's name server would have answered, without those in `taken`. */
function listServiceHosts({ metadata }: Pod, { services }: NameFacts, taken: ReadonlySet<string>): HostAlias[] {
  return Array.from(services)
    .filter(({ namespace }) => namespace === metadata.namespace)
    .flatMap((service) => {
      const { name, clusterIP, endpoints } = service;
      const hostnames = [name, ...listServiceAliases(service)].filter((each) => isHostsName(each) && !taken.has(each));
      const addresses = clusterIP ? [clusterIP] : endpoints.filter(({ ready }) => ready).map(({ address }) => address);
      return hostnames.length === 0 ? [] : addresses.map((ip) => ({ ip, hostnames }));
    });
}
