/** Keeps the `kubernetes` Service, its Endpoints and its EndpointSlice up to date with the voters. */
import { type EndpointSlice, endpointSliceResource } from "#api/kinds/discovery/endpoint-slice.ts";
import { type Endpoints, endpointsResource } from "#api/kinds/endpoints.ts";
import { serviceResource } from "#api/kinds/service.ts";
import type { Resource } from "#api/resource.ts";
import { kubernetesServiceName, kubernetesServiceNamespace } from "#api/services/kubernetes-service.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { type ApiServers, buildKubernetesService, planEndpointSlice, planEndpoints } from "./plan.ts";

const key = `${kubernetesServiceNamespace}/${kubernetesServiceName}`;

export interface ApiServersSource {
  current(): ApiServers;
  /** Calls `listener` when the result of `current` may have changed. */
  onChange(listener: () => void): void;
}

export function kubernetesServiceController(
  context: ControllerContext,
  servers: ApiServersSource,
  address: string,
): Controller {
  const { client, informers } = context;
  const services = informers.for(serviceResource);
  const endpoints = informers.for(endpointsResource);
  const slices = informers.for(endpointSliceResource);

  async function reconcile(_key: string, signal: AbortSignal): Promise<Outcome> {
    const now = servers.current();
    if (services.cache.get(key) === undefined)
      await client.create(serviceResource, buildKubernetesService(now, address), signal);
    await createOrUpdate(endpointsResource, planEndpoints(endpoints.cache.get(key), now), signal);
    await createOrUpdate(endpointSliceResource, planEndpointSlice(slices.cache.get(key), now), signal);
    return done;
  }

  async function createOrUpdate<T extends Endpoints | EndpointSlice>(
    resource: Resource<T>,
    wanted: T | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    if (wanted === undefined) return;
    if (wanted.metadata.uid === undefined) await client.create(resource, wanted, signal);
    else await client.update(resource, wanted, signal);
  }

  const keyIfKubernetesService = (change: { readonly key: string }) => (change.key === key ? [key] : []);
  return defineController(context, {
    name: "kubernetes-service",
    watches: [
      (wake) => wake(key),
      (wake) => servers.onChange(() => wake(key)),
      watch(services, keyIfKubernetesService),
      watch(endpoints, keyIfKubernetesService),
      watch(slices, keyIfKubernetesService),
    ],
    reconcile,
  });
}
