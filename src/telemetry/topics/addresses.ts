/** Computes an application's addresses outside the fleet, from Ingresses, Services and host ports. Pure. */
import type { Ingress } from "#api/kinds/networking/ingress.ts";
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Service } from "#api/kinds/service.ts";
import { type BackendPort, findServicePort, hasBackendPort } from "#api/services/ingress-backend.ts";
import { ingressPortsAnnotation } from "#api/services/ingress-ports.ts";
import { ingressUrls, listUnservedPorts, portUrl, serviceUrls } from "#api/services/outside-urls.ts";
import { lacksTargetPort } from "#api/services/service-endpoint.ts";
import { takenPortsReport } from "#api/services/taken-ports.ts";

export interface AddressContext {
  /** The Services that select the application's pods. */
  readonly services: readonly Service[];
  /** The Ingresses in the application's namespace. */
  readonly ingresses: readonly Ingress[];
  /** The application's pods that are known to run. */
  readonly pods: readonly Pod[];
  /** The boards that are online. */
  readonly boards: readonly Node[];
}

const addressesMax = 8;

/** Lists an application's URLs, with the best one for a browser first. */
export function applicationAddresses({ services, ingresses, pods, boards }: AddressContext): string[] {
  const isReached = (name: string, port: BackendPort) =>
    services.some((service) => service.metadata.name === name && leadsToPods(service, port, pods));
  const [hostOfPod] = pods.flatMap(({ status }) => status.hostIP ?? []).sort();
  // Prefer a board with a pod: it answers even if the Service's traffic policy is `Local`.
  const board = hostOfPod ?? boards.flatMap((node) => internalIp(node) ?? [])[0];
  const all = new Set([
    ...ingresses.flatMap((ingress) => ingressUrls(ingress, isReached, proxyPorts(ingress, boards))),
    ...services.flatMap((service) => serviceUrls(service, board)),
    ...pods
      .slice(0, addressesMax)
      .flatMap((pod) => hostUrls(pod, boards))
      .sort(),
  ]);
  const isWeb = (url: string) => Number(url.startsWith("http"));
  return [...all].sort((one, other) => isWeb(other) - isWeb(one)).slice(0, addressesMax);
}

/** False for a route that can only answer 503, whose URL must not stand before a working one. */
function leadsToPods(service: Service, port: BackendPort, pods: readonly Pod[]): boolean {
  const listed = findServicePort(service.spec.ports ?? [], port);
  return listed === undefined ? hasBackendPort(service, port) : !lacksTargetPort(listed, pods);
}

function internalIp({ status }: Node): string | undefined {
  return status.addresses?.find(({ type }) => type === "InternalIP")?.address;
}

/** Returns the ports on which the Ingress's board serves HTTP and HTTPS, if its Node names them. */
function proxyPorts({ status }: Ingress, boards: readonly Node[]): { http: number; https: number } | undefined {
  const address = status.loadBalancer.ingress?.[0]?.ip;
  const board = boards.find((node) => internalIp(node) === address);
  const [http, https] = board?.metadata.annotations?.[ingressPortsAnnotation]?.split(",").map(Number) ?? [];
  if (!http || http === 443) return undefined;
  return { http, https: https ?? 443 };
}

/** Lists the application's ports, such as `8200/TCP`, that are no address because other programs have them. */
export function listTakenPorts({ services, pods, boards }: AddressContext): string[] {
  const ofPods = pods.flatMap((pod) => listHostPorts(pod, boards).filter(({ isTaken }) => isTaken));
  return [
    ...services.flatMap(listUnservedPorts).map(({ port, protocol }) => `${port}/${protocol}`),
    ...ofPods.map(({ hostPort, protocol }) => `${hostPort}/${protocol}`),
  ];
}

function hostUrls(pod: Pod, boards: readonly Node[]): string[] {
  const { hostIP } = pod.status;
  if (hostIP === undefined) return [];
  return listHostPorts(pod, boards).flatMap((port) => (port.isTaken ? [] : portUrl(hostIP, port.hostPort, port)));
}

/** A port is taken if the board leaves it to another program. With `hostNetwork`, the pod is such a program itself. */
function listHostPorts({ spec }: Pod, boards: readonly Node[]) {
  const isTaken = (port: number, protocol: string) => {
    const board = boards.find(({ metadata }) => metadata.name === spec.nodeName);
    if (board === undefined || spec.hostNetwork === true) return false;
    return takenPortsReport.read(board).value?.some((each) => each.port === port && each.protocol === protocol);
  };
  return spec.containers
    .flatMap(({ ports = [] }) => ports)
    .flatMap(({ containerPort, hostPort = spec.hostNetwork === true ? containerPort : 0, ...port }) =>
      hostPort === 0 ? [] : { ...port, port: containerPort, hostPort, isTaken: isTaken(hostPort, port.protocol) },
    );
}
