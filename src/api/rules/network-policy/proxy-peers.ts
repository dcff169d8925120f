/**
 * The proxies that serve Ingresses, as peers in NetworkPolicies. They run on the boards, not in pods. So policies that
 * name the namespace of an Ingress controller, as manifests for Kubernetes do, mean them.
 */
import type { NetworkPolicyPeer } from "../../kinds/networking/network-policy.ts";
import { matchesLabelSelector } from "../../selectors/label-selector.ts";
import type { NamedPeers } from "./policy-peers.ts";

/** The namespaces in which the proxies count as pods: Bramble's own, and the two that most manifests name. */
export const proxyNamespaces = ["bramble-ingress", "ingress-nginx", "traefik"] as const;

/** The ids of the groups that the proxies are in, sorted. */
export function groupsOfProxies({ groups }: NamedPeers): readonly string[] {
  return Array.from(groups)
    .filter(([, { peer }]) => namesProxies(peer))
    .map(([id]) => id)
    .sort();
}

/**
 * A selector for all namespaces does not mean the proxies, because other clients have the same addresses: those from
 * outside the fleet that reach a Service through another board.
 */
function namesProxies({ namespaceSelector, podSelector }: NetworkPolicyPeer): boolean {
  const { matchLabels = {}, matchExpressions = [] } = namespaceSelector ?? {};
  const isNamed = Object.keys(matchLabels).length > 0 || matchExpressions.some(({ operator }) => operator === "In");
  const peer = { namespaceSelector, podSelector };
  if (isNamed && proxyNamespaces.some((name) => isSelected(name, name, peer))) return true;
  // k3s has Traefik in kube-system, among other pods.
  return namesTraefik(podSelector) && namespaceSelector !== undefined && isSelected("kube-system", "traefik", peer);
}

function namesTraefik({ matchLabels = {}, matchExpressions = [] }: NetworkPolicyPeer["podSelector"] = {}): boolean {
  const values = matchExpressions.flatMap(({ operator, values }) => (operator === "In" ? (values ?? []) : []));
  return [...Object.values(matchLabels), ...values].some((value) => value.startsWith("traefik"));
}

/** Matches against the labels that the charts of ingress-nginx and Traefik give to their namespace and pods. */
function isSelected(namespace: string, name: string, { namespaceSelector, podSelector }: NetworkPolicyPeer): boolean {
  const own = { "app.kubernetes.io/name": name, "app.kubernetes.io/instance": name };
  const pod = { ...own, app: name, "app.kubernetes.io/component": "controller" };
  const pods = [pod, { ...pod, "app.kubernetes.io/instance": `${name}-${namespace}` }];
  return (
    matchesLabelSelector(namespaceSelector, { ...own, name: namespace, "kubernetes.io/metadata.name": namespace }) &&
    (podSelector === undefined || pods.some((labels) => matchesLabelSelector(podSelector, labels)))
  );
}
