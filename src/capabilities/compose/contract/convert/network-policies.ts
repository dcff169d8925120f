/** Converts a project's networks to NetworkPolicies. The leader adds the members from other projects. */
import { hostPortsName } from "#api/rules/network-policy/pod-isolation.ts";
import { proxyNamespaces } from "#api/rules/network-policy/proxy-peers.ts";
import { appNameLabel } from "../annotations.ts";
import { projectPolicySuffix } from "../networks.ts";
import type { Conversion, Fields } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";
import { isOnLan } from "./fixed-addresses.ts";
import { isOnlyInternal, type JoinedNetwork, readJoinedNetworks, shareNetwork } from "./project-networks.ts";
import type { Port } from "./published-ports.ts";

interface PodWithPorts {
  readonly pod: DraftPod;
  readonly ports: readonly Port[];
}

interface Member {
  readonly name: string;
  readonly networks: readonly JoinedNetwork[];
}

const proxies = { namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": proxyNamespaces[0] } } };

export function addNetworkPolicies(pods: readonly PodWithPorts[], conversion: Conversion): void {
  const active = pods.map(({ pod }) => ({ name: pod.name, networks: readJoinedNetworks(pod.main, conversion) }));
  const members = [...active, ...readInactiveMembers(conversion)];
  for (const { pod, ports } of pods.filter((each) => !each.pod.isOnHostNetwork && !each.pod.isOnFleetNetwork)) {
    const networks = readJoinedNetworks(pod.main, conversion);
    if (pod.networkOf !== undefined && ports[0] !== undefined)
      throw ports[0].value.error(`${pod.main.key} uses the network of ${pod.networkOf}: publish this port there`);
    const peers = members.filter((other) => shareNetwork(networks, other.networks)).map(({ name }) => name);
    // A pod without networks may exchange nothing.
    const name = networks.length === 0 ? pod.name : `${pod.name}${projectPolicySuffix}`;
    const rules =
      networks.length === 0
        ? { policyTypes: ["Ingress", "Egress"] }
        : buildRules({ pod, ports }, networks, peers, conversion);
    conversion.add(
      {
        apiVersion: "networking.k8s.io/v1",
        kind: "NetworkPolicy",
        name,
        origin: `the service ${pod.main.key}`,
        at: pod.main.at,
        app: pod.name,
      },
      { spec: { podSelector: { matchLabels: { [appNameLabel]: pod.name } }, ...rules } },
    );
  }
}

/** Lists the services of profiles that are not chosen. They may still run, because an apply leaves them alone. */
function readInactiveMembers(conversion: Conversion): Member[] {
  return conversion.project.inactiveServices.map((service) => ({
    name: conversion.nameService(service.key),
    networks: readJoinedNetworks(service, conversion),
  }));
}

function buildRules(
  { pod, ports }: PodWithPorts,
  networks: readonly JoinedNetwork[],
  names: readonly string[],
  conversion: Conversion,
): Fields {
  const values = [...new Set(names)].sort();
  const peers = { podSelector: { matchExpressions: [{ key: appNameLabel, operator: "In", values }] } };
  const fromPeers = { from: [peers, proxies] };
  if (isOnlyInternal(networks))
    return { policyTypes: ["Ingress", "Egress"], ingress: [fromPeers], egress: [{ to: [peers] }] };
  if (isOnLan(pod, conversion)) return { policyTypes: ["Ingress"], ingress: [{}] };
  // A port on the loopback address needs no rule, because a board always reaches its own pods.
  const open = ports.filter(({ address }) => !address?.startsWith("127."));
  // The boards of other revisions may publish other ports.
  const admitted = [...toPortRanges(open), ...(pod.isGlobal ? [{ port: hostPortsName }] : [])];
  return { policyTypes: ["Ingress"], ingress: [fromPeers, ...(admitted.length > 0 ? [{ ports: admitted }] : [])] };
}

/** Converts ports to those of a NetworkPolicy. Adjacent ones become one range. */
function toPortRanges(ports: readonly Port[]): Fields[] {
  return [...Map.groupBy(ports, ({ protocol }) => protocol ?? "TCP")].flatMap(([protocol, group]) => {
    const numbers = new Set(group.map(({ target }) => target));
    return [...numbers]
      .filter((port) => !numbers.has(port - 1))
      .map((port) => {
        let last = port;
        while (numbers.has(last + 1)) last += 1;
        return { protocol, port, endPort: last > port ? last : undefined };
      });
  });
}
