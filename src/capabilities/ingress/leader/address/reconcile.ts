/** Keeps the Service that gives the Ingresses of a class one address on the LAN, if the fleet has a range for Services. */
import { configMapResource } from "#api/kinds/config-map.ts";
import { type EndpointSlice, endpointSliceResource } from "#api/kinds/discovery/endpoint-slice.ts";
import { ingressResource } from "#api/kinds/networking/ingress.ts";
import { ingressClassResource } from "#api/kinds/networking/ingress-class.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { serviceResource } from "#api/kinds/service.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { serviceKeyOfSlice } from "#controllers/endpoint-slice/slice-changes.ts";
import { writeSlices } from "#controllers/endpoint-slice/write-slices.ts";
import { parseRanges } from "#controllers/service-load-balancer/address-ranges.ts";
import { findIngressClass, ingressServiceKey, isOwnClass } from "../../contract/ingress-class.ts";
import { boardsServing } from "../status/plan.ts";
import { classOfService, managedByThis, planIngressAddress } from "./plan.ts";

/** Batching delay, so that boards that start together cause one change. */
const gatherMs = 1_000;
const rangeKey = "kube-system/load-balancer";

/** Reconciles IngressClasses by name. */
export function ingressAddressController(context: ControllerContext): Controller {
  const { client, informers } = context;
  const ingresses = informers.for(ingressResource);
  const classes = informers.for(ingressClassResource);
  const nodes = informers.for(nodeResource);
  const services = informers.for(serviceResource);
  const configMaps = informers.for(configMapResource);
  const slices = informers.for(endpointSliceResource);
  const slicesByService = slices.cache.indexBy(indexByServiceKey);

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const all = Array.from(classes.cache.values());
    const found = classes.cache.get(name);
    const isUsed =
      isOwnClass(found) &&
      Array.from(ingresses.cache.values()).some((ingress) => findIngressClass(ingress, all) === found);
    const key = ingressServiceKey(name);
    const service = services.cache.get(key);
    const ranges = parseRanges(configMaps.cache.get(rangeKey)?.data?.["addresses"] ?? "");
    const plan = planIngressAddress({
      ingressClass: isUsed ? found : undefined,
      // If the configured address range is invalid, neither create nor delete the Service.
      hasRange: typeof ranges === "string" ? service !== undefined : ranges.length > 0,
      boards: isUsed ? boardsServing(found, nodes.cache.values()) : [],
      service,
      slices: slicesByService.get(key),
    });
    const written =
      (plan.create && (await client.create(serviceResource, plan.create, signal))) ??
      (plan.update && (await client.update(serviceResource, plan.update, signal)));
    if (written !== undefined) await services.whenCaughtUp(written.metadata.resourceVersion, signal);
    if (plan.remove !== undefined) await client.remove(serviceResource, plan.remove, {}, signal);
    await writeSlices(context, plan.slices, signal);
    return done;
  }

  const classNames = () => Array.from(classes.cache.values(), ({ metadata }) => metadata.name);
  const classNamesIfAnyIngress = () => (ingresses.cache.size === 0 ? [] : classNames());
  return defineController(context, {
    name: "ingress-address",
    watches: [
      watch(classes),
      watch(ingresses, classNames, gatherMs),
      watch(nodes, classNamesIfAnyIngress, gatherMs),
      watch(configMaps, ({ key }) => (key === rangeKey ? classNames() : [])),
      watch(services, ({ object }) => classOfService(object) ?? []),
      watch(slices, ({ object }) =>
        indexByServiceKey(object).flatMap((key) => {
          const service = services.cache.get(key);
          return service === undefined ? [] : (classOfService(service) ?? []);
        }),
      ),
    ],
    reconcile,
  });
}

function indexByServiceKey(slice: EndpointSlice): readonly string[] {
  return serviceKeyOfSlice(slice, managedByThis);
}
