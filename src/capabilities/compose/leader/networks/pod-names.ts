/** Computes the name settings that a voter adds to a Compose service's pod when it sends the pod to its board. */
import type { Pod } from "#api/kinds/pod.ts";
import type { Service } from "#api/kinds/service.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { readAllPorts } from "#api/services/all-ports.ts";
import { clusterDomain, ownNamesAnnotation, searchDomainsAnnotation } from "#api/services/cluster-dns.ts";
import { appNameLabel } from "../../contract/annotations.ts";
import { formatNetworkDomain, formatNetworkKey } from "../../contract/networks.ts";
import { boardJobCaller, formatSiblingDomain, readSiblingGroups } from "../../contract/siblings.ts";
import { isPodOfMember, listMembers, type Member } from "./members.ts";

/** The space for these domains in the search list. musl ignores a list of more than 256 characters. */
const domainsLengthMax = 180;

/** Returns the annotations for the pod; undefined if it needs none. `services` are those of its namespace. */
export function planPodNames(pod: Pod, services: readonly Service[]): Readonly<Record<string, string>> | undefined {
  const members = listMembers(services);
  const own = members.find((member) => isPodOfMember(pod, member));
  const { namespace = "", labels } = pod.metadata;
  const app = labels?.[appNameLabel] ?? "";
  const caller = controllerOf(pod)?.kind === "BoardJob" ? boardJobCaller : app;
  const local = services.filter(({ metadata }) =>
    readSiblingGroups(metadata).some(({ callers }) => callers.includes(caller)),
  );
  const first = local.length === 0 ? [] : [formatSiblingDomain(namespace, caller, clusterDomain)];
  if (own === undefined || own.networks.length === 0)
    return local.length === 0
      ? undefined
      : { [searchDomainsAnnotation]: [...first, `${namespace}.svc.${clusterDomain}`].join(",") };
  // A program may listen at its service's name, which must then be the pod's own address.
  const isOwnName =
    readAllPorts(own.service.metadata.annotations)?.count === 1 ||
    local.some(({ spec }) => spec.selector?.[appNameLabel] === caller);
  const names = new Set(own.networks.flatMap(({ aliases }) => aliases));
  return {
    [searchDomainsAnnotation]: listSearchDomains(own, first, members, services).join(","),
    ...(isOwnName && { [ownNamesAnnotation]: [...names].join(",") }),
  };
}

/** `first` come before the domains of the networks, and are never left out. */
function listSearchDomains(
  own: Member,
  first: readonly string[],
  members: readonly Member[],
  services: readonly Service[],
): readonly string[] {
  const namespaceDomain = `${own.namespace}.svc.${clusterDomain}`;
  // The project's own networks come first, so that another project cannot take over a name such as `db`.
  const ofNetworks = own.networks
    .toSorted((one, other) => Number(other.scope === "project") - Number(one.scope === "project"))
    .map((network) => formatNetworkDomain(network, clusterDomain));
  const domains = [...first, ...ofNetworks];
  const joined = new Set(own.networks.map(formatNetworkKey));
  const isStranger = ({ networks }: Member) => !networks.some((each) => joined.has(formatNetworkKey(each)));
  const apps = new Set<string | undefined>(members.map(({ app }) => app));
  const hasPlainServices = services.some(({ spec }) => !apps.has(spec.selector?.[appNameLabel]));
  // The namespace's domain would reveal the services of other networks, but Services of manifests have no other one.
  if (members.some(isStranger) && !hasPlainServices && domains.join(" ").length <= domainsLengthMax) return domains;
  // If the list is too long, leave out the project's own networks first: the namespace's domain has their names.
  const all = [...domains, namespaceDomain];
  if (all.join(" ").length <= domainsLengthMax) return all;
  const shared = own.networks.filter(({ scope }) => scope !== "project");
  // It lacks the names of renamed services, so their neighbours need the networks' own domains.
  const hasRenamed = members.some((member) => member.isRenamed && !isStranger(member));
  const short = hasRenamed
    ? all
    : [...first, namespaceDomain, ...shared.map((network) => formatNetworkDomain(network, clusterDomain))];
  return short.filter((_, index) => short.slice(0, index + 1).join(" ").length <= domainsLengthMax);
}
