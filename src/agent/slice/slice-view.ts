/** The board's slice as typed objects. Invalid objects are omitted, so that one of them does not affect the others. */
import type { z } from "zod";
import { type ConfigMap, configMapSchema } from "#api/kinds/config-map.ts";
import { isMirrorPod } from "#api/kinds/mirror-pod.ts";
import { type Namespace, namespaceResource } from "#api/kinds/namespace.ts";
import { type NetworkPolicy, networkPolicyResource } from "#api/kinds/networking/network-policy.ts";
import { type Node, nodeSchema } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeSchema } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimSchema } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podSchema } from "#api/kinds/pod.ts";
import { type Secret, secretSchema } from "#api/kinds/secret.ts";
import { type SliceObject, sliceKey } from "#protocol/board-link.ts";

export interface SliceView {
  /** The pods that are bound to this board, by uid. */
  readonly pods: ReadonlyMap<string, Pod>;
  /** The API's copies of the board's static pods, which the board does not run. */
  readonly mirrorPods: readonly Pod[];
  readonly persistentVolumes: readonly PersistentVolume[];
  /** The NetworkPolicies that select pods of this board. */
  readonly networkPolicies: readonly NetworkPolicy[];
  /** Finds a Namespace. It has only its labels, and is present only while the board has NetworkPolicies. */
  namespace(name: string): Namespace | undefined;
  node(name: string): Node | undefined;
  configMap(namespace: string, name: string): ConfigMap | undefined;
  secret(namespace: string, name: string): Secret | undefined;
  claim(namespace: string, name: string): PersistentVolumeClaim | undefined;
  persistentVolume(name: string): PersistentVolume | undefined;
  /** Whether the fleet has other boards. */
  readonly hasPeers: boolean;
  /** Finds an object of a kind that is not built into the agent. Always read a kind with the same schema. */
  find<Parsed>(schema: z.ZodType<Parsed>, kind: string, namespace: string, name: string): Parsed | undefined;
  /** Lists all objects of a kind that is not built into the agent. */
  list<Parsed>(schema: z.ZodType<Parsed>, kind: string): readonly Parsed[];
}

export type SliceObjects = ReadonlyMap<string, SliceObject>;

/** Caches parsed objects. An unchanged object keeps its identity, so results derived from a policy stay cached too. */
const known = new WeakMap<SliceObject, unknown>();

/**
 * Creates a view of `objects`, which are stored by `sliceKey`. Omits pods that are bound to other nodes than `node`.
 * Calls `onBad` for each invalid object.
 */
export function viewSlice(objects: SliceObjects, node: string, onBad: (key: string, error: Error) => void): SliceView {
  const parse = <Schema extends z.ZodType>(schema: Schema, object: SliceObject): z.output<Schema> | undefined => {
    // The cast is safe, because each kind is always parsed with the same schema.
    const before = known.get(object) as z.output<Schema> | undefined;
    if (before !== undefined) return before;
    const parsed = schema.safeParse(object);
    if (parsed.success) {
      known.set(object, parsed.data);
      return parsed.data;
    }
    onBad(sliceKey(object), parsed.error);
    return undefined;
  };
  const find = <Schema extends z.ZodType>(schema: Schema, kind: string, namespace: string, name: string) => {
    const object = objects.get(`${kind} ${namespace}/${name}`);
    return object === undefined ? undefined : parse(schema, object);
  };
  const pods = new Map<string, Pod>();
  const mirrorPods: Pod[] = [];
  const persistentVolumes: PersistentVolume[] = [];
  const networkPolicies: NetworkPolicy[] = [];
  const lists = new Map<string, readonly unknown[]>();
  let hasPeers = false;
  for (const object of objects.values()) {
    hasPeers ||= object.kind === "Node" && object.metadata.name !== node;
    if (object.kind === "Pod") {
      const pod = parse(podSchema, object);
      if (pod?.metadata.uid === undefined || pod.spec.nodeName !== node) continue;
      if (isMirrorPod(pod)) mirrorPods.push(pod);
      else pods.set(pod.metadata.uid, pod);
    } else if (object.kind === "PersistentVolume") {
      const volume = parse(persistentVolumeSchema, object);
      if (volume !== undefined) persistentVolumes.push(volume);
    } else if (object.kind === "NetworkPolicy") {
      const policy = parse(networkPolicyResource.schema, object);
      if (policy !== undefined) networkPolicies.push(policy);
    }
  }
  return {
    pods,
    mirrorPods,
    persistentVolumes,
    networkPolicies,
    hasPeers,
    find,
    list<Parsed>(schema: z.ZodType<Parsed>, kind: string) {
      const read = () =>
        [...objects.values()].flatMap((object) => (object.kind === kind && parse(schema, object)) || []);
      if (!lists.has(kind)) lists.set(kind, read());
      return lists.get(kind) as readonly Parsed[];
    },
    namespace: (name) => find(namespaceResource.schema, "Namespace", "", name),
    node: (name) => find(nodeSchema, "Node", "", name),
    configMap: (namespace, name) => find(configMapSchema, "ConfigMap", namespace, name),
    secret: (namespace, name) => find(secretSchema, "Secret", namespace, name),
    claim: (namespace, name) => find(persistentVolumeClaimSchema, "PersistentVolumeClaim", namespace, name),
    persistentVolume: (name) => persistentVolumes.find((volume) => volume.metadata.name === name),
  };
}
