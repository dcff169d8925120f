/** How Services record the Compose networks of their pods, for the API server, the leader and the boards. */

import { z } from "zod";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import type { BoardService } from "#api/services/board-service.ts";
import { rankEndpoints } from "#api/services/usable-endpoints.ts";
import { hashName } from "#lib/hash-name.ts";
import { type Annotated, networksAnnotation } from "./annotations.ts";
import { formatSiblingDomain, listOwnSiblingGroups, type OwnCopies } from "./siblings.ts";

const networkSchema = z.object({
  /** The name that Docker would give the network, such as `home_default`. */
  name: z.string().min(1).max(253),
  /** `project`: a network without `name:` and `external:`. It always belongs to the Service's own namespace. */
  scope: z.enum(["project", "named", "external"]),
  internal: z.boolean().optional(),
  /** The pod's names on this network, in lower case. */
  aliases: z.array(z.string().regex(/^[a-z\d_.-]{1,253}$/)).max(256),
});
export type RequestedNetwork = z.infer<typeof networkSchema>;

const requestSchema = z.object({
  networks: z.array(networkSchema).max(64),
  /** Docker's names of the pod's containers. */
  containers: z.array(z.string()).optional(),
  /** The container of another project whose network the pod uses instead of its own. */
  networkOf: z.string().optional(),
  /** Whether the service's name leads to another project's service in the namespace's domain. */
  isRenamed: z.boolean().optional(),
});
export type NetworkRequest = z.infer<typeof requestSchema>;
export const networkRequest = defineJsonAnnotation(networksAnnotation, requestSchema);

/** Whether the request may concern other namespaces. */
export function isSharing({ networks, networkOf }: NetworkRequest): boolean {
  return networkOf !== undefined || networks.some(({ scope }) => scope !== "project");
}

const grantSchema = z.object({
  /** Each network with the namespace that it belongs to. Networks of equal names in two namespaces are separate. */
  networks: z.array(
    z.object({
      name: z.string(),
      namespace: z.string(),
      /** Distinguishes the namespace from a later one with the same name. */
      namespaceUid: z.string().optional(),
      internal: z.boolean(),
    }),
  ),
  /** Whether the request came from a user who may create pods only in some namespaces. */
  isByLimitedUser: z.boolean().optional(),
  /** The namespace of the container that `networkOf` names. */
  containerIn: z.string().optional(),
});
export type NetworkGrant = z.infer<typeof grantSchema>;
export type GrantedNetwork = NetworkGrant["networks"][number];

/** On a Service with `bramble.io/networks`, written only by the API server: the namespace of each network, as JSON. */
export const networkGrant = defineJsonAnnotation("bramble.io/granted-networks", grantSchema);

export interface Membership extends Omit<NetworkRequest, "networks">, Omit<NetworkGrant, "networks"> {
  readonly networks: readonly (RequestedNetwork & GrantedNetwork)[];
}

/** Caches the result for each set of annotations. Objects are immutable, and each pod reads those of many Services. */
const known = new WeakMap<object, Membership>();

/** Combines a Service's request with the API server's grant; undefined if one of them is missing. */
export function readMembership({ annotations }: Annotated): Membership | undefined {
  if (annotations === undefined) return undefined;
  const before = known.get(annotations);
  if (before !== undefined) return before;
  const request = networkRequest.read({ metadata: { annotations } }).value;
  const grant = networkGrant.read({ metadata: { annotations } }).value;
  if (request === undefined || grant === undefined) return undefined;
  const networks = request.networks.flatMap((network) => {
    const granted = grant.networks.find(({ name }) => name === network.name);
    return granted === undefined ? [] : { ...network, ...granted };
  });
  const membership = { ...request, ...grant, networks };
  known.set(annotations, membership);
  return membership;
}

/** Whether Docker would give the network this name in a project that has the name of its namespace. */
export function isNamedAfterNamespace({ name, namespace }: GrantedNetwork): boolean {
  return name.replaceAll("_", "-").startsWith(`${namespace}-`);
}

