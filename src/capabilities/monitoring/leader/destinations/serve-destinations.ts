/** While this voter leads, runs one job for each receiver and each export. Without any, none of their code is loaded. */

import { secretResource } from "#api/kinds/secret.ts";
import { serviceResource } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import { alertReceiverResource } from "../../contract/alert-receiver.ts";
import type { DestinationSpec } from "../../contract/destination.ts";
import { destinationNamespace } from "../../contract/destination-settings.ts";
import { telemetryExportResource } from "../../contract/telemetry-export.ts";
import { type DestinationContext, type DestinationJob, WakeSignal } from "./destination-work.ts";

export interface ServeOptions extends Omit<DestinationContext, "secrets" | "services" | "carrier"> {
  /** Running informers that cover all kinds that telemetry needs. */
  readonly informers: SharedInformers;
  readonly openCarrier: () => Promise<DestinationContext["carrier"]>;
  /** Called with an unexpected error (a bug). */
  readonly fail: (error: unknown) => void;
}

type DestinationObject = ApiObject & { readonly spec: DestinationSpec };
type Work<T> = (context: DestinationContext, job: DestinationJob<T>) => Promise<void>;

/** Runs a job for each alert receiver and telemetry export, until `signal` aborts. */
export async function serveDestinations(options: ServeOptions, signal: AbortSignal): Promise<void> {
  // Before the caches are synced, every problem would seem to have ended.
  await options.informers.whenSynced(signal).catch(() => {});
  if (signal.aborted) return;
  runJobForEachObject(
    options,
    alertReceiverResource,
    async () => (await import("../alerts/send-alerts.ts")).sendAlerts,
    signal,
  );
  runJobForEachObject(
    options,
    telemetryExportResource,
    async () => (await import("./export-topics.ts")).exportTopics,
    signal,
  );
}

function runJobForEachObject<T extends DestinationObject>(
  options: ServeOptions,
  resource: Resource<T>,
  load: () => Promise<Work<T>>,
  signal: AbortSignal,
): void {
  const endings = new Map<string, AbortController>();
  const unsubscribe = options.informers.for(resource).onChange(({ type, key, object }) => {
    if (type === "updated") return;
    endings.get(key)?.abort(new Error(`the ${resource.kind} was deleted`));
    endings.delete(key);
    if (type === "deleted") return;
    const ending = new AbortController();
    endings.set(key, ending);
    runJob(options, resource, object, load, AbortSignal.any([signal, ending.signal])).catch(options.fail);
  });
  signal.addEventListener("abort", unsubscribe, { once: true });
}

async function runJob<T extends DestinationObject>(
  options: ServeOptions,
  resource: Resource<T>,
  first: T,
  load: () => Promise<Work<T>>,
  signal: AbortSignal,
): Promise<void> {
  const { informers, client } = options;
  const own = informers.for(resource);
  const secrets = informers.for(secretResource);
  const services = informers.for(serviceResource);
  const [work, carrier] = await Promise.all([load(), options.openCarrier()]);
  const bell = new WakeSignal();
  const current = () => own.cache.get(first.metadata.name) ?? first;
  const subscriptions = [
    own.onChange(({ key }) => key === first.metadata.name && bell.ring()),
    secrets.onChange(({ key }) => key === `${destinationNamespace}/${current().spec.secretName}` && bell.ring()),
    services.onChange(() => bell.ring()),
  ];
  signal.addEventListener("abort", () => bell.ring(), { once: true });
  const writeStatus = async (next: T) => {
    const { metadata } = await client.updateStatus(resource, next, signal);
    await own.whenCaughtUp(metadata.resourceVersion, signal);
  };
  try {
    await work(
      { ...options, carrier, secrets: secrets.cache, services: services.cache },
      { current, writeStatus, bell, signal },
    );
  } finally {
    for (const unsubscribe of subscriptions) unsubscribe();
  }
}
