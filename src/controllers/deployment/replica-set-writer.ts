/**
 * Creates, scales and deletes the ReplicaSets of Deployments, and records the events that `kubectl describe` shows.
 */
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import { type ReplicaSet, replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { revisionKey } from "#api/rules/deployment/names.ts";
import { nameRevisionManager } from "#api/rules/revision-record.ts";
import type { ApiClient } from "#client/api-client.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { waitForDeletion } from "#client/wait-for-deletion.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { indexByControllerUid } from "../indexes.ts";
import { splitCurrentAndOldSets } from "./revisions.ts";
import type { SetChange } from "./set-changes.ts";

/** The maximum number of concurrent writes. */
const writesMax = 8;

/** Writes a Deployment's ReplicaSets. Each write returns once the informer cache shows the change. */
export class ReplicaSetWriter {
  readonly #context: ControllerContext;
  readonly #recorder: EventRecorder;

  constructor(context: ControllerContext) {
    this.#context = context;
    this.#recorder = new EventRecorder(context, "deployment-controller");
  }

  /** Creates a ReplicaSet. Throws `AlreadyExists` if one with another template has the same name. */
  async create(deployment: Deployment, set: ReplicaSet, signal: AbortSignal): Promise<void> {
    const { informers } = this.#context;
    const client = this.#chooseClient(deployment, set.metadata.annotations?.[revisionKey]);
    const created = await client.create(replicaSetResource, set, signal);
    this.#recordScalingEvent(deployment, set.metadata.name, 0, set.spec.replicas);
    await informers.for(replicaSetResource).whenCaughtUp(created.metadata.resourceVersion, signal);
  }

  /** Scales down before it scales up, so that there are never more pods than the Deployment allows. */
  async change(deployment: Deployment, changes: readonly SetChange[], signal: AbortSignal): Promise<void> {
    const shrinks = ({ set, replicas }: SetChange) => replicas < set.spec.replicas;
    await inParallel(changes.filter(shrinks), writesMax, (change) => this.#patchReplicaSet(deployment, change, signal));
    const others = changes.filter((change) => !shrinks(change));
    await inParallel(others, writesMax, (change) => this.#patchReplicaSet(deployment, change, signal));
  }

  async remove(sets: readonly ReplicaSet[], signal: AbortSignal): Promise<void> {
    const { client, informers } = this.#context;
    await inParallel(sets, writesMax, async (set) => {
      await client.remove(replicaSetResource, set, {}, signal);
      await waitForDeletion(informers.for(replicaSetResource), objectKey(set), set.metadata.uid, signal);
    });
  }

  warn(deployment: Deployment, reason: string, message: string): void {
    this.#recorder.record(deployment, { type: "Warning", reason, message });
  }

  async #patchReplicaSet(deployment: Deployment, change: SetChange, signal: AbortSignal): Promise<void> {
    const { set, replicas, minReadySeconds, annotations } = change;
    const { informers } = this.#context;
    const client = this.#chooseClient(deployment, annotations[revisionKey]);
    // The patch has no resourceVersion, so that the frequent status updates of the ReplicaSet cause no conflict.
    const patch = { metadata: { uid: set.metadata.uid, annotations }, spec: { replicas, minReadySeconds } };
    const written = await client.mergePatch(replicaSetResource, set.metadata, patch, signal);
    this.#recordScalingEvent(deployment, set.metadata.name, set.spec.replicas, replicas);
    await informers.for(replicaSetResource).whenCaughtUp(written.metadata.resourceVersion, signal);
  }

  /** Returns the client for a write. If the write sets a revision number, its field manager records the author. */
  #chooseClient(deployment: Deployment, revision: string | undefined): ApiClient {
    const { client, informers } = this.#context;
    if (revision === undefined) return client;
    const sets = informers.for(replicaSetResource).cache.indexBy(indexByControllerUid);
    const { old } = splitCurrentAndOldSets(deployment, sets.get(deployment.metadata.uid ?? ""));
    return client.withQuery({ fieldManager: nameRevisionManager(deployment, revision, old.at(-1)?.spec.template) });
  }

  #recordScalingEvent(deployment: Deployment, name: string, from: number, to: number): void {
    if (from === to) return;
    const message = `Scaled ${from < to ? "up" : "down"} replica set ${name} from ${from} to ${to}`;
    this.#recorder.record(deployment, { type: "Normal", reason: "ScalingReplicaSet", message });
  }
}
