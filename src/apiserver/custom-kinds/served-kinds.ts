/**
 * The kinds that this voter serves: built-in ones, and those of CustomResourceDefinitions.
 *
 * The definition of a custom kind is read from this voter's store for each request, so that nothing has to be kept in
 * step. The `Resource` made from one version of a definition is cached.
 */
import { servedResources } from "#api/custom/custom-resources.ts";
import type { KindTable } from "#api/kind-table.ts";
import { customResourceDefinitionResource } from "#api/kinds/apiextensions/custom-resource-definition.ts";
import { isDefinition } from "#api/kinds/kind-guards.ts";
import type { AnyResource } from "#api/resource.ts";
import type { KeyValue, Revision, StoreKey } from "#store/types.ts";
import type { ResourcePath } from "../routing/route.ts";
import { collectionPrefix, objectKey } from "../storage/object-key.ts";
import type { ObjectStore } from "../storage/object-store.ts";

interface Made {
  readonly modRevision: Revision;
  readonly resources: readonly AnyResource[];
}

const pageItems = 100;

export class ServedKinds {
  readonly builtIn: KindTable;
  readonly #objects: ObjectStore;
  readonly #made = new Map<StoreKey, Made>();
  #all: readonly AnyResource[];

  constructor(objects: ObjectStore, builtIn: KindTable) {
    this.builtIn = builtIn;
    this.#all = builtIn.resources;
    this.#objects = objects;
  }

  /**
   * The kind that is served at `path`. The path must name a namespace for a namespaced kind, and none for others; objects
   * of all namespaces can be listed.
   */
  async findAt({ group, version, plural, namespace, name }: ResourcePath): Promise<AnyResource | undefined> {
    const resource = this.builtIn.find(group, version, plural) ?? (await this.#findCustom(group, version, plural));
    if (resource === undefined) return undefined;
    const isInPlace = resource.namespaced ? namespace !== undefined || name === undefined : namespace === undefined;
    return isInPlace ? resource : undefined;
  }

  async #findCustom(group: string, version: string, plural: string): Promise<AnyResource | undefined> {
    if (!group.includes(".")) return undefined;
    const key = objectKey(customResourceDefinitionResource, { name: `${plural}.${group}` });
    const found = await this.#objects.reader.get(key);
    if (found === undefined) this.#made.delete(key);
    return found && this.#resourcesOf(found).find((resource) => resource.version === version);
  }

  /** Lists all served kinds. Returns the same array until a definition changes. */
  async all(): Promise<readonly AnyResource[]> {
    const custom = await this.#listCustomKinds();
    const { resources } = this.builtIn;
    const known = this.#all.slice(resources.length);
    const isSame = custom.length === known.length && custom.every((resource, index) => resource === known[index]);
    if (!isSame) this.#all = [...resources, ...custom];
    return this.#all;
  }

  async #listCustomKinds(): Promise<AnyResource[]> {
    const { reader } = this.#objects;
    const prefix = collectionPrefix(customResourceDefinitionResource, undefined);
    const custom: AnyResource[] = [];
    const keys = new Set<StoreKey>();
    for (let after: StoreKey | undefined = prefix; after !== undefined;) {
      const page: Awaited<ReturnType<typeof reader.range>> = await reader.range({ prefix, after, limit: pageItems });
      for (const item of page.items) {
        keys.add(item.key);
        custom.push(...this.#resourcesOf(item));
      }
      after = page.more ? page.items.at(-1)?.key : undefined;
    }
    for (const key of this.#made.keys()) if (!keys.has(key)) this.#made.delete(key);
    return custom;
  }

  /** Returns the resources of a definition. They are cached, because definitions are large. */
  #resourcesOf({ key, modRevision, value }: KeyValue): readonly AnyResource[] {
    const known = this.#made.get(key);
    if (known?.modRevision === modRevision) return known.resources;
    const definition = this.#objects.shared.objectAt(key, modRevision, value);
    const made = isDefinition(definition) ? servedResources(definition) : [];
    this.#made.set(key, { modRevision, resources: made });
    return made;
  }
}
