/** Salts the hashes of a source's Compose projects. */
import { secretResource } from "#api/kinds/secret.ts";
import { plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";
import type { PlacedObject } from "#api/rules/manifests/placed-object.ts";
import { projectLabel } from "#capabilities/compose/contract/annotations.ts";
import { findSalt, saltContent } from "#capabilities/compose/contract/salt-content.ts";
import { readProjectLabel } from "#capabilities/compose/contract/workload-data.ts";
import type { ApiClient } from "#client/api-client.ts";
import type { SourceProject } from "./ports.ts";

export class ProjectSalts {
  readonly #client: ApiClient;
  readonly #createSalt: () => string;
  /** By project. A project whose Secrets are refused must not get another salt in each round. */
  readonly #salts = new Map<string, string>();

  constructor(client: ApiClient, createSalt: () => string) {
    this.#client = client;
    this.#createSalt = createSalt;
  }

  /** Returns the salt of the project's Secrets; undefined if it has none. Without `mayCreate`, none is made. */
  async find({ key, objects }: SourceProject, mayCreate: boolean, signal: AbortSignal): Promise<string | undefined> {
    const namespace = objects.find(({ object }) => object.kind === "Secret")?.object.metadata.namespace;
    if (namespace === undefined) return undefined;
    const salt =
      this.#salts.get(key) ??
      (await this.#readSalt(namespace, key, signal)) ??
      (mayCreate ? this.#createSalt() : undefined);
    if (salt !== undefined) this.#salts.set(key, salt);
    return salt;
  }

  async #readSalt(namespace: string, key: string, signal: AbortSignal): Promise<string | undefined> {
    const labelSelector = `${projectLabel}=${key}`;
    const { items } = await this.#client.list(secretResource, { namespace, labelSelector }, signal);
    const secrets = items.map((item) => plainObjectSchema.parse(item));
    return findSalt(key, secrets);
  }
}

/** Returns `objects`, in which those of the project with this key are salted, if there is a salt, and sealed. */
export async function finishProject(
  objects: readonly PlacedObject[],
  key: string,
  salt: string | undefined,
  seal: (own: readonly PlacedObject[]) => readonly PlacedObject[],
): Promise<readonly PlacedObject[]> {
  const own = objects.filter(({ object }) => readProjectLabel(object) === key);
  const finished = seal(salt === undefined ? own : await saltContent(own, salt));
  const [first] = own;
  const placed = finished.map((each) => ({ ...each, name: each.object.metadata.name ?? "" }));
  return objects.flatMap((each) => (each === first ? placed : own.includes(each) ? [] : each));
}
