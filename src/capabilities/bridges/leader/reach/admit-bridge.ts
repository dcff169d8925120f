/** Lets a bridge's boards through the NetworkPolicies of a destination that admits the pods of the bridge's namespace. */
import type { NetworkPolicy } from "#api/kinds/networking/network-policy.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Service } from "#api/kinds/service.ts";
import { podIsolation } from "#api/rules/network-policy/pod-isolation.ts";
import { selectsPod } from "#api/services/service-endpoint.ts";
import { buildReducedObject } from "#boards/fleet-part/reductions.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { parseDestinationAddress } from "../../contract/destination-address.ts";
import type { MqttBridge } from "../../contract/mqtt-bridge.ts";
import { findTargetPort } from "./plan.ts";

export interface DestinationOnBoard {
  readonly service: Service;
  /** The pods of the board that gets the policy. */
  readonly pods: readonly Pod[];
  /** The NetworkPolicies of the Service's namespace. */
  readonly policies: readonly NetworkPolicy[];
}

/**
 * Returns a policy for the slice of a destination's board, which admits `boardAddresses` at the destination's port.
 * Undefined if none is needed, or if it would also admit clients from outside the fleet, which have these addresses too.
 */
export function buildAdmittingPolicy(
  { metadata, spec }: MqttBridge,
  { service, pods, policies }: DestinationOnBoard,
  boardAddresses: readonly string[],
): SliceObject | undefined {
  const { namespace } = service.metadata;
  const { type, externalIPs = [], externalTrafficPolicy, selector } = service.spec;
  const isExposed = (type !== "ClusterIP" || externalIPs.length > 0) && externalTrafficPolicy !== "Local";
  const selected = pods.filter((pod) => pod.metadata.namespace === namespace && selectsPod(service.spec, pod));
  // A policy would isolate a pod that has none so far.
  const areIsolated =
    selected.length > 0 && selected.every((pod) => podIsolation(pod, policies)?.ingress !== undefined);
  if (isExposed || !areIsolated || boardAddresses.length === 0) return undefined;
  const from = boardAddresses.map((address) => ({ ipBlock: { cidr: `${address}/32` } }));
  const ports = [{ protocol: "TCP", port: findTargetPort(service, parseDestinationAddress(spec.url).port) }];
  // The colons keep the name distinct from those of stored policies.
  const name = `bridge:${metadata.namespace}:${metadata.name}`;
  const content = {
    spec: { podSelector: { matchLabels: selector }, policyTypes: ["Ingress"], ingress: [{ from, ports }] },
  };
  return buildReducedObject("networking.k8s.io/v1", "NetworkPolicy", { name, namespace }, {}, content);
}
