/** The ports of a board that a pod asks for. */
import type { Pod } from "./pod.ts";
import { sidecarsOf } from "./pod-state.ts";

/** A port on the board that is forwarded to a pod's port. */
export interface HostPort {
  readonly protocol: "TCP" | "UDP" | "SCTP";
  readonly port: number;
  /** One of the board's addresses; undefined for all of them. */
  readonly address: string | undefined;
  readonly podPort: number;
  /** Set if the pod asks for all addresses in so many words, and so for clients from the internet over IPv6. */
  readonly isPublic?: true;
}

/** Lists the host ports of a pod. With `hostNetwork`, every container port counts as a host port. */
export function hostPortsOf({ spec }: Pick<Pod, "spec">): readonly HostPort[] {
  const ports = [...sidecarsOf({ spec }), ...spec.containers].flatMap((container) => container.ports ?? []);
  return ports.flatMap(({ protocol, hostPort, hostIP, containerPort }) => {
    const port = hostPort ?? (spec.hostNetwork === true ? containerPort : 0);
    const address = hostIP === "" || hostIP === "0.0.0.0" ? undefined : hostIP;
    return port > 0
      ? [{ protocol, port, address, podPort: containerPort, ...(hostIP === "0.0.0.0" && { isPublic: true }) }]
      : [];
  });
}
