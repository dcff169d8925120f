/** The points at which a capability changes what boards get and may report. */
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Service } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource, Resource } from "#api/resource.ts";
import type { SliceObject, UpKind } from "#protocol/board-link.ts";

/** Sends all objects of a kind to all boards, as `reduce` returns them. */
export type ShareKind = <T extends ApiObject>(
  resource: Resource<T>,
  reduce: (object: T) => SliceObject | undefined,
) => void;

export interface SliceHooks {
  /**
   * Additional objects for the slice of a board with these pods. They replace those of earlier extensions. `podsOf` lists
   * the pods in another board's slice. After `addHeldPod`, `pods` has only the new ones, so a further pod must never remove an object.
   */
  objectsFor?(board: string, pods: readonly Pod[], podsOf: (board: string) => readonly Pod[]): readonly SliceObject[];
  /** All that a board gets whose release is too old for a slice. Changes need `touchAll`. */
  objectsForReturning?(board: string): readonly SliceObject[];
  /** Pods of other boards that this board gets too, with all that they refer to. Its agent does not run them. */
  podsHeldReady?(board: string): readonly Pod[];
  /** The boards whose slices depend on this board's pods. They are computed again whenever this board's is. */
  boardsHoldingPodsOf?(board: string): readonly string[];
  /** Kinds of which the voter must have the latest objects before it sends a board its first slice. */
  readonly currentKinds?: readonly AnyResource[];
  /** Changes a pod before the objects that it refers to are looked up. Returns the same result for the same pod. */
  adaptPod?(pod: Pod): Pod;
  /** Returns the object as it is sent to this board; undefined to withhold it. */
  adapt?(board: string, object: SliceObject): SliceObject | undefined;
  /** Registers more kinds whose objects are sent to all boards. */
  shareKinds?(share: ShareKind): void;
  /** The keys of the Service's annotations that boards need. */
  serviceAnnotations?(service: Service): readonly string[];
  /**
   * Whether boards use all endpoints of this Service, whatever its traffic policy. The answer may change only with an
   * object of its namespace whose kind is registered by `shareKinds`.
   */
  usesEndpointsOf?(service: Service): boolean;
  /** Reports pods that are not in the API, which NetworkPolicies can name as peers. Undefined removes the pod with that key. */
  followUnlistedPods?(setPod: (key: string, pod: Pod | undefined) => void): void;
  /** Whether the board runs a proxy, which NetworkPolicies can name as a peer. */
  hasProxy?(node: Node): boolean;
  /** The annotations that boards set on their own Nodes. All others are dropped from their reports. */
  readonly reportedAnnotations?: readonly string[];
  /** Further kinds of objects about which boards may report events. */
  readonly eventKinds?: readonly string[];
  /** Whether boards report this extended resource themselves. Users advertise the others, and reports keep them. */
  isReportedResource?(name: string): boolean;
  /** Pod condition types that are removed when a board's report omits them. */
  readonly passingConditions?: readonly string[];
  /** Answers the messages of these kinds from a board. Throws if one is invalid. */
  readonly answers?: Partial<Record<UpKind, (board: string, body: unknown, signal: AbortSignal) => void>>;
}
