/** Typed requests to an API server over any transport. A refused request throws `ApiError`. */
import { ApiError } from "#api/api-error.ts";
import type { ApiTransport, ChooseBoard, EventOutcome } from "#api/exchange.ts";
import { movedFromAnnotation } from "#api/kinds/binding.ts";
import type { Event } from "#api/kinds/event.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { DeleteOptions } from "#api/meta/delete-options.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import { collectionPath, type ObjectName, objectPath } from "#api/resource-path.ts";
import type { Subresource } from "#api/subresources.ts";
import { assert } from "#lib/assert.ts";
import type { SourceEvent } from "./informer.ts";
import { isConflict, isExpired, isNotFound } from "./refusal.ts";
import { type ObjectList, readListBody, readObjectBody, successBody } from "./reply.ts";

export interface ListOptions {
  readonly namespace?: string;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
  /** "0" allows an old state of this server. By default the list contains everything written before the request. */
  readonly resourceVersion?: string;
  readonly limit?: number;
  readonly continue?: string;
}

const mergePatchType = "application/merge-patch+json";

export class ApiClient {
  readonly transport: ApiTransport;

  constructor(transport: ApiTransport) {
    this.transport = transport;
  }

  /** Returns a client that adds these query parameters to each request, such as `fieldManager`. */
  withQuery(query: Readonly<Record<string, string>>): ApiClient {
    const { transport } = this;
    return new ApiClient({
      ...transport,
      request: (request, signal) => transport.request({ ...request, query: { ...query, ...request.query } }, signal),
      watch: (request, signal) => transport.watch(request, signal),
    });
  }

  /**
   * Returns a client for objects that consist only of stored parts and of the output of their schemas. An API server in
   * this process does not parse them again; it still admits and validates them.
   */
  withParsedBodies(): ApiClient {
    const { transport } = this;
    return new ApiClient({
      ...transport,
      request: (request, signal) => transport.request({ ...request, isParsed: true }, signal),
      watch: (request, signal) => transport.watch(request, signal),
    });
  }

  async get<T extends ApiObject>(resource: Resource<T>, ref: ObjectName, signal?: AbortSignal): Promise<T> {
    const reply = await this.transport.request({ method: "GET", path: objectPath(resource, ref) }, signal);
    return readObjectBody(resource, successBody(reply));
  }

  /** Like `get`, but returns undefined if the object does not exist. */
  async find<T extends ApiObject>(
    resource: Resource<T>,
    ref: ObjectName,
    signal?: AbortSignal,
  ): Promise<T | undefined> {
    try {
      return await this.get(resource, ref, signal);
    } catch (error) {
      if (isNotFound(error)) return undefined;
      throw error;
    }
  }

  async list<T extends ApiObject>(
    resource: Resource<T>,
    options: ListOptions = {},
    signal?: AbortSignal,
  ): Promise<ObjectList<T>> {
    const { namespace, limit, ...rest } = options;
    const query = { ...rest, ...(limit !== undefined && { limit: String(limit) }) };
    const reply = await this.transport.request(
      { method: "GET", path: collectionPath(resource, namespace), query },
      signal,
    );
    return readListBody(resource, successBody(reply));
  }

  /** Yields every change after `resourceVersion`, until the server ends the stream. */
  async *watch<T extends ApiObject>(
    resource: Resource<T>,
    resourceVersion: string,
    options: Pick<ListOptions, "namespace" | "labelSelector" | "fieldSelector">,
    signal: AbortSignal,
  ): AsyncIterable<SourceEvent<T>> {
    const { namespace, ...selectors } = options;
    const query = { ...selectors, watch: "true", allowWatchBookmarks: "true", resourceVersion };
    const path = collectionPath(resource, namespace);
    for await (const { type, object } of this.transport.watch({ method: "GET", path, query }, signal)) {
      switch (type) {
        case "ADDED":
        case "MODIFIED":
          yield { type: "put", object: readObjectBody(resource, object) };
          break;
        case "DELETED":
          yield { type: "delete", object: readObjectBody(resource, object) };
          break;
        case "BOOKMARK":
          yield {
            type: "bookmark",
            resourceVersion: readObjectBody(resource, object).metadata.resourceVersion ?? resourceVersion,
          };
          break;
        case "ERROR": {
          const error = ApiError.fromReply(500, object);
          yield isExpired(error) ? { type: "expired" } : { type: "failed", message: error.message };
          return;
        }
      }
    }
  }

  async create<T extends ApiObject>(resource: Resource<T>, object: T, signal?: AbortSignal): Promise<T> {
    const path = collectionPath(resource, object.metadata.namespace);
    const reply = await this.transport.request({ method: "POST", path, body: object }, signal);
    return readObjectBody(resource, successBody(reply));
  }

  /** See `ApiTransport.recordEvent`. Only a voter's own parts can call it. */
  recordEvent(event: Event, signal?: AbortSignal): Promise<EventOutcome> {
    assert(this.transport.recordEvent !== undefined, "events are recorded in the API server's process");
    return this.transport.recordEvent(event, signal);
  }

