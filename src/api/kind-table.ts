/** A fixed list of kinds, with lookups by path and by name. */
import { type AnyResource, apiVersionOfResource } from "./resource.ts";

export interface GroupVersion {
  /** The API group; empty for the core group. */
  readonly group: string;
  readonly version: string;
}

export class KindTable {
  /** All resources, in the order in which API discovery lists them. */
  readonly resources: readonly AnyResource[];
  /** The storage version of each kind whose objects are stored. */
  readonly stored: readonly AnyResource[];
  readonly groupVersions: readonly GroupVersion[];
  readonly #byPath: ReadonlyMap<string, AnyResource>;
  readonly #byKind: ReadonlyMap<string, AnyResource>;

  constructor(resources: readonly AnyResource[]) {
    this.resources = resources;
    this.stored = resources.filter(
      ({ conversion, backing }) => conversion === undefined && (backing === "store" || backing === "events"),
    );
    const versions = new Map(resources.map(({ group, version }) => [`${group}/${version}`, { group, version }]));
    this.groupVersions = [...versions.values()];
    this.#byPath = new Map(resources.map((each) => [`${apiVersionOfResource(each)}/${each.plural}`, each]));
    this.#byKind = new Map(resources.map((each) => [`${apiVersionOfResource(each)}/${each.kind}`, each]));
  }

  /** Finds the resource for a request's path. */
  find(group: string, version: string, plural: string): AnyResource | undefined {
    return this.#byPath.get(`${apiVersionOfResource({ group, version })}/${plural}`);
  }

  /** Finds the resource for an object's `apiVersion` and `kind`. */
  findKind(apiVersion: string, kind: string): AnyResource | undefined {
    return this.#byKind.get(`${apiVersion}/${kind}`);
  }
}
