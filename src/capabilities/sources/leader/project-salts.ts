/** Salts the hashes of a source's Compose projects. */
import { secretResource } from "#api/kinds/secret.ts";
import { plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";
import type { PlacedObject } from "#api/rules/manifests/placed-object.ts";
import { projectLabel } from "#capabilities/compose/contract/annotations.ts";
import { findSalt, saltContent } from "#capabilities/compose/contract/salt-content.ts";
import { readProjectLabel } from "#capabilities/compose/contract/workload-data.ts";
import type { ApiClient } from "#client/api-client.ts";

export class ProjectSalts {
  readonly #client: ApiClient;
  readonly #createSalt: () => string;
  /** By project. A project whose Secrets are refused must not get another salt in each round. */
  readonly #salts = new Map<string, string>();

  constructor(client: ApiClient, createSalt: () => string) {
    this.#client = client;
    this.#createSalt = createSalt;
  }

  /** Returns `objects`, in which those of the projects with these keys are salted. */
  async saltProjects(
    objects: readonly PlacedObject[],
    keys: readonly string[],
    signal: AbortSignal,
  ): Promise<readonly PlacedObject[]> {
    const replaced = new Map<PlacedObject | undefined, PlacedObject>();
    for (const key of keys) {
      const own = objects.filter(({ object }) => readProjectLabel(object) === key);
      const namespace = own.find(({ object }) => object.kind === "Secret")?.object.metadata.namespace;
      if (namespace === undefined) continue;
      const salted = await saltContent(own, await this.#chooseSalt(namespace, key, signal));
      for (const [index, each] of salted.entries())
        replaced.set(own[index], { ...each, name: each.object.metadata.name ?? "" });
    }
    return objects.map((each) => replaced.get(each) ?? each);
  }

  async #chooseSalt(namespace: string, key: string, signal: AbortSignal): Promise<string> {
    const known = this.#salts.get(key);
    if (known !== undefined) return known;
    const labelSelector = `${projectLabel}=${key}`;
    const { items } = await this.#client.list(secretResource, { namespace, labelSelector }, signal);
    const secrets = items.map((item) => plainObjectSchema.parse(item));
    const salt = findSalt(key, secrets) ?? this.#createSalt();
    this.#salts.set(key, salt);
    return salt;
  }
}
