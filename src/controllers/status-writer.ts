/** Writes an object's status if it has changed. */

import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import type { ApiClient } from "#client/api-client.ts";
import { done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { Informer } from "#client/informer.ts";
import { sameJson } from "#lib/same-json.ts";

type WithStatus = ApiObject & { readonly status: object };

export class StatusWriter<T extends WithStatus> {
  readonly #client: ApiClient;
  readonly #resource: Resource<T>;
  readonly #informer: Informer<T>;

  constructor({ client, informers }: ControllerContext, resource: Resource<T>) {
    this.#client = client;
    this.#resource = resource;
    this.#informer = informers.for(resource);
  }

  /** Writes a changed status and waits for the cache. `recheckMs` is the time until the next reconcile. */
  async write(object: T, status: T["status"], recheckMs: number | undefined, signal: AbortSignal): Promise<Outcome> {
    if (!sameJson(object.status, status)) {
      const written = await this.#client.updateStatus(this.#resource, { ...object, status }, signal);
      await this.#informer.whenCaughtUp(written.metadata.resourceVersion, signal);
    }
    return recheckMs === undefined ? done : { kind: "after", delayMs: recheckMs };
  }
}
