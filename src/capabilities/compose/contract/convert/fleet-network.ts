/** A service on the fleet's network is reached like the pod of a manifest: by every pod, through one Service of its name. */
import { guessScheme } from "#api/services/outside-urls.ts";
import { networkAnnotation } from "../annotations.ts";
import type { Conversion, Fields } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";
import { addService, declareTargets, type ServedPort } from "./network.ts";
import { type Port, publishPorts } from "./published-ports.ts";

type ServicePort = Pick<Port, "target" | "published" | "protocol">;

/** Throws `ComposeError` if the file also asks for networks, whose isolation and names the service would not get. */
export function refuseOtherNetworks({ main, isOnHostNetwork }: DraftPod): void {
  const named = main
    .get("networks")
    ?.entries()
    .find(([name]) => name !== "default")?.[1];
  const other = named ?? (isOnHostNetwork ? undefined : main.get("network_mode"));
  if (other !== undefined)
    throw other.error(`the label ${networkAnnotation} puts ${main.key} on no other network: remove one of the two`);
}

/** Adds the Service, and returns the container's ports. A port that asks for one board's address stays a host port. */
export function publishOnFleetNetwork(ports: readonly Port[], pod: DraftPod, conversion: Conversion): Fields[] {
  const published = ports.filter(isPortOfService);
  const others = ports.filter((port) => !published.includes(port));
  const isPublished = published.length > 0;
  const exposed = readExposedPorts(pod);
  const served: readonly ServicePort[] = isPublished ? published : exposed;
  if (isPublished && exposed.some(({ target }) => !published.some((port) => port.target === target)))
    conversion.note(
      pod.main.getRequired("ports"),
      `the name ${pod.name} leads only to its published ports: publish those under expose, too`,
    );
  if (served.length > 0)
    addService(pod, "", conversion, {
      type: isPublished ? "LoadBalancer" : "ClusterIP",
      // Each board answers with its own pod, which has that board's values and devices.
      externalTrafficPolicy: isPublished && pod.isGlobal ? "Local" : undefined,
      ports: served.map(buildServicePort),
    });
  declareTargets(pod, pod.name, served.map(buildServicePort));
  const containerPorts = [
    ...served.map(({ target, protocol }): Fields => ({ containerPort: target, protocol })),
    ...publishPorts(others, false, pod, conversion),
  ];
  // Two ports of the Service may lead to one port of the container.
  return [...new Map(containerPorts.map((port) => [`${port["containerPort"]} ${port["protocol"]}`, port])).values()];
}

function isPortOfService({ published, address, isHostMode }: Port): boolean {
  return published !== undefined && !address && !isHostMode;
}

/** Lists the published ports of the name of a service on the fleet's network. */
export function listPortsOfName(ports: readonly Port[], pod: DraftPod): ServedPort[] {
  return pod.isOnFleetNetwork ? ports.filter(isPortOfService).map(buildServicePort) : [];
}

function readExposedPorts({ services }: DraftPod): ServicePort[] {
  const ports = services
    .flatMap((service) => service.itemsAt("expose"))
    .map((value): ServicePort => {
      const [, target, protocol] = /^(\d{1,5})(?:\/(tcp|udp))?$/.exec(value.text()) ?? [];
      if (target === undefined) throw value.error(`expose has ${value.quotedText()}: write one port, as 53/udp`);
      return { target: Number(target), published: undefined, protocol: protocol === "udp" ? "UDP" : undefined };
    });
  return [...new Map(ports.map((port) => [`${port.target} ${port.protocol}`, port])).values()];
}

function buildServicePort({ target, published: port = target, protocol }: ServicePort): ServedPort & Fields {
  // Links to the application guess their scheme from the Service's port, but the container's port is the better hint.
  const scheme = guessScheme({ port: target, protocol });
  return {
    name: `${(protocol ?? "tcp").toLowerCase()}-${port}`,
    port,
    targetPort: target,
    protocol,
    appProtocol: scheme === guessScheme({ port, protocol }) ? undefined : scheme,
  };
}
