/** Owners and dependents among the objects of all kinds, as far as the informers show them. */
import { mainResource } from "#api/custom/custom-resources.ts";
import type { KindTable } from "#api/kind-table.ts";
import {
  type CustomResourceDefinition,
  customResourceDefinitionResource,
} from "#api/kinds/apiextensions/custom-resource-definition.ts";
import type { ApiObject, OwnerReference } from "#api/meta/object-meta.ts";
import { type AnyResource, qualifiedPlural } from "#api/resource.ts";
import type { Change, Informer } from "#client/informer.ts";
import type { Index } from "#client/object-cache.ts";
import { objectKey } from "#client/object-cache.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import { indexByOwnerUid } from "../indexes.ts";

/** An object and its kind. */
export interface GraphObject {
  readonly resource: AnyResource;
  readonly object: ApiObject;
}

interface Followed {
  readonly resource: AnyResource;
  readonly informer: Informer<ApiObject>;
  readonly byOwner: Index<ApiObject>;
  /** Stops the informer. Set only for custom and aggregated kinds, which can be removed. */
  readonly end?: () => void;
  /** When the deletion of owners stops waiting for this kind's first list. Set only for aggregated kinds. */
  readonly awaitedUntilMs?: number;
}

/** The kind, namespace and name under which an owner would be stored. */
export type OwnerPlace =
  /** The owner cannot be looked up: its kind is not served, or is namespaced while the dependent is not. */
  | { readonly type: "nowhere" }
  | { readonly type: "somewhere"; readonly resource: AnyResource; readonly name: string; readonly namespace?: string };

/** The graph of owners and dependents, with metadata only. Events are left out: they are many, and have neither. */
export class ObjectGraph {
  readonly #informers: SharedInformers;
  readonly #kinds: KindTable;
  readonly #followed = new Map<string, Followed>();
  readonly #onChange: (resource: AnyResource, change: Change<ApiObject>) => void;

  /** Starts to watch all kinds, including those defined later. Calls `onChange` for each change of any object. */
  constructor(
    informers: SharedInformers,
    kinds: KindTable,
    onChange: (resource: AnyResource, change: Change<ApiObject>) => void,
  ) {
    this.#informers = informers;
    this.#kinds = kinds;
    this.#onChange = onChange;
    for (const resource of kinds.stored)
      if (resource.kind !== "Event") this.#watchKind(resource, { informer: informers.forMetadata(resource) });
    informers.for(customResourceDefinitionResource).onChange(({ type, object }) => {
      if (type === "deleted") this.#unwatchCustomKind(object);
      else this.#watchCustomKind(object);
    });
  }

  /** Whether every kind has been listed once. An aggregated kind is waited for only until its timeout. */
  isComplete(monotonicMs: number): boolean {
    const isReady = ({ informer, awaitedUntilMs = Number.POSITIVE_INFINITY }: Followed) =>
      informer.synced || monotonicMs >= awaitedUntilMs;
    return this.#followed.values().every(isReady);
  }

  #watchKind(
    resource: AnyResource,
    { informer, ...rest }: Pick<Followed, "informer" | "end" | "awaitedUntilMs">,
  ): void {
    const byOwner = informer.cache.indexBy(indexByOwnerUid);
    this.#followed.set(qualifiedPlural(resource), { resource, informer, byOwner, ...rest });
    informer.onChange((change) => this.#onChange(resource, change));
  }

  /** Watches a custom kind in one version, which lists the objects of all its versions. */
  #watchCustomKind(definition: CustomResourceDefinition): void {
    const resource = mainResource(definition);
    const known = this.#followed.get(definition.metadata.name);
    if (known?.resource.version === resource?.version) return;
    this.#unwatchCustomKind(definition);
    if (resource !== undefined) this.#watchKind(resource, this.#informers.followMetadata(resource));
  }

  #unwatchCustomKind({ metadata }: CustomResourceDefinition): void {
    this.#followed.get(metadata.name)?.end?.();
    this.#followed.delete(metadata.name);
  }

  /** Replaces the watched aggregated kinds. Deletions wait for a new kind's first list until `awaitedUntilMs`. */
  followAggregated(kinds: readonly AnyResource[], awaitedUntilMs: number): void {
    const wanted = new Map(kinds.map((resource) => [qualifiedPlural(resource), resource]));
    for (const [name, { resource, awaitedUntilMs: aggregated, end }] of this.#followed) {
      if (aggregated === undefined || wanted.get(name)?.version === resource.version) continue;
      end?.();
      this.#followed.delete(name);
    }
    for (const [name, resource] of wanted)
      if (!this.#followed.has(name))
        this.#watchKind(resource, { ...this.#informers.followMetadata(resource), awaitedUntilMs });
  }

  get(key: string): GraphObject | undefined {
    const colon = key.indexOf(":");
    const followed = this.#followed.get(key.slice(0, colon));
    const object = followed?.informer.cache.get(key.slice(colon + 1));
    return followed && object && { resource: followed.resource, object };
  }

  dependentsOf(uid: string | undefined): readonly GraphObject[] {
    if (uid === undefined) return [];
    const all: GraphObject[] = [];
    for (const { resource, byOwner } of this.#followed.values())
      for (const object of byOwner.get(uid)) all.push({ resource, object });
    return all;
  }

  placeOf(owner: OwnerReference, dependent: ApiObject): OwnerPlace {
    const resource = this.#findOwnerResource(owner);
    if (resource === undefined) return { type: "nowhere" };
    const { namespace } = dependent.metadata;
    if (!resource.namespaced) return { type: "somewhere", resource, name: owner.name };
    return namespace === undefined ? { type: "nowhere" } : { type: "somewhere", resource, name: owner.name, namespace };
  }

  #findOwnerResource({ apiVersion, kind }: OwnerReference): AnyResource | undefined {
    const served = this.#kinds.findKind(apiVersion, kind);
    const resource = served?.conversion?.stored ?? served;
    if (resource !== undefined) return this.#followed.get(qualifiedPlural(resource))?.resource;
    const [group] = apiVersion.split("/");
    const isOfKind = (candidate: AnyResource) => candidate.group === group && candidate.kind === kind;
    return this.#followed.values().find((followed) => isOfKind(followed.resource))?.resource;
  }

  /** Returns the owner if it is in the cache. */
  knownOwner(owner: OwnerReference, dependent: ApiObject): GraphObject | undefined {
    const place = this.placeOf(owner, dependent);
    if (place.type === "nowhere") return undefined;
    const found = this.get(graphKey(place.resource, { metadata: place }));
    return found?.object.metadata.uid === owner.uid ? found : undefined;
  }

  /** Returns a built-in kind's informer. Undefined for other kinds, whose informer may stop while a caller waits. */
  lastingInformerOf(resource: AnyResource): Informer<ApiObject> | undefined {
    const followed = this.#followed.get(qualifiedPlural(resource));
    return followed?.end === undefined ? followed?.informer : undefined;
  }
}

/** Returns an object's key in the graph, such as `deployments.apps:default/web`. */
export function graphKey(resource: AnyResource, object: Parameters<typeof objectKey>[0]): string {
  return `${qualifiedPlural(resource)}:${objectKey(object)}`;
}
