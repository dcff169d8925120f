/**
 * Keeps the EndpointSlices of every Service with a selector up to date. The boards derive their forwarding rules from
 * them.
 */
import { type EndpointSlice, endpointSliceResource } from "#api/kinds/discovery/endpoint-slice.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type Service, serviceResource } from "#api/kinds/service.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, oldAndNewObjects, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { followSelectedPods } from "../selected-pods.ts";
import { managedByThis, planEndpointSlices } from "./plan.ts";
import { serviceKeyOfSlice } from "./slice-changes.ts";
import { writeSlices } from "./write-slices.ts";

const zoneLabel = "topology.kubernetes.io/zone";

export function endpointSliceController(context: ControllerContext): Controller {
  const { informers } = context;
  const services = informers.for(serviceResource);
  const nodes = informers.for(nodeResource);
  const slices = informers.for(endpointSliceResource);
  const slicesByService = slices.cache.indexBy(indexByServiceKey);
  const recorder = new EventRecorder(context, "endpoint-slice-controller");
  const { podsOf, watches } = followSelectedPods(informers);
  const recordedMissing = new Map<string, string>();
  const zoneOf = (node: string) => nodes.cache.get(node)?.metadata.labels?.[zoneLabel];

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const service = services.cache.get(key);
    if (service === undefined) {
      // The garbage collector deletes the slices of a deleted Service.
      recordedMissing.delete(key);
      return done;
    }
    const { missingPorts, ...changes } = planEndpointSlices(service, podsOf(service), slicesByService.get(key), zoneOf);
    recordMissingPorts(key, service, missingPorts);
    await writeSlices(context, changes, signal);
    return done;
  }

  /** Records an event each time the set of missing ports changes. */
  function recordMissingPorts(key: string, service: Service, ports: readonly string[]): void {
    const missing = ports.join();
    if (missing === (recordedMissing.get(key) ?? "")) return;
    recordedMissing.set(key, missing);
    for (const port of ports) {
      const message = `No pod of this Service has a port named "${port}": name it in a container's ports, or use its number.`;
      recorder.record(service, { type: "Warning", reason: "TargetPortNotFound", message });
    }
  }

  return defineController(context, {
    name: "endpoint-slice",
    concurrency: 8,
    // No debounce: a pod that is no longer ready keeps getting requests until the slices are updated.
    watches: [...watches, watch(slices, (change) => oldAndNewObjects(change).flatMap(indexByServiceKey))],
    reconcile,
  });
}

function indexByServiceKey(slice: EndpointSlice): readonly string[] {
  return serviceKeyOfSlice(slice, managedByThis);
}
