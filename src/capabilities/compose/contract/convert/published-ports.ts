/** Converts the published ports of Compose services to Services and host ports. */

import { shareAddressAnnotation } from "#api/services/balancer-annotations.ts";
import { allClients } from "#api/services/board-service.ts";
import { hostPortsMax, markedPortsMax } from "#api/services/port-limits.ts";
import type { Value } from "../value.ts";
import type { Conversion, Fields } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";
import { isOnlyOnLan } from "./fixed-addresses.ts";
import { addService } from "./network.ts";
import { servesOwnBoard } from "./siblings.ts";

export interface Port {
  readonly value: Value;
  readonly target: number;
  /** The published port number, or undefined to use any free port. */
  readonly published: number | undefined;
  readonly protocol: "UDP" | "SCTP" | undefined;
  /** The host address to listen on, or undefined for all addresses. */
  readonly address: string | undefined;
  /** Whether the file names all addresses, as `0.0.0.0` or `[::]`, and so asks for clients from the internet. */
  readonly isPublic: boolean;
  readonly isHostMode: boolean;
}

/** Returns the ports that the pod publishes, and warns of those that it cannot. */
export function readPorts(pod: DraftPod, conversion: Conversion): Port[] {
  const written = pod.services.flatMap((service) => service.itemsAt("ports")).map(readPort);
  const isLanOnly = isOnlyOnLan(pod, conversion);
  const ports = written.filter(({ value, target, published = target, address }) => {
    if (pod.isOnHostNetwork || isLanOnly) {
      const place = pod.isOnHostNetwork ? "network_mode: host" : "an address on the LAN";
      if (published !== target || address !== undefined)
        conversion.note(
          value,
          `ports has no effect with ${place}, where clients reach the program directly at port ${target}: remove it`,
        );
      return false;
    }
    if (!address?.includes(":")) return true;
    conversion.note(value, `the port at ${address} is not published, because pods have only IPv4: remove the address`);
    return false;
  });
  return [
    ...new Map(
      ports.map((port) => [`${port.address} ${port.published ?? `to ${port.target}`} ${port.protocol}`, port]),
    ).values(),
  ];
}

function readPort(value: Value): Port {
  const written = value.get("protocol")?.text();
  const target = value.getRequired("target").asCount();
  if (target === 0) throw value.error("the port in the container is 0: write one from 1 to 65535");
  // Ignored: both keys only describe the port.
  for (const key of ["name", "app_protocol"]) value.get(key);
  const address = value.get("host_ip")?.text() ?? "";
  const isPublic = address === "0.0.0.0" || address === "::";
  return {
    value,
    target,
    published: Number.parseInt(value.get("published")?.text() ?? "", 10) || undefined,
    protocol: written === "udp" ? "UDP" : written === "sctp" ? "SCTP" : undefined,
    address: isPublic ? undefined : address || undefined,
    isPublic,
    isHostMode: value.get("mode")?.text() === "host",
  };
}

/**
 * Adds Services for the ports, and returns the container's ports. If `isOnOwnBoard` is true, the ports are published
 * only on the pod's board, as with Docker, and not on all boards.
 */
export function publishPorts(
  ports: readonly Port[],
  isOnOwnBoard: boolean,
  pod: DraftPod,
  conversion: Conversion,
): Fields[] {
  const { board, isOnBoard } = conversion.options;
  const isSingle = pod.replicas <= 1;
  const isOnlyHostPort = ({ published, address, isHostMode }: Port) =>
    address !== undefined || (published !== undefined && (isHostMode || pod.isGlobal || (isOnOwnBoard && isSingle)));
  const onlyHost = ports.filter(isOnlyHostPort);
  const balanced = ports.filter((port) => !isOnlyHostPort(port) && port.published !== undefined);
  // A Service answers neither at localhost nor, if it has an address of its own, at the board's. Host ports do.
  // A laptop's user gets none, because they need no localhost there, and Pod Security may forbid host ports.
  const wanted = [...onlyHost, ...(isOnBoard && isSingle ? balanced : [])];
  const hostPorts = chooseHostPorts(wanted, conversion);
  const leftOver = onlyHost.filter((port) => !hostPorts.includes(port) && port.address === undefined);
  addPortServices("LoadBalancer", [...balanced, ...leftOver], pod, conversion);
  addPortServices(
    "NodePort",
    ports.filter(({ published, address }) => published === undefined && address === undefined),
    pod,
    conversion,
  );
  for (const port of ports) warnOfPort(port, conversion);
  if (isOnBoard && board === undefined && isSingle && balanced[0] !== undefined)
    conversion.note(
      balanced[0].value,
      "the service may run on another board, and then does not answer at localhost here: use sudo, or name this board with --board",
    );
  const limited = hostPorts.map((port) => (balanced.includes(port) ? spareIngressPort(port) : port));
  return limited.map(({ target, published = target, address, isPublic, protocol }) => ({
    containerPort: target,
    hostPort: published,
    hostIP: address ?? (isPublic ? "0.0.0.0" : undefined),
    protocol,
  }));
}

