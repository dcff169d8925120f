/** Finds established connections that NetworkPolicies forbid. The kernel's rules decide only on new ones. */
import type { IsolatedPod } from "#api/rules/network-policy/board-policies.ts";
import type { AllowedPeers, AllowedPort, AllowedTraffic } from "#api/rules/network-policy/pod-isolation.ts";
import { namedPortId } from "#api/rules/network-policy/policy-peers.ts";
import { includesAddress, parsePrefix } from "#lib/ipv4.ts";
import type { Elements } from "../element-table/ports.ts";
import type { Flow } from "./ports.ts";
import { groupSet, portSet } from "./traffic-rules.ts";

/** Returns the flows that the pods' policies forbid. `held` are the elements of the kernel's table. */
export function forbiddenFlows(
  flows: readonly Flow[],
  pods: readonly IsolatedPod[],
  held: Pick<Elements, "has">,
): readonly Flow[] {
  const podAt = new Map(pods.map((pod) => [pod.address, pod]));
  return flows.filter((flow) => {
    const { client, server } = flow;
    if (client === server) return false;
    const allows = (allowed: readonly AllowedTraffic[] | undefined, peer: string) =>
      allowed === undefined || allowed.some((each) => isAllowed(each, peer, flow, held));
    return !allows(podAt.get(client)?.egress, server) || !allows(podAt.get(server)?.ingress, client);
  });
}

function isAllowed({ peers, ports }: AllowedTraffic, peer: string, flow: Flow, held: Pick<Elements, "has">): boolean {
  return (
    (peers === undefined || isAllowedPeer(peers, peer, held)) &&
    (ports === undefined || ports.some((port) => matchesPort(port, flow, held)))
  );
}

function isAllowedPeer({ groups, blocks }: AllowedPeers, address: string, held: Pick<Elements, "has">): boolean {
  const isIn = (cidr: string) => {
    const prefix = parsePrefix(cidr);
    return prefix !== undefined && includesAddress(prefix, address);
  };
  return (
    groups.some((group) => held.has(`${groupSet(group)} ${address}`)) ||
    blocks.some(({ cidr, except }) => isIn(cidr) && !except.some(isIn))
  );
}

function matchesPort(port: AllowedPort, { protocol, server, serverPort }: Flow, held: Pick<Elements, "has">): boolean {
  if (port.protocol.toLowerCase() !== protocol || serverPort === undefined) return false;
  if ("name" in port) return held.has(`${portSet(namedPortId(protocol, port.name))} ${server} . ${serverPort}`);
  return serverPort >= port.first && serverPort <= port.last;
}