  /** Creates a pod. An API server in this process may ask `chooseBoard`, and then stores the pod bound. */
  async createBound(pods: Resource<Pod>, pod: Pod, chooseBoard: ChooseBoard, signal?: AbortSignal): Promise<Pod> {
    const path = collectionPath(pods, pod.metadata.namespace);
    const reply = await this.transport.request({ method: "POST", path, body: pod, chooseBoard }, signal);
    return readObjectBody(pods, successBody(reply));
  }

  /** Replaces the object. If it has a `resourceVersion`, that must be the current one. */
  update<T extends ApiObject>(resource: Resource<T>, object: T, signal?: AbortSignal): Promise<T> {
    return this.#put(resource, object, undefined, signal);
  }

  updateStatus<T extends ApiObject>(resource: Resource<T>, object: T, signal?: AbortSignal): Promise<T> {
    return this.#put(resource, object, "status", signal);
  }

  /** Merges `patch` into the object (RFC 7386). With a `metadata.resourceVersion`, a changed object is a conflict. */
  mergePatch<T extends ApiObject>(
    resource: Resource<T>,
    ref: ObjectName,
    patch: object,
    signal?: AbortSignal,
  ): Promise<T> {
    return this.#patch(resource, ref, undefined, patch, signal);
  }

  mergePatchStatus<T extends ApiObject>(
    resource: Resource<T>,
    ref: ObjectName,
    patch: object,
    signal?: AbortSignal,
  ): Promise<T> {
    return this.#patch(resource, ref, "status", patch, signal);
  }

  /** Deletes the object. Throws `NotFound` if it does not exist, and `Conflict` if a precondition fails. */
  async delete<T extends ApiObject>(
    resource: Resource<T>,
    ref: ObjectName,
    options: Pick<DeleteOptions, "gracePeriodSeconds" | "preconditions" | "propagationPolicy"> = {},
    signal?: AbortSignal,
  ): Promise<void> {
    const body = { apiVersion: "v1", kind: "DeleteOptions", ...options };
    successBody(await this.transport.request({ method: "DELETE", path: objectPath(resource, ref), body }, signal));
  }

  /** Deletes the object only if its uid still matches. Returns false if it is already gone or was replaced. */
  async remove<T extends ApiObject>(
    resource: Resource<T>,
    { metadata }: T,
    options: Pick<DeleteOptions, "gracePeriodSeconds" | "propagationPolicy"> = {},
    signal?: AbortSignal,
  ): Promise<boolean> {
    try {
      await this.delete(resource, metadata, { ...options, preconditions: { uid: metadata.uid } }, signal);
      return true;
    } catch (error) {
      if (isNotFound(error) || isConflict(error)) return false;
      throw error;
    }
  }

  /** Binds the pod to a node. Throws `Conflict` if it is already bound, or if another pod has its name now. */
  bind(pods: Resource<Pod>, pod: Pod, nodeName: string, signal?: AbortSignal): Promise<void> {
    return this.#postBinding(pods, pod, nodeName, undefined, signal);
  }

  /** Binds a pod to another node, which runs it already. Throws `Conflict` if the pod has left its node meanwhile. */
  rebind(pods: Resource<Pod>, pod: Pod, nodeName: string, signal?: AbortSignal): Promise<void> {
    return this.#postBinding(pods, pod, nodeName, { [movedFromAnnotation]: pod.spec.nodeName ?? "" }, signal);
  }

  async #postBinding(
    pods: Resource<Pod>,
    pod: Pod,
    nodeName: string,
    annotations: Readonly<Record<string, string>> | undefined,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const { name, namespace, uid } = pod.metadata;
    const body = {
      apiVersion: "v1",
      kind: "Binding",
      metadata: { name, namespace, uid, ...(annotations && { annotations }) },
      target: { apiVersion: "v1", kind: "Node", name: nodeName },
    };
    const path = objectPath(pods, { namespace, name }, "binding");
    successBody(await this.transport.request({ method: "POST", path, body }, signal));
  }

  /** Replaces a subresource other than the status, such as `finalize`. */
  put<T extends ApiObject>(
    resource: Resource<T>,
    object: T,
    subresource: Subresource,
    signal?: AbortSignal,
  ): Promise<T> {
    return this.#put(resource, object, subresource, signal);
  }

  async #put<T extends ApiObject>(
    resource: Resource<T>,
    object: T,
    subresource: Subresource | undefined,
    signal: AbortSignal | undefined,
  ): Promise<T> {
    const path = objectPath(resource, object.metadata, subresource);
    const reply = await this.transport.request({ method: "PUT", path, body: object }, signal);
    return readObjectBody(resource, successBody(reply));
  }

  async #patch<T extends ApiObject>(
    resource: Resource<T>,
    ref: ObjectName,
    subresource: Subresource | undefined,
    body: object,
    signal: AbortSignal | undefined,
  ): Promise<T> {
    const path = objectPath(resource, ref, subresource);
    const reply = await this.transport.request({ method: "PATCH", path, contentType: mergePatchType, body }, signal);
    return readObjectBody(resource, successBody(reply));
  }
}
