/**
 * Creates APIServices for the API server's own APIs, and checks whether aggregated APIs are available. Also publishes
 * the ConfigMap with which extension servers authenticate the API server.
 */

import type { KindTable } from "#api/kind-table.ts";
import { customResourceDefinitionResource } from "#api/kinds/apiextensions/custom-resource-definition.ts";
import {
  type ApiService,
  type ApiServiceCondition,
  apiServiceResource,
} from "#api/kinds/apiregistration/api-service.ts";
import { configMapResource } from "#api/kinds/config-map.ts";
import { endpointsResource } from "#api/kinds/endpoints.ts";
import { serviceResource } from "#api/kinds/service.ts";
import { withCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { extensionAuthenticationConfigMap } from "#api/rules/extension-authentication.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import { successBody } from "#client/reply.ts";
import { messageOf } from "#lib/errors.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { sameJson } from "#lib/same-json.ts";
import { planLocalApiServices } from "./local-api-services.ts";
import { checkApiServiceAvailability, failedDiscoveryCondition, hasConditionChanged, passedCondition } from "./plan.ts";

/** The queue key for all of the API server's own APIs. No APIService can have this name. */
const own = "own APIs";
const writesMax = 16;
/** The check interval by availability: as in Kubernetes, but shorter for a failed API, which may be starting. */
const checkMs = { True: 30_000, False: 5_000, Unknown: 5_000 };

export function apiServiceController(context: ControllerContext, caPem: string, builtInKinds: KindTable): Controller {
  const { client, informers, clock } = context;
  const apiServices = informers.for(apiServiceResource);
  const definitions = informers.for(customResourceDefinitionResource);
  const services = informers.for(serviceResource);
  const endpoints = informers.for(endpointsResource);
  const configMaps = informers.for(configMapResource);
  const authentication = extensionAuthenticationConfigMap(caPem);
  const authenticationKey = objectKey(authentication);

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    if (key === own) return reconcileLocalApis(signal);
    const api = apiServices.cache.get(key);
    if (api === undefined || api.metadata.deletionTimestamp !== undefined) return done;
    const { namespace = "", name = "" } = api.spec.service ?? {};
    const place = `${namespace}/${name}`;
    const facts = { service: services.cache.get(place), endpoints: endpoints.cache.get(place) };
    const judgement = checkApiServiceAvailability(api, facts, builtInKinds);
    const condition = judgement.type === "ask" ? await probeDiscovery(api, signal) : judgement.condition;
    if (hasConditionChanged(api, condition)) await writeCondition(api, condition, signal);
    return judgement.type === "ask" ? { kind: "after", delayMs: checkMs[condition.status] } : done;
  }

  async function probeDiscovery(api: ApiService, signal: AbortSignal): Promise<ApiServiceCondition> {
    const path = `/apis/${api.spec.group}/${api.spec.version}`;
    try {
      successBody(await client.transport.request({ method: "GET", path }, signal));
      return passedCondition;
    } catch (error) {
      signal.throwIfAborted();
      return failedDiscoveryCondition(api, messageOf(error));
    }
  }

  async function writeCondition(api: ApiService, condition: ApiServiceCondition, signal: AbortSignal): Promise<void> {
    const conditions = withCondition(api.status.conditions, condition, formatTime(clock.now()));
    await client.updateStatus(apiServiceResource, { ...api, status: { ...api.status, conditions } }, signal);
  }

  async function reconcileLocalApis(signal: AbortSignal): Promise<Outcome> {
    const published = configMaps.cache.get(authenticationKey);
    if (published === undefined) await client.create(configMapResource, authentication, signal);
    else if (!sameJson(published.data, authentication.data))
      await client.update(configMapResource, { ...published, data: authentication.data }, signal);
    const known = new Map(Array.from(apiServices.cache.values(), (each) => [each.metadata.name, each]));
    const { create, remove } = planLocalApiServices(known, definitions.cache.values(), builtInKinds);
    await inParallel(create, writesMax, async (each) => void (await client.create(apiServiceResource, each, signal)));
    await inParallel(
      remove,
      writesMax,
      async (each) => void (await client.remove(apiServiceResource, each, {}, signal)),
    );
    return done;
  }

  const apiServicesUsingService = ({ key }: { readonly key: string }) =>
    Array.from(apiServices.cache.values())
      .filter(({ spec: { service } }) => service !== undefined && `${service.namespace}/${service.name}` === key)
      .map(({ metadata }) => metadata.name);
  return defineController(context, {
    name: "api-service",
    // Check in parallel, so that one unresponsive API does not delay the others.
    concurrency: 4,
    for: apiServiceResource,
    watches: [
      (wake) => wake(own),
      watch(apiServices, ({ type }) => (type === "deleted" ? [own] : [])),
      watch(definitions, () => [own]),
      watch(configMaps, ({ key }) => (key === authenticationKey ? [own] : [])),
      watch(services, apiServicesUsingService),
      watch(endpoints, apiServicesUsingService),
    ],
    reconcile,
  });
}