/** Limits a host port of the Ingresses to localhost. The LoadBalancer serves the other addresses if the port is free. */
function spareIngressPort(port: Port): Port {
  const isWebPort = port.protocol === undefined && (port.published === 80 || port.published === 443);
  return isWebPort ? { ...port, address: "127.0.0.1" } : port;
}

/** Chooses one host port for each container port and protocol, because server-side apply uses those as the key. */
function chooseHostPorts(ports: readonly Port[], conversion: Conversion): Port[] {
  const chosen = new Map<string, Port>();
  for (const port of ports) {
    const { value, target, protocol, address } = port;
    const isFull = chosen.size === hostPortsMax;
    const key = `${target} ${protocol}`;
    if (!isFull && !chosen.has(key)) {
      chosen.set(key, port);
      continue;
    }
    const subject = isFull ? `each port after the first ${hostPortsMax}` : `the second entry for port ${target}`;
    const remedy = isFull ? "use network_mode: host" : "use the first entry";
    conversion.note(
      value,
      address === undefined
        ? `${subject} answers at every board's address, but not at localhost: ${remedy} if that is needed`
        : `${subject} is not published at ${address}: remove the address, or ${remedy}`,
    );
  }
  return [...chosen.values()];
}

function addPortServices(
  type: "LoadBalancer" | "NodePort",
  ports: readonly Port[],
  pod: DraftPod,
  conversion: Conversion,
): void {
  const isBalancer = type === "LoadBalancer";
  const groups = [false, true].flatMap((wanted) => {
    const same = ports.filter(({ isPublic }) => (isBalancer && isPublic) === wanted);
    return [...Map.groupBy(same, (_, index) => Math.floor(index / markedPortsMax)).values()];
  });
  const isShared = isBalancer && groups.length > 1;
  for (const [index, group] of groups.entries())
    addService(
      pod,
      `${isBalancer ? "-ports" : "-any-ports"}${index === 0 ? "" : `-${index + 1}`}`,
      conversion,
      {
        type,
        allocateLoadBalancerNodePorts: isBalancer ? false : undefined,
        loadBalancerSourceRanges: isBalancer && group[0]?.isPublic ? [allClients] : undefined,
        internalTrafficPolicy: isBalancer && servesOwnBoard(pod) ? "Local" : undefined,
        // Docker also forwards to an unhealthy container. With several replicas, prefer the healthy ones.
        publishNotReadyAddresses: pod.replicas <= 1 || undefined,
        ports: group.map(({ target, published: port = target, protocol }) => ({
          name: `${(protocol ?? "tcp").toLowerCase()}-${port}`,
          port,
          targetPort: target,
          protocol,
        })),
      },
      isShared ? { [shareAddressAnnotation]: `${conversion.namespace}.${pod.name}` } : undefined,
    );
}

function warnOfPort({ value, published, protocol, address }: Port, conversion: Conversion): void {
  if (published === 22 && protocol === undefined && address === undefined)
    conversion.note(value, "port 22 is reserved for the boards' SSH server: publish another one, such as 2222");
  if (address !== undefined && address !== "127.0.0.1" && conversion.options.board === undefined)
    conversion.note(
      value,
      `the port is published only if the pod's board has the address ${address}: choose that board with "node.hostname == BOARD" in deploy.placement.constraints, or with \`bramble apply --board\``,
    );
}
