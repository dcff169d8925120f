/** Plans the NetworkPolicy that connects a Compose service with the other projects and revisions on its networks. */
import type { NetworkPolicy, NetworkPolicyPeer } from "#api/kinds/networking/network-policy.ts";
import { appNameLabel, projectLabel } from "../../contract/annotations.ts";
import { isNamedAfterNamespace } from "../../contract/networks.ts";
import type { Member } from "./members.ts";

/**
 * Describes the member's external networks that no project declares, while another namespace has a project's network of
 * that name. `namesakes` are the members of all networks that have the names of the member's networks.
 */
export function describeMissedNetworks(member: Member, namesakes: readonly Member[]): readonly string[] {
  const declared = namesakes.flatMap(({ networks }) => networks).filter(({ scope }) => scope !== "external");
  return member.networks.flatMap(({ name, namespace }) => {
    const same = declared.filter((each) => each.name === name);
    if (same.length === 0 || same.some((each) => each.namespace === namespace)) return [];
    const remedy = same.some(isNamedAfterNamespace)
      ? "apply this project again"
      : "remove each project that names it as external with `bramble compose down`, and apply them again";
    return `The network ${name} of this service is separate from that of the project which declared it later: to join that one, ${remedy}`;
  });
}

/**
 * Returns the policy's spec; undefined if the project's own policy is enough. `peers` are the members of all the
 * service's networks, including itself. The `own` policy has the services of one file, but boards may run other revisions.
 */
export function planSharedNetworks(member: Member, peers: readonly Member[], own: NetworkPolicy) {
  const admitted = own.spec.ingress?.[0]?.from?.[0]?.podSelector?.matchExpressions?.[0]?.values;
  const isOfOtherRevision = ({ app }: Member) => admitted?.includes(app) === false;
  const isOfOtherProject = ({ namespace, service }: Member) =>
    namespace !== member.namespace ||
    service.metadata.labels?.[projectLabel] !== member.service.metadata.labels?.[projectLabel];
  const isInternal = member.networks.every(({ internal }) => internal);
  // The converter cannot see that an external network is internal.
  const isInternalByOwner = isInternal && member.networks.some(({ scope }) => scope === "external");
  if (!isInternalByOwner && !peers.some(isOfOtherProject) && !peers.some(isOfOtherRevision)) return undefined;
  const byNamespace = Map.groupBy(peers, ({ namespace }) => namespace);
  const selectors = [...byNamespace.keys()].sort().map((namespace): NetworkPolicyPeer => {
    const values = [...new Set(byNamespace.get(namespace)?.map(({ app }) => app))].sort();
    return {
      namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": namespace } },
      podSelector: { matchExpressions: [{ key: appNameLabel, operator: "In", values }] },
    };
  });
  return {
    podSelector: { matchLabels: { [appNameLabel]: member.app } },
    policyTypes: isInternal ? ["Ingress", "Egress"] : ["Ingress"],
    ingress: [{ from: selectors }],
    ...(isInternal && { egress: [{ to: selectors }] }),
  };
}
