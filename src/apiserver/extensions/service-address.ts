/** Chooses the endpoint of a Service for the next request, from this voter's local store. */
import { endpointsResource } from "#api/kinds/endpoints.ts";
import { isEndpoints, isService } from "#api/kinds/kind-guards.ts";
import { serviceResource } from "#api/kinds/service.ts";
import { objectKey } from "../storage/object-key.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import { chooseAddress, findPort } from "../streams/proxy/service-backend.ts";
import type { ExtensionRequest } from "./ports.ts";

export interface ServiceName {
  readonly namespace: string;
  readonly name: string;
  /** One of the Service's ports. */
  readonly port: number;
}

/** Picks an endpoint of the Service, rotating by `turn`. Throws Kubernetes' error if there is none. */
export async function serviceAddress(
  objects: Pick<ObjectStore, "get">,
  { namespace, name, port }: ServiceName,
  turn: number,
): Promise<Pick<ExtensionRequest, "host" | "port" | "pod">> {
  const [service, endpoints] = await Promise.all([
    objects.get(objectKey(serviceResource, { namespace, name })),
    objects.get(objectKey(endpointsResource, { namespace, name })),
  ]);
  if (service === undefined || !isService(service.object)) throw new Error(`service "${name}" not found`);
  const wanted = findPort(service.object, String(port));
  const subsets = endpoints !== undefined && isEndpoints(endpoints.object) ? endpoints.object.subsets : undefined;
  const { address, number } = chooseAddress({ subsets }, name, wanted, turn);
  const { ip: host, nodeName: board, targetRef: { kind, name: pod, uid } = {} } = address;
  const isPod = kind === "Pod" && board !== undefined && pod !== undefined && uid !== undefined;
  return { host, port: number, ...(isPod && { pod: { board, namespace, pod, uid } }) };
}
