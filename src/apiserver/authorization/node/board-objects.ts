/** The objects that a board may read: its own pods, and the objects that these use, as this voter has them. */
import { configMapResource } from "#api/kinds/config-map.ts";
import { isPod, isVolume } from "#api/kinds/kind-guards.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import type { ApiObject, ObjectMeta } from "#api/meta/object-meta.ts";
import { type ReferencedKind, referencesOf } from "#api/pod-references.ts";
import { objectKey } from "../../storage/object-key.ts";
import { type ObjectStore, readCollection } from "../../storage/object-store.ts";

type Objects = Pick<ObjectStore, "get" | "reader" | "shared">;

/** Whether a board may not read this ConfigMap or Secret, although one of its pods refers to it. */
export type HiddenFromBoard = (
  object: ApiObject,
  board: Pick<ObjectMeta, "name" | "labels">,
  /** All objects of the same kind and namespace. */
  siblings: readonly ApiObject[],
) => boolean;

export class BoardObjects {
  readonly #objects: Objects;
  readonly #hiding: readonly HiddenFromBoard[];

  constructor(objects: Objects, hiding: readonly HiddenFromBoard[]) {
    this.#objects = objects;
    this.#hiding = hiding;
  }

  /** Whether the pod is bound to the board. */
  async hasPod(node: string, namespace: string, name: string): Promise<boolean> {
    const pod = await this.findPod(namespace, name);
    return pod?.spec.nodeName === node;
  }

  async findPod(namespace: string, name: string): Promise<Pod | undefined> {
    const found = await this.#objects.get(objectKey(podResource, { namespace, name }));
    return found !== undefined && isPod(found.object) ? found.object : undefined;
  }

  /** Whether a pod of the board names the object, and no plugin hides it from the board. */
  async uses(node: string, kind: ReferencedKind, namespace: string, name: string): Promise<boolean> {
    for (const pod of await this.#podsOf(node, namespace)) {
      if (referencesOf(pod).some((reference) => reference.kind === kind && reference.name === name))
        return !(await this.#isHidden(node, kind, namespace, name));
    }
    return false;
  }

  async #isHidden(node: string, kind: ReferencedKind, namespace: string, name: string): Promise<boolean> {
    if (kind === "PersistentVolumeClaim") return false;
    const resource = kind === "Secret" ? secretResource : configMapResource;
    const siblings = (await readCollection(this.#objects, resource, namespace)).map(({ object }) => object);
    const found = siblings.find(({ metadata }) => metadata.name === name);
    if (found === undefined) return false;
    const own = await this.#objects.get(objectKey(nodeResource, { name: node }));
    return this.#hiding.some((hides) => hides(found, { name: node, labels: own?.object.metadata.labels }, siblings));
  }

  /** Whether a pod on the board runs as the ServiceAccount. */
  async runsAs(node: string, namespace: string, account: string): Promise<boolean> {
    const pods = await this.#podsOf(node, namespace);
    return pods.some(({ spec }) => spec.serviceAccountName === account);
  }

  /** Whether a pod of the board uses the claim that the volume serves. */
  async usesVolume(node: string, name: string): Promise<boolean> {
    const found = await this.#objects.get(objectKey(persistentVolumeResource, { name }));
    const claim = found !== undefined && isVolume(found.object) ? found.object.spec.claimRef : undefined;
    if (claim?.namespace === undefined || claim.name === undefined) return false;
    return this.uses(node, "PersistentVolumeClaim", claim.namespace, claim.name);
  }

  async #podsOf(node: string, namespace: string): Promise<Pod[]> {
    return (await readCollection(this.#objects, podResource, namespace))
      .map(({ object }) => object)
      .filter(isPod)
      .filter(({ spec }) => spec.nodeName === node);
  }
}