/** Whether a Service is on an external network such as `shop_default`, which may yet be declared in another namespace. */
export function mayAwaitNetworkOwner(service: Annotated): boolean {
  return (readMembership(service)?.networks ?? []).some(
    (network) => network.scope === "external" && network.name.includes("_") && !isNamedAfterNamespace(network),
  );
}

/** Ends the name of the NetworkPolicy that opens a service to the networks of its own project. */
export const projectPolicySuffix = "-networks";

/** Identifies a network in the fleet. */
export function formatNetworkKey({ namespace, name }: GrantedNetwork): string {
  return `${namespace}/${name}`;
}

/** The DNS domain with the names of a network's members. It is short, because musl limits the search list's length. */
export function formatNetworkDomain({ namespace, name }: GrantedNetwork, clusterDomain: string): string {
  return `n-${hashName(name).slice(-8)}.${namespace}.svc.${clusterDomain}`;
}

/** Lists the names of a service on one of its networks. As with Docker, each is also `NAME.NETWORK`. */
export function listMemberNames({ name, aliases }: RequestedNetwork): string[] {
  return aliases.flatMap((alias) => [alias, `${alias}.${name.toLowerCase()}`]);
}

/** Lists Swarm's `tasks.NAME` for a service on one of its networks. Those names lead to all its pods. */
function listTaskNames({ aliases }: RequestedNetwork, { containers = [] }: Membership): string[] {
  // The first alias is the service's name, which may be its `container_name` too.
  return aliases.filter((alias, index) => index === 0 || !containers.includes(alias)).map((alias) => `tasks.${alias}`);
}

/** Lists the names of a Compose service in each of the domains for search lists, with the addresses that they lead to. */
export function listServiceNames(
  service: BoardService,
  clusterDomain: string,
  copies: OwnCopies,
): readonly NamesInDomain[] {
  const { namespace, clusterIP, endpoints } = service;
  const membership = readMembership(service);
  const pods = rankEndpoints(endpoints).map(({ address }) => address);
  const onNetworks = membership?.networks.flatMap((network) => {
    const domain = formatNetworkDomain(network, clusterDomain);
    return [
      { domain, names: listMemberNames(network), addresses: listMemberAddresses(service) },
      { domain, names: listTaskNames(network, membership), addresses: pods },
    ];
  });
  // These exist also without a pod. Otherwise the search would go on, and find the pods of other boards.
  const forSiblings = listOwnSiblingGroups(service, copies).flatMap(({ callers, names }) =>
    callers.map((caller) => ({
      domain: formatSiblingDomain(namespace, caller, clusterDomain),
      names,
      addresses: clusterIP === undefined ? [] : [clusterIP],
    })),
  );
  const tasks = { domain: `${namespace}.svc.${clusterDomain}`, names: [`tasks.${service.name}`], addresses: pods };
  return [...(onNetworks ?? []), ...forSiblings, ...(service.isComposeName ? [tasks] : [])];
}

interface NamesInDomain {
  readonly domain: string;
  readonly names: readonly string[];
  readonly addresses: readonly string[];
}

/** Lists the addresses of a service on its networks. As with Docker, there are none while it has no pod. */
function listMemberAddresses(service: BoardService): readonly string[] {
  const { clusterIP, allPorts } = service;
  const pods = rankEndpoints(service.endpoints);
  // Without an answer here, the search would go on to the namespace's domain, and find the other project's service.
  if (pods.length === 0) return clusterIP !== undefined && readMembership(service)?.isRenamed ? [clusterIP] : [];
  // Pods that were added by scaling have no lasting address, so the names also lead to their own ones.
  return clusterIP === undefined || allPorts === undefined
    ? pods.map(({ address }) => address)
    : [clusterIP, ...pods.slice(allPorts.count).flatMap(({ address, serving }) => (serving ? address : []))];
}
