/** Informers that several controllers share, so that there is one watch for each kind. */
import type { ApiObject } from "#api/meta/object-meta.ts";
import { type AnyResource, qualifiedPlural, type Resource } from "#api/resource.ts";
import { assert } from "#lib/assert.ts";
import type { ApiClient } from "./api-client.ts";
import type { Environment } from "./controller.ts";
import { type Informer, WatchingInformer } from "./informer.ts";

interface Follower {
  run(signal: AbortSignal): Promise<void>;
  whenSynced(signal: AbortSignal): Promise<void>;
}

export interface FollowedMetadata {
  readonly informer: Informer<ApiObject>;
  /** Stops the informer. */
  end(): void;
}

/** The informers of one client. Request every kind before calling `run`. */
export class SharedInformers {
  readonly #client: ApiClient;
  readonly #environment: Environment;
  readonly #followers: Follower[] = [];
  #signal: AbortSignal | undefined;
  readonly #metadata = new Map<AnyResource, Informer<ApiObject>>();
  /** The informers, keyed by resource. The key determines the informer's type. */
  readonly #informers = new WeakMap<AnyResource, unknown>();

  constructor(client: ApiClient, environment: Environment) {
    this.#client = client;
    this.#environment = environment;
  }

  /** The shared informer of `resource`. */
  for<T extends ApiObject>(resource: Resource<T>): Informer<T> {
    const known = this.#informers.get(resource);
    // The cast is safe: the informer was stored for this same resource.
    if (known !== undefined) return known as Informer<T>;
    assert(this.#signal === undefined, "kinds are asked for before they are followed");
    const client = this.#client;
    const informer = new WatchingInformer<T>(
      qualifiedPlural(resource),
      {
        list: (signal) => client.list(resource, {}, signal),
        watch: (resourceVersion, signal) => client.watch(resource, resourceVersion, {}, signal),
      },
      this.#environment,
    );
    this.#informers.set(resource, informer);
    this.#followers.push(informer);
    return informer;
  }

  /** Like `for`, but keeps only the metadata of the objects, to save memory. */
  forMetadata(resource: AnyResource): Informer<ApiObject> {
    const known = this.#metadata.get(resource);
    if (known !== undefined) return known;
    assert(this.#signal === undefined, "kinds are asked for before they are followed");
    const informer = this.#metadataInformer(resource);
    this.#metadata.set(resource, informer);
    this.#followers.push(informer);
    return informer;
  }

  /** Like `forMetadata`, but for kinds that appear after `run`, and not shared. */
  followMetadata(resource: AnyResource): FollowedMetadata {
    const ending = new AbortController();
    const informer = this.#metadataInformer(resource);
    assert(this.#signal !== undefined, "later kinds are followed only after `run`");
    const signal = AbortSignal.any([this.#signal, ending.signal]);
    // Do not catch errors: `run` rejects only on a bug, which must end the process.
    void informer.run(signal);
    return { informer, end: () => ending.abort() };
  }

  #metadataInformer(resource: AnyResource): WatchingInformer<ApiObject> {
    const client = this.#client;
    return new WatchingInformer<ApiObject>(
      `${qualifiedPlural(resource)} (metadata)`,
      {
        list: async (signal) => {
          const list = await client.list(resource, {}, signal);
          return { ...list, items: list.items.map(stripToMetadata) };
        },
        async *watch(resourceVersion, signal) {
          for await (const event of client.watch(resource, resourceVersion, {}, signal)) {
            yield "object" in event ? { ...event, object: stripToMetadata(event.object) } : event;
          }
        },
      },
      this.#environment,
    );
  }

  /** Runs all requested informers, until the signal aborts and all have ended. */
  async run(signal: AbortSignal): Promise<void> {
    this.#signal = signal;
    await Promise.all(this.#followers.map((informer) => informer.run(signal)));
  }

  /** Resolves once all requested kinds have been listed. */
  async whenSynced(signal: AbortSignal): Promise<void> {
    await Promise.all(this.#followers.map((informer) => informer.whenSynced(signal)));
  }
}

function stripToMetadata({ apiVersion, kind, metadata }: ApiObject): ApiObject {
  const { managedFields: _, annotations: __, labels: ___, ...rest } = metadata;
  return { apiVersion, kind, metadata: rest };
}
