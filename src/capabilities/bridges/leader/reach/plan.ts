/**
 * Decides where a bridge may connect: only where a pod of its namespace could. Boards connect from their own addresses,
 * to which the kernel applies no NetworkPolicies, so the policies are applied here. The pod may have any labels,
 * because the namespace's users can choose them. Pure.
 */

import { findNamedPort } from "#api/kinds/named-port.ts";
import type { NetworkPolicy } from "#api/kinds/networking/network-policy.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { Service } from "#api/kinds/service.ts";
import { controllerOf } from "#api/meta/owner.ts";
import {
  type AddressBlock,
  type AllowedTraffic,
  podIsolation,
  trafficAllowedBy,
} from "#api/rules/network-policy/pod-isolation.ts";
import { collectAllPeers, describePeer } from "#api/rules/network-policy/policy-peers.ts";
import { type Labels, matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { clusterDomain } from "#api/services/cluster-dns.ts";
import { selectsPod } from "#api/services/service-endpoint.ts";
import { contains, overlaps, parsePrefix } from "#lib/ipv4.ts";
import { parseDestinationAddress } from "../../contract/destination-address.ts";
import { type CheckedDestination, type MqttBridge, mqttBridgeResource } from "../../contract/mqtt-bridge.ts";

export interface ReachSources {
  readonly services: readonly Service[];
  /** The fleet's address range for pods. */
  readonly podCidr: string;
  podsIn(namespace: string): readonly Pod[];
  policiesIn(namespace: string): readonly NetworkPolicy[];
  labelsOf(namespace: string): Labels | undefined;
}

/** Finds the Service that a bridge's URL names, and checks that the bridge may reach all of that Service's pods. */
export function checkDestination({ metadata, spec: { url } }: MqttBridge, sources: ReachSources): CheckedDestination {
  const { namespace = "" } = metadata;
  const { host, port } = parseDestinationAddress(url);
  const service = sources.services.find((each) => isNamedBy(each, host, namespace));
  if (service === undefined) return { url };
  const key = `${service.metadata.namespace}/${service.metadata.name}`;
  const refuse = (refusal: string) => ({ url, service: key, refusal });
  if (controllerOf(service)?.kind === mqttBridgeResource.kind)
    return refuse(`the destination ${key} is an MqttBridge itself: set spec.url to a broker`);
  const targetPort = findTargetPort(service, port);
  const pods = sources.podsIn(service.metadata.namespace ?? "");
  for (const pod of pods.filter((each) => selectsPod(service.spec, each) && !isPodFinished(each))) {
    const number = typeof targetPort === "number" ? targetPort : findNamedPort(pod, targetPort, "TCP");
    if (number === undefined) continue;
    if (!mayLeave(namespace, pod, number, sources))
      return refuse(`the NetworkPolicies of ${namespace} let no pod connect to ${key}: add an egress rule for it`);
    if (!mayEnter(namespace, pod, number, sources))
      return refuse(`the NetworkPolicies of the destination ${key} admit no pod of ${namespace}: add an ingress rule`);
  }
  return { url, service: key };
}

/** Returns the only addresses to which the namespace's pods may connect at this port; undefined if there is no limit. */
export function listAllowedBlocks(policies: readonly NetworkPolicy[], port: number): AddressBlock[] | undefined {
  const rules = listEgressRules(policies)?.filter((rule) => allowsPort(rule, port, undefined));
  if (rules === undefined || rules.some(({ peers }) => peers === undefined)) return undefined;
  return rules.flatMap(({ peers }) => peers?.blocks ?? []);
}

/** Returns the port of the pods to which a connection to the Service's port goes. */
export function findTargetPort({ spec }: Service, port: number): number | string {
  const listed = spec.ports?.find((each) => each.port === port && each.protocol === "TCP");
  return spec.clusterIP === "None" ? port : (listed?.targetPort ?? port);
}

/** Whether a pod of `from` would reach the Service with this host name or address. */
function isNamedBy({ metadata: { name, namespace }, spec }: Service, host: string, from: string): boolean {
  const full = `${name}.${namespace}.svc.${clusterDomain}`;
  const names = [spec.clusterIP, `${name}.${namespace}`, `${name}.${namespace}.svc`, full, `${full}.`];
  return names.includes(host) || (host === name && namespace === from);
}

/** Returns the egress rules of all policies; undefined if a pod can have labels that no egress policy selects. */
function listEgressRules(policies: readonly NetworkPolicy[]): readonly AllowedTraffic[] | undefined {
  const restricting = policies.filter((policy) => trafficAllowedBy(policy).egress !== undefined);
  if (!restricting.some(({ spec }) => matchesLabelSelector(spec.podSelector, {}))) return undefined;
  return restricting.flatMap((policy) => trafficAllowedBy(policy).egress ?? []);
}

function mayLeave(from: string, pod: Pod, port: number, sources: ReachSources): boolean {
  const policies = sources.policiesIn(from);
  const rules = listEgressRules(policies);
  if (rules === undefined) return true;
  const peer = describePeer(pod, sources.labelsOf(pod.metadata.namespace ?? ""), collectAllPeers(policies));
  const range = pod.status.podIP ? `${pod.status.podIP}/32` : sources.podCidr;
  return rules.some((rule) => allowsPort(rule, port, pod) && allowsPeer(rule, peer?.groups ?? [], range));
}

function mayEnter(from: string, pod: Pod, port: number, sources: ReachSources): boolean {
  const policies = sources.policiesIn(pod.metadata.namespace ?? "");
  const rules = podIsolation(pod, policies)?.ingress;
  if (rules === undefined) return true;
  const groups = Array.from(collectAllPeers(policies).groups).flatMap(([id, { namespace, peer }]) => {
    const { namespaceSelector } = peer;
    const isMember =
      namespaceSelector === undefined
        ? namespace === from
        : matchesLabelSelector(namespaceSelector, sources.labelsOf(from));
    return isMember ? id : [];
  });
  return rules.some((rule) => allowsPort(rule, port, pod) && allowsPeer(rule, groups, sources.podCidr));
}

function allowsPort({ ports }: AllowedTraffic, port: number, pod: Pod | undefined): boolean {
  if (ports === undefined) return true;
  return ports.some((allowed) => {
    if (allowed.protocol !== "TCP") return false;
    if ("name" in allowed) return pod !== undefined && findNamedPort(pod, allowed.name, "TCP") === port;
    return port >= allowed.first && port <= allowed.last;
  });
}

/** Whether a rule allows one of these peer groups, or an address of this range. */
function allowsPeer({ peers }: AllowedTraffic, groups: readonly string[], range: string): boolean {
  if (peers === undefined || peers.groups.some((group) => groups.includes(group))) return true;
  const compare = (test: typeof contains, cidr: string) => {
    const block = parsePrefix(cidr);
    const addresses = parsePrefix(range);
    return block !== undefined && addresses !== undefined && test(block, addresses);
  };
  return peers.blocks.some(
    ({ cidr, except }) => compare(overlaps, cidr) && !except.some((each) => compare(contains, each)),
  );
}
