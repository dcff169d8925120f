/** Finds the APIServices that point to an extension API server, by reading this voter's local store. */

import type { KindTable } from "#api/kind-table.ts";
import { type ApiService, apiServiceResource } from "#api/kinds/apiregistration/api-service.ts";
import { isApiService } from "#api/kinds/kind-guards.ts";
import { collectionPrefix, objectKey } from "../storage/object-key.ts";
import type { ObjectStore } from "../storage/object-store.ts";

/** An APIService whose requests are proxied to a Service. */
export interface AggregatedApi {
  /** The APIService's name, such as `v1beta1.metrics.example.com`. */
  readonly name: string;
  readonly group: string;
  readonly version: string;
  readonly spec: ApiService["spec"] & { readonly service: NonNullable<ApiService["spec"]["service"]> };
  readonly status: ApiService["status"];
  /** The APIService's resourceVersion. */
  readonly resourceVersion: string;
}

const pageItems = 500;

/** Returns the APIService name for a path: `/apis/example.com/v1/…` gives `v1.example.com`. */
function apiNameOf(path: string): string | undefined {
  const found = /^\/apis\/([^/]+)\/([^/]+)/.exec(path);
  return found === null ? undefined : `${found[2]}.${found[1]}`;
}

export class AggregatedApis {
  readonly #objects: ObjectStore;
  /** The names of the APIs that this server serves itself. */
  readonly #own: ReadonlySet<string>;

  constructor(objects: ObjectStore, { groupVersions }: KindTable) {
    this.#objects = objects;
    this.#own = new Set(groupVersions.map(({ group, version }) => `${version}.${group}`));
  }

  /** Finds the aggregated API for a path. An APIService cannot override an API that this server serves itself. */
  async findByPath(path: string): Promise<AggregatedApi | undefined> {
    const name = apiNameOf(path);
    if (name === undefined || this.#own.has(name)) return undefined;
    const found = await this.#objects.get(objectKey(apiServiceResource, { name }));
    return found && toAggregatedApi(found.object);
  }

  /** Lists the aggregated APIs, sorted by group and version priority. */
  async all(): Promise<readonly AggregatedApi[]> {
    const { reader, shared } = this.#objects;
    const prefix = collectionPrefix(apiServiceResource, undefined);
    const { items } = await reader.range({ prefix, limit: pageItems });
    return items
      .flatMap(({ key, modRevision, value }) => toAggregatedApi(shared.objectAt(key, modRevision, value)) ?? [])
      .filter(({ name }) => !this.#own.has(name))
      .sort(
        (a, b) =>
          b.spec.groupPriorityMinimum - a.spec.groupPriorityMinimum || b.spec.versionPriority - a.spec.versionPriority,
      );
  }
}

function toAggregatedApi(object: Parameters<typeof isApiService>[0]): AggregatedApi | undefined {
  if (!isApiService(object)) return undefined;
  const { metadata, spec, status } = object;
  const { service, group = "", version = "" } = spec;
  if (service === undefined || metadata.deletionTimestamp !== undefined) return undefined;
  const { name, resourceVersion = "" } = metadata;
  return { name, group, version, spec: { ...spec, service }, status, resourceVersion };
}
