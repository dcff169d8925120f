/** Chooses the pod for a proxied request to a Service, round-robin among the ready ones. */
import { z } from "zod";
import { ApiError } from "#api/api-error.ts";
import { type EndpointSubset, type Endpoints, endpointsResource } from "#api/kinds/endpoints.ts";
import { type Pod, podResource, podSchema } from "#api/kinds/pod.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { type Service, serviceResource } from "#api/kinds/service.ts";
import type { FleetObjects, ObjectName } from "../fleet-objects.ts";
import { type Backend, podBackend, portOfPod } from "./backend.ts";
import type { ProxyName } from "./proxy-name.ts";
import { requireProxyable } from "./proxyable-address.ts";

type ServicePort = NonNullable<Service["spec"]["ports"]>[number];

const podListSchema = z.object({ items: z.array(podSchema) });

/**
 * Picks a Service's next pod, round-robin by `turn`. Throws `ApiError`: 404 if there is no such Service, 503 without an
 * endpoint, 400 for a forbidden address.
 */
export async function serviceBackend(
  objects: FleetObjects,
  namespace: string,
  { scheme, name, port }: ProxyName,
  turn: number,
  signal: AbortSignal,
): Promise<Backend> {
  const service = await objects.get(serviceResource, { namespace, name }, signal);
  const wanted = findPort(service, port);
  const endpoints = await findEndpoints(objects, { namespace, name }, signal);
  if (endpoints !== undefined) {
    const { address, number } = chooseAddress(endpoints, name, wanted, turn);
    const pod = await findEndpointPod(objects, namespace, address, signal);
    return podBackend(pod, scheme, number);
  }
  // The Service has no EndpointSlices yet: the pods that match its selector are used.
  const ready = (await selectedPods(objects, namespace, service, signal)).filter(isPodReady);
  const pod = ready[turn % ready.length];
  if (pod === undefined) throw noEndpointsError(name);
  return podBackend(pod, scheme, portOfPod(pod, String(wanted.targetPort ?? wanted.port), scheme));
}

export function findPort(service: Service, asked: string): ServicePort {
  const ports = service.spec.ports ?? [];
  const [only, ...others] = ports;
  const found =
    asked === "" && others.length === 0
      ? only
      : ports.find((each) => each.name === asked || String(each.port) === asked);
  if (found !== undefined) return found;
  const named = ports.map((each) => each.name ?? String(each.port)).join(", ");
  throw ApiError.serviceUnavailable(
    `no service port "${asked}" found for service "${service.metadata.name}": ask for one of ${named || "none"}`,
  );
}

async function findEndpoints(
  objects: FleetObjects,
  name: ObjectName,
  signal: AbortSignal,
): Promise<Endpoints | undefined> {
  try {
    return await objects.get(endpointsResource, name, signal);
  } catch (thrown) {
    if (thrown instanceof ApiError && thrown.code === 404) return undefined;
    throw thrown;
  }
}

type Address = NonNullable<EndpointSubset["addresses"]>[number];

export function chooseAddress(
  { subsets = [] }: { readonly subsets?: Endpoints["subsets"] },
  service: string,
  wanted: ServicePort,
  turn: number,
) {
  const choices = subsets.flatMap(({ addresses = [], ports = [] }) => {
    const port = ports.find(({ name = "" }) => name === (wanted.name ?? ""));
    return port === undefined ? [] : addresses.map((address) => ({ address, number: port.port }));
  });
  const chosen = choices[turn % choices.length];
  if (chosen === undefined) throw noEndpointsError(service);
  requireProxyable(chosen.address.ip);
  return chosen;
}

async function findEndpointPod(
  objects: FleetObjects,
  namespace: string,
  { ip, targetRef }: Address,
  signal: AbortSignal,
): Promise<Pod> {
  if (targetRef?.kind === "Pod" && targetRef.name !== undefined) {
    return objects.getPod({ namespace, name: targetRef.name }, signal);
  }
  const fieldSelector = `status.podIP=${ip}`;
  const [pod] = podListSchema.parse(await objects.list(podResource, namespace, { fieldSelector }, signal)).items;
  if (pod !== undefined) return pod;
  throw ApiError.serviceUnavailable(
    `no pod in the namespace has the endpoint's address ${ip}: only pods can be proxied`,
  );
}

async function selectedPods(
  objects: FleetObjects,
  namespace: string,
  { metadata, spec }: Service,
  signal: AbortSignal,
): Promise<readonly Pod[]> {
  const labels = Object.entries(spec.selector ?? {});
  if (labels.length === 0) throw noEndpointsError(metadata.name);
  const labelSelector = labels.map(([name, value]) => `${name}=${value}`).join(",");
  return podListSchema.parse(await objects.list(podResource, namespace, { labelSelector }, signal)).items;
}

function noEndpointsError(service: string): ApiError {
  return ApiError.serviceUnavailable(`no endpoints available for service "${service}"`);
}
