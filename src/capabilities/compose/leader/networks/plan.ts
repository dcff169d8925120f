/** Plans the NetworkPolicy that connects a Compose service with the other projects on its networks. */
import type { NetworkPolicyPeer } from "../../../../api/kinds/networking/network-policy.ts";
import { appNameLabel, projectLabel } from "../../contract/annotations.ts";
import type { Member } from "./members.ts";

/**
 * Returns the policy's spec; undefined if the project's own policy is enough. `peers` are the members of all the
 * service's networks, including itself.
 */
export function planSharedNetworks(member: Member, peers: readonly Member[]) {
  const isOfOtherProject = ({ namespace, service }: Member) =>
    namespace !== member.namespace ||
    service.metadata.labels?.[projectLabel] !== member.service.metadata.labels?.[projectLabel];
  const isInternal = member.networks.every(({ internal }) => internal);
  // The converter cannot see that an external network is internal.
  const isInternalByOwner = isInternal && member.networks.some(({ scope }) => scope === "external");
  if (!isInternalByOwner && !peers.some(isOfOtherProject)) return undefined;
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
