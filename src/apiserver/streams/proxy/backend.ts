/** The backend of a proxy path: a port of a pod, which only the pod's own board can reach. */
import { ApiError } from "#api/api-error.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { requirePodBoard } from "../find-container.ts";
import { parsePort } from "../port-forward/parse-port.ts";
import { requireProxyable } from "./proxyable-address.ts";

export interface Backend {
  readonly scheme: "http" | "https";
  readonly board: string;
  readonly namespace: string;
  readonly pod: string;
  readonly uid: string;
  /** The pod's IP address. */
  readonly address: string;
  readonly port: number;
}

const schemePorts = { http: 80, https: 443 };

/** Returns the proxy target for a pod's port. Throws `ApiError` if the pod has no board or no allowed address. */
export function podBackend(pod: Pod, scheme: "http" | "https", port: number): Backend {
  const { name, namespace = "", uid = "" } = pod.metadata;
  const board = requirePodBoard(pod);
  const address = pod.status.podIP ?? "";
  if (address === "") {
    throw ApiError.serviceUnavailable(`pod "${name}" has no address yet: try again when it is running`);
  }
  requireProxyable(address);
  return { scheme, board, namespace, pod: name, uid, address, port };
}

/** Resolves a port name or number; by default the pod's first declared port. Throws `ApiError` (400). */
export function portOfPod(pod: Pod, port: string, scheme: "http" | "https"): number {
  const ports = pod.spec.containers.flatMap((container) => container.ports ?? []);
  if (port === "") return ports[0]?.containerPort ?? schemePorts[scheme];
  const number = parsePort(port) ?? ports.find(({ name }) => name === port)?.containerPort;
  if (number === undefined) throw ApiError.badRequest(`pod "${pod.metadata.name}" has no port "${port}"`);
  return number;
}
