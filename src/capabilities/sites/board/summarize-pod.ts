/** Describes a pod of this board for `bramble status` on its site. Pure. */
import { type Pod, podStatusText } from "#api/kinds/pod.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import type { BoardService } from "#api/services/board-service.ts";
import type { PodSummary } from "../contract/board-summary.ts";

/** `pod` has its present status. `hostAddress` is this board's address on the LAN. */
export function summarizePod(pod: Pod, services: readonly BoardService[], hostAddress: string | undefined): PodSummary {
  const { namespace = "", name } = pod.metadata;
  const owner = podOwner(pod) ?? { resource: "pods", name };
  const own = services.filter(
    (service) =>
      service.namespace === namespace &&
      service.endpoints.some(({ address, isLocal }) => isLocal && address === pod.status.podIP),
  );
  const [address] = own.flatMap((service) => findLanEndpoint(service, hostAddress) ?? []);
  return {
    namespace,
    application: `${owner.resource.replace(/s$/, "")}/${owner.name}`,
    isReady: isPodReady(pod),
    status: podStatusText(pod),
    ...(address !== undefined && { address }),
  };
}

function findLanEndpoint({ lan, loadBalancerIPs, ports }: BoardService, hostAddress = ""): string | undefined {
  const [first] = ports;
  if (first === undefined) return undefined;
  if (lan !== undefined) return `${lan.address}:${first.port}`;
  if (loadBalancerIPs.includes(hostAddress)) return `${hostAddress}:${first.port}`;
  return first.nodePort === undefined || hostAddress === "" ? undefined : `${hostAddress}:${first.nodePort}`;
}
