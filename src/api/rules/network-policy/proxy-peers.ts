/**
 * Treats the Ingress proxies, which run on the boards and not in pods, as NetworkPolicy peers. A policy that selects
 * the namespace of an Ingress controller, as Kubernetes manifests do, matches these proxies.
 */
import type { NetworkPolicyPeer } from "../../kinds/networking/network-policy.ts";
import { matchesLabelSelector } from "../../selectors/label-selector.ts";
import type { NamedPeers } from "./policy-peers.ts";

/** The namespaces in which the proxies count as pods: Bramble's own, and the two that most manifests name. */
export const proxyNamespaces = ["bramble-ingress", "ingress-nginx", "traefik"] as const;

/** Returns the sorted ids of the NetworkPolicy peer groups that include the Ingress proxies. */
export function groupsOfProxies({ groups }: NamedPeers): readonly string[] {
  return Array.from(groups)
    .filter(([, { peer }]) => selectsProxies(peer))
    .map(([id]) => id)
    .sort();
}

/**
 * Whether a peer selects the proxies. A selector for all namespaces does not, because external clients that reach a
 * Service through another board have the same source addresses.
 */
function selectsProxies({ namespaceSelector, podSelector }: NetworkPolicyPeer): boolean {
  const { matchLabels = {}, matchExpressions = [] } = namespaceSelector ?? {};
  const isNamed = Object.keys(matchLabels).length > 0 || matchExpressions.some(({ operator }) => operator === "In");
  const peer = { namespaceSelector, podSelector };
  if (isNamed && proxyNamespaces.some((name) => matchesChartLabels(name, name, peer))) return true;
  // k3s runs Traefik in kube-system with other pods, so there the pod selector must name Traefik.
  return (
    selectsTraefik(podSelector) && namespaceSelector !== undefined && matchesChartLabels("kube-system", "traefik", peer)
  );
}

function selectsTraefik({ matchLabels = {}, matchExpressions = [] }: NetworkPolicyPeer["podSelector"] = {}): boolean {
  const values = matchExpressions.flatMap(({ operator, values }) => (operator === "In" ? (values ?? []) : []));
  return [...Object.values(matchLabels), ...values].some((value) => value.startsWith("traefik"));
}

/** Matches against the labels that the charts of ingress-nginx and Traefik give to their namespace and pods. */
function matchesChartLabels(
  namespace: string,
  name: string,
  { namespaceSelector, podSelector }: NetworkPolicyPeer,
): boolean {
  const own = { "app.kubernetes.io/name": name, "app.kubernetes.io/instance": name };
  const pod = { ...own, app: name, "app.kubernetes.io/component": "controller" };
  const pods = [pod, { ...pod, "app.kubernetes.io/instance": `${name}-${namespace}` }];
  return (
    matchesLabelSelector(namespaceSelector, { ...own, name: namespace, "kubernetes.io/metadata.name": namespace }) &&
    (podSelector === undefined || pods.some((labels) => matchesLabelSelector(podSelector, labels)))
  );
}
