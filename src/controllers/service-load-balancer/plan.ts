/** Computes the addresses of LoadBalancer Services: one LAN address each, or the addresses of all suitable boards. */
import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { Service } from "#api/kinds/service.ts";
import { lacksNetwork } from "#api/rules/scheduling/board-taints.ts";
import { withLanAddressCondition } from "#api/services/lan-address.ts";
import { portTakenError, takenPortsReport } from "#api/services/taken-ports.ts";
import type { Assignment } from "./assign-addresses.ts";

/** Kubernetes' label for nodes that do not serve load balancers. */
const excludedLabel = "node.kubernetes.io/exclude-from-external-load-balancers";

/** Returns the sorted addresses of the boards that can serve load balancer traffic. */
export function balancerAddresses(nodes: Iterable<Node>): readonly string[] {
  const serving = Array.from(nodes).filter(
    (node) => isNodeReady(node) && !lacksNetwork(node) && node.metadata.labels?.[excludedLabel] === undefined,
  );
  const addresses = serving.flatMap(({ status }) =>
    (status.addresses ?? []).filter(({ type }) => type === "InternalIP").map(({ address }) => address),
  );
  return Array.from(new Set(addresses)).sort();
}

/** Whether the Service is a LoadBalancer that Bramble serves: one without a `loadBalancerClass`. */
export function isBrambleLoadBalancer({ spec }: Service): boolean {
  return spec.type === "LoadBalancer" && spec.loadBalancerClass === undefined;
}

/**
 * The desired status. `boards` are the boards' addresses. `assignment` is undefined if the fleet has no range for
 * Services.
 */
export function planLoadBalancer(
  service: Service,
  boards: readonly string[],
  assignment: Assignment | undefined,
  now: string,
  isProxyService: (service: Service) => boolean = () => false,
): Service["status"] {
  const { spec, status } = service;
  if (spec.type === "LoadBalancer" && !isBrambleLoadBalancer(service)) return status;
  const isTyped = spec.type === "LoadBalancer";
  const own = isTyped && assignment?.kind === "assigned" ? assignment.address : undefined;
  // The Ingress proxies' Service must not use the boards' addresses: it would take the ports from those proxies.
  const mayUseBoards = isTyped && assignment === undefined && !isProxyService(service);
  const addresses = own !== undefined ? [own] : mayUseBoards ? boards : [];
  const { conditions: _, ...others } = status;
  const conditions = withLanAddressCondition(status.conditions, own, now);
  return {
    ...others,
    loadBalancer: addresses.length === 0 ? {} : { ingress: addresses.map((ip) => ({ ip, ipMode: "VIP" })) },
    ...(conditions !== undefined && { conditions }),
  };
}

/** Lists the Service's ports at the address of each board that leaves one of them to another program. */
export function withTakenPorts(status: Service["status"], service: Service, nodes: Iterable<Node>): Service["status"] {
  const { ingress } = status.loadBalancer;
  if (ingress === undefined || !isBrambleLoadBalancer(service)) return status;
  const taken = new Set(Array.from(nodes).flatMap(takenPortsOf));
  const entries = ingress.map((entry) => {
    const ports = (service.spec.ports ?? []).map(({ port, protocol }) => ({
      port,
      protocol,
      ...(taken.has(`${entry.ip}:${port}/${protocol}`) && { error: portTakenError }),
    }));
    return ports.some(({ error }) => error !== undefined) ? { ...entry, ports } : entry;
  });
  return { ...status, loadBalancer: { ingress: entries } };
}

/** Returns texts such as `192.168.1.11:80/TCP`. */
export function takenPortsOf(node: Node): readonly string[] {
  return (takenPortsReport.read(node).value ?? []).flatMap(({ port, protocol }) =>
    balancerAddresses([node]).map((address) => `${address}:${port}/${protocol}`),
  );
}
