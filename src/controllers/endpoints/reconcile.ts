/**
 * Keeps the Endpoints of every Service with a selector up to date. Endpoints of other Services belong to the people who
 * wrote them.
 */

import { type Endpoints, endpointsResource } from "#api/kinds/endpoints.ts";
import { type Service, serviceResource } from "#api/kinds/service.ts";
import { managedByLabel, managedByThis } from "#api/services/endpoints-labels.ts";
import { hasSelector } from "#api/services/service-endpoint.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { parseObjectKey } from "#client/object-cache.ts";
import { isAlreadyExists, isConflict, isNamespaceTerminating, isNotFound } from "#client/refusal.ts";
import { messageOf } from "#lib/errors.ts";
import { followSelectedPods } from "../selected-pods.ts";
import { planEndpoints } from "./plan.ts";

/** The delay that batches changes into one write. It does no harm, because boards do not read Endpoints. */
const gatherMs = 100;

export function endpointsController(context: ControllerContext): Controller {
  const { client, informers } = context;
  const services = informers.for(serviceResource);
  const endpoints = informers.for(endpointsResource);
  const recorder = new EventRecorder(context, "endpoint-controller");
  const { podsOf, watches } = followSelectedPods(informers, gatherMs);
  /**
   * Services that this controller has seen deleted. Their Endpoints are deleted too, but not Endpoints that a person
   * wrote before creating the Service.
   */
  const gone = new Set<string>();

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const service = services.cache.get(key);
    const current = endpoints.cache.get(key);
    if (service === undefined) await deleteEndpoints(key, current, signal);
    else if (hasSelector(service.spec))
      await writeEndpoints(service, planEndpoints(service, podsOf(service), current), signal);
    return done;
  }

  async function deleteEndpoints(key: string, current: Endpoints | undefined, signal: AbortSignal): Promise<void> {
    const isOurs = current?.metadata.labels?.[managedByLabel] === managedByThis;
    if (current !== undefined && (isOurs || gone.has(key))) {
      // The cache of Services may be behind that of Endpoints, so the API is asked whether the Service exists.
      if ((await client.find(serviceResource, parseObjectKey(key), signal)) !== undefined) return;
      await client.delete(
        endpointsResource,
        current.metadata,
        { preconditions: { uid: current.metadata.uid } },
        signal,
      );
    }
    gone.delete(key);
  }

  async function writeEndpoints(service: Service, wanted: Endpoints | undefined, signal: AbortSignal): Promise<void> {
    if (wanted === undefined) return;
    const isNew = wanted.metadata.uid === undefined;
    try {
      const written = isNew
        ? await client.create(endpointsResource, wanted, signal)
        : await client.update(endpointsResource, wanted, signal);
      await endpoints.whenCaughtUp(written.metadata.resourceVersion, signal);
    } catch (error) {
      const isPassing = [isConflict, isAlreadyExists, isNotFound, isNamespaceTerminating].some((is) => is(error));
      if (signal.aborted || isPassing) throw error;
      const { namespace, name } = service.metadata;
      const [reason, what] = isNew
        ? ["FailedToCreateEndpoint", `create endpoint for service ${namespace}/${name}`]
        : ["FailedToUpdateEndpoint", `update endpoint ${namespace}/${name}`];
      recorder.record(wanted, { type: "Warning", reason, message: `Failed to ${what}: ${messageOf(error)}` });
      throw error;
    }
  }

  services.onChange(({ type, key }) => {
    if (type === "deleted") gone.add(key);
  });
  return defineController(context, {
    name: "endpoints",
    concurrency: 4,
    watches: [...watches, watch(endpoints, ({ key }) => [key], gatherMs)],
    reconcile,
  });
}
