/** Converts the published ports of Compose services to Services and host ports. */

import type { Value } from "../value.ts";
import type { Conversion, Fields } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";
import { addService } from "./network.ts";

export interface Port {
  readonly value: Value;
  readonly target: number;
  /** The published port number, or undefined to use any free port. */
  readonly published: number | undefined;
  readonly protocol: "UDP" | "SCTP" | undefined;
  /** The host address to listen on, or undefined for all addresses. */
  readonly address: string | undefined;
  readonly isHostMode: boolean;
}

export function readPorts(pod: DraftPod, conversion: Conversion): Port[] {
  const values = pod.services.flatMap((service) => service.itemsAt("ports"));
  const ports = values.flatMap((value): Port[] => {
    const written = value.get("protocol")?.text();
    const protocol = written === "udp" ? "UDP" : written === "sctp" ? "SCTP" : undefined;
    const target = value.getRequired("target").asCount();
    const published = Number.parseInt(value.get("published")?.text() ?? "", 10) || undefined;
    const address =
      value
        .get("host_ip")
        ?.text()
        .replace(/^(0\.0\.0\.0|::)$/, "") || undefined;
    const isHostMode = value.get("mode")?.text() === "host";
    // Ignored: both keys only describe the port.
    for (const key of ["name", "app_protocol"]) value.get(key);
    if (target === 0) throw value.error("the port in the container is 0: write one from 1 to 65535");
    if (pod.isOnHostNetwork)
      conversion.note(
        value,
        "ports has no effect with network_mode: host, where the program listens directly on the board: remove it",
      );
    else if (address?.includes(":"))
      conversion.note(
        value,
        `the port at ${address} is not published, because pods have only IPv4: remove the address`,
      );
    else return [{ value, target, published, protocol, address, isHostMode }];
    return [];
  });
  return [
    ...new Map(
      ports.map((port) => [`${port.address} ${port.published ?? `to ${port.target}`} ${port.protocol}`, port]),
    ).values(),
  ];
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
  const groups = Map.groupBy(ports, ({ published, address, isHostMode }) => {
    if (address !== undefined) return "host";
    if (published === undefined) return "NodePort";
    return isHostMode || pod.isGlobal || (isOnOwnBoard && pod.replicas <= 1) ? "host" : "LoadBalancer";
  });
  for (const type of ["LoadBalancer", "NodePort"] as const) {
    const group = groups.get(type);
    if (group === undefined) continue;
    const entries = group.map(({ target, published: port = target, protocol }) => ({
      name: `${(protocol ?? "tcp").toLowerCase()}-${port}`,
      port,
      targetPort: target,
      protocol,
    }));
    const isOwn = type === "LoadBalancer";
    addService(pod, isOwn ? "-ports" : "-any-ports", conversion, {
      type,
      allocateLoadBalancerNodePorts: isOwn ? false : undefined,
      // Docker also forwards to an unhealthy container. With several replicas, prefer the healthy ones.
      publishNotReadyAddresses: pod.replicas <= 1 || undefined,
      ports: entries,
    });
  }
  for (const { value, published, protocol, address } of ports) {
    if (published === 22 && protocol === undefined && address === undefined)
      conversion.note(value, "port 22 is reserved for the boards' SSH server: publish another one, such as 2222");
    if (address !== undefined && address !== "127.0.0.1" && conversion.options.board === undefined)
      conversion.note(
        value,
        `the port is published only if the pod's board has the address ${address}: choose that board with "node.hostname == BOARD" in deploy.placement.constraints, or with \`bramble apply --board\``,
      );
  }
  // A user who applies the file on a board will try localhost. Services do not work there, so add host ports.
  const local = conversion.options.isOnBoard && pod.replicas <= 1 ? (groups.get("LoadBalancer") ?? []) : [];
  return buildHostPorts(groups.get("host") ?? [], local, conversion);
}

/** Builds the `hostPort` entries, one per container port and protocol: server-side apply uses those as the key. */
function buildHostPorts(ports: readonly Port[], local: readonly Port[], conversion: Conversion): Fields[] {
  const taken = new Map<string, Fields>();
  for (const port of [...ports, ...local]) {
    const { value, target, published = target, protocol, address } = port;
    const key = `${target} ${protocol}`;
    const isLocal = local.includes(port);
    if (!taken.has(key))
      taken.set(key, { containerPort: target, hostPort: published, hostIP: isLocal ? "127.0.0.1" : address, protocol });
    else if (!isLocal)
      conversion.note(
        value,
        `port ${target} is published only once on the pod's board, by its first entry: remove this one`,
      );
  }
  return [...taken.values()];
}
