/**
 * Reports changes of the board's Services to its forwarding rules and its name server. Changes come from the fleet,
 * from the board's own pods, and from the reachability of other boards.
 */
import { endpointSliceResource } from "#api/kinds/discovery/endpoint-slice.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import { serviceResource } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import type { BoardService, BoardServiceChange } from "#api/services/board-service.ts";
import type { FleetChange } from "#protocol/fleet-part.ts";
import type { BoardEndpoint } from "./board-endpoint.ts";
import type { NeighbourPod } from "./neighbour-pod.ts";
import { ServiceView } from "./service-view.ts";

export class ServicePublisher {
  readonly #book: ServiceView;
  readonly #publish: (change: BoardServiceChange) => void;
  readonly #ownPods = new OwnPods();
  /** Callbacks by pod uid, called once other boards send no new connections to the pod. */
  readonly #leaving = new Map<string, () => void>();
  #wanted: ReadonlyMap<string, Pod> = new Map();
  #engineWasRead = false;
  /** Whether publishing waits for a voter, since the endpoints on disk may be older than an earlier process's rules. */
  #isFleetDue = false;
  #isFleetCurrent = false;
  #hasBegun = false;

  constructor(node: string, publish: (change: BoardServiceChange) => void) {
    this.#book = new ServiceView(node);
    this.#publish = publish;
  }

  /** The current Services, including changes that are not published yet. */
  get services(): Iterable<BoardService> {
    return this.#book.services;
  }

  /** Applies a change of the fleet part. Ignores invalid objects and unknown kinds from newer voters. */
  fleetChanged({ upserts, removes }: FleetChange): void {
    const parsed = <T extends ApiObject>({ kind, schema }: Resource<T>) =>
      upserts.flatMap((object) => (object.kind === kind ? (schema.safeParse(object).data ?? []) : []));
    const services = parsed(serviceResource);
    const slices = parsed(endpointSliceResource);
    this.#publishWhenReady(this.#book.setFleet({ services, slices, removes }));
    for (const [uid, left] of this.#leaving) if (this.#book.podStateInServices(uid) !== "offered") left();
  }

  /** Resolves once other boards send no new connections to this pod; undefined if it is no endpoint. */
  leavesServices(uid: string): Promise<void> | undefined {
    const standing = this.#book.podStateInServices(uid);
    if (standing === undefined) return undefined;
    const { promise, resolve } = Promise.withResolvers<void>();
    if (standing === "leaving") resolve();
    else this.#leaving.set(uid, resolve);
    return promise;
  }

  /** Sets the pods that are bound to this board, keyed by uid. */
  podsWanted(pods: ReadonlyMap<string, Pod>): void {
    this.#wanted = pods;
    this.#podsChanged();
  }

  /** Records a pod's status from its worker. The status is undefined if no container of the pod runs. */
  podSeen(uid: string, status: PodStatus | undefined): void {
    if (this.#ownPods.recordStatus(uid, status)) this.#podsChanged();
  }

  podGone(uid: string): void {
    this.#ownPods.removePod(uid);
    this.#leaving.delete(uid);
  }

  /** Called once the engine has listed the pods. If `isFleetDue`, publishing waits until a voter has sent the Services. */
  engineWasRead({ isFleetDue = false } = {}): void {
    this.#engineWasRead = true;
    this.#isFleetDue = isFleetDue && !this.#isFleetCurrent;
    this.#podsChanged();
  }

  /** Called when a voter has sent the current Services, or the wait for them has timed out. */
  fleetIsCurrent(): void {
    if (this.#isFleetCurrent) return;
    this.#isFleetCurrent = true;
    this.#isFleetDue = false;
    this.#podsChanged();
  }

  setNeighbourPods(pods: readonly NeighbourPod[]): void {
    this.#publishWhenReady(this.#book.setNeighbourPods(pods));
  }

  setBoardEndpoints(endpoints: ReadonlyMap<string, BoardEndpoint>): void {
    this.#publishWhenReady(this.#book.setBoardEndpoints(endpoints));
  }

  setUnreachable(nodes: ReadonlySet<string>): void {
    this.#publishWhenReady(this.#book.setUnreachable(nodes));
  }

  #podsChanged(): void {
    this.#publishWhenReady(this.#book.setOwnPods(this.#ownPods.runningPods(this.#wanted)));
  }

  /**
   * Publishes a change, but not before all local pods are checked and the Services have arrived. Until then the
   * previous process's rules stay, so that an agent restart neither removes endpoints nor restores old ones.
   */
  #publishWhenReady(change: BoardServiceChange): void {
    if (this.#hasBegun) {
      if (change.upserts.length + change.removes.length > 0) this.#publish(change);
    } else if (this.#engineWasRead && !this.#isFleetDue && this.#ownPods.hasCheckedAll(this.#wanted.keys())) {
      this.#hasBegun = true;
      this.#publish({ upserts: Array.from(this.#book.services), removes: [] });
    }
  }
}

/** The board's own pods: their specifications from the slice, with the statuses that their workers last reported. */
class OwnPods {
  /** The status of each pod that was checked against the engine, by uid; undefined if no container runs. */
  readonly #statuses = new Map<string, PodStatus | undefined>();
  #joined = new Map<string, Pod>();

  /** Stores a pod's status. Returns false if it has not changed. */
  recordStatus(uid: string, status: PodStatus | undefined): boolean {
    if (this.#statuses.has(uid) && this.#statuses.get(uid) === status) return false;
    this.#statuses.set(uid, status);
    return true;
  }

  removePod(uid: string): void {
    this.#statuses.delete(uid);
  }

  /** Whether each of these pods has been checked against the engine at least once. */
  hasCheckedAll(uids: Iterable<string>): boolean {
    return Array.from(uids).every((uid) => this.#statuses.has(uid));
  }

  /** The running pods among `wanted`, the slice's pods by uid. An unchanged pod is the same object as before. */
  runningPods(wanted: ReadonlyMap<string, Pod>): readonly Pod[] {
    const joined = new Map<string, Pod>();
    for (const [uid, pod] of wanted) {
      const status = this.#statuses.get(uid);
      if (status === undefined) continue;
      const before = this.#joined.get(uid);
      const isSame = before?.status === status && before.metadata.resourceVersion === pod.metadata.resourceVersion;
      joined.set(uid, isSame ? before : { ...pod, status });
    }
    this.#joined = joined;
    return Array.from(joined.values());
  }
}
