/**
 * Copies Endpoints that a person wrote for a Service without a selector to EndpointSlices, because boards and DNS read
 * only those.
 */
import { type EndpointSlice, endpointSliceResource } from "#api/kinds/discovery/endpoint-slice.ts";
import { endpointsResource } from "#api/kinds/endpoints.ts";
import { serviceResource } from "#api/kinds/service.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, oldAndNewObjects, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { serviceKeyOfSlice } from "../endpoint-slice/slice-changes.ts";
import { writeSlices } from "../endpoint-slice/write-slices.ts";
import { managedByThis, planMirror } from "./plan.ts";

export function endpointSliceMirroringController(context: ControllerContext): Controller {
  const { informers } = context;
  const services = informers.for(serviceResource);
  const endpoints = informers.for(endpointsResource);
  const slices = informers.for(endpointSliceResource);
  const slicesByService = slices.cache.indexBy(indexByServiceKey);
  const recorder = new EventRecorder(context, "endpoint-slice-mirroring-controller");

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const written = endpoints.cache.get(key);
    const { skippedCount, ...changes } = planMirror(written, services.cache.get(key), slicesByService.get(key));
    const isChanged = changes.create.length + changes.update.length > 0;
    if (written !== undefined && isChanged && skippedCount > 0) {
      const message = `A max of 1000 addresses can be mirrored to EndpointSlices per Endpoints subset. ${skippedCount} addresses were skipped`;
      recorder.record(written, { type: "Warning", reason: "TooManyAddressesToMirror", message });
    }
    await writeSlices(context, changes, signal);
    return done;
  }

  return defineController(context, {
    name: "endpoint-slice-mirroring",
    watches: [
      watch(services),
      watch(endpoints),
      watch(slices, (change) => oldAndNewObjects(change).flatMap(indexByServiceKey)),
    ],
    reconcile,
  });
}

function indexByServiceKey(slice: EndpointSlice): readonly string[] {
  return serviceKeyOfSlice(slice, managedByThis);
}
