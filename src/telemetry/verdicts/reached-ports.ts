/** Finds the ports of a pod to which Services, Ingresses and its board lead. Pure. */
import type { Ingress } from "#api/kinds/networking/ingress.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Service } from "#api/kinds/service.ts";
import { readAllPorts } from "#api/services/all-ports.ts";
import { isComposeName } from "#api/services/compose-name.ts";
import { endpointPorts, selectsPod } from "#api/services/service-endpoint.ts";

export interface ReachedPort {
  /** The port in the pod. */
  readonly port: number;
  readonly protocol: string;
  /** The object in which the port is written; absent for a host port, which is in the workload. */
  readonly source?: { readonly kind: "Service" | "Ingress"; readonly name: string };
  /** Who uses the port: an Ingress, clients outside the fleet, or only other pods. */
  readonly usedBy: "ingress" | "outside" | "pods";
}

/** The objects of a pod's namespace that may lead to it. */
export interface Entrances {
  readonly services: readonly Service[];
  readonly ingresses: readonly Ingress[];
}

export function listReachedPorts(pod: Pod, entrances: Entrances): ReachedPort[] {
  const services = entrances.services.filter(({ spec }) => spec.type !== "ExternalName" && selectsPod(spec, pod));
  return [
    ...services.flatMap((service) => listServicePorts(pod, service)),
    ...listHostPorts(pod),
    ...entrances.ingresses.flatMap((ingress) => listIngressPorts(pod, ingress, services)),
  ];
}

function listServicePorts(pod: Pod, { metadata, spec }: Service): ReachedPort[] {
  // The clients of these Services choose the pod's port themselves. The listed one is often a placeholder.
  if (spec.clusterIP === "None" || readAllPorts(metadata.annotations) !== undefined) return [];
  const isOutside = spec.type !== "ClusterIP" || (spec.externalIPs ?? []).length > 0;
  return (
    endpointPorts(metadata.name, spec.ports ?? [], pod)
      // Charts list a port for metrics even while those are switched off.
      .filter(({ name }) => !/metrics|prometheus/.test(name) && !metadata.name.endsWith("-metrics"))
      .map(({ port, protocol }) => ({
        port,
        protocol,
        source: { kind: "Service", name: metadata.name },
        usedBy: isOutside ? "outside" : "pods",
      }))
  );
}

function listHostPorts({ spec }: Pod): ReachedPort[] {
  return spec.containers
    .flatMap(({ ports = [] }) => ports)
    .filter(({ hostPort = 0 }) => hostPort !== 0)
    .map(({ containerPort, protocol }) => ({ port: containerPort, protocol, usedBy: "outside" }));
}

function listIngressPorts(pod: Pod, { metadata, spec }: Ingress, services: readonly Service[]): ReachedPort[] {
  const paths = (spec.rules ?? []).flatMap(({ http }) => http?.paths ?? []);
  return [spec.defaultBackend, ...paths.map(({ backend }) => backend)].flatMap((backend): ReachedPort[] => {
    const service = services.find((each) => each.metadata.name === backend?.service?.name);
    if (service === undefined) return [];
    const { name, number } = backend?.service?.port ?? {};
    const ports = service.spec.ports ?? [];
    const used = { protocol: "TCP", usedBy: "ingress" } as const;
    if (isComposeName(service) && number)
      return [{ ...used, port: number, source: { kind: "Ingress", name: metadata.name } }];
    const named = ports.filter((each) => each.protocol === "TCP" && (name ? each.name === name : each.port === number));
    const source = { kind: "Service", name: service.metadata.name } as const;
    return endpointPorts(source.name, named, pod).map(({ port }) => ({ ...used, port, source }));
  });
}
