/** Creates and deletes the pods and claims of StatefulSets, and records Kubernetes' own events. */
import type { StatefulSet } from "#api/kinds/apps/stateful-set.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { isAlreadyExists, isConflict, isNotFound } from "#client/refusal.ts";
import { waitForDeletion } from "#client/wait-for-deletion.ts";
import { messageOf } from "#lib/errors.ts";
import { inParallel } from "#lib/in-parallel.ts";
import type { StatefulSetPlan } from "./plan.ts";

/** The maximum number of concurrent writes. */
const writesMax = 32;

export class MemberWriter {
  readonly #context: ControllerContext;
  readonly #recorder: EventRecorder;

  constructor(context: ControllerContext, recorder: EventRecorder) {
    this.#context = context;
    this.#recorder = recorder;
  }

  /** Creates the claims and waits for the cache. An existing claim is from an earlier pod of that name, and is kept. */
  async createClaims(set: StatefulSet, missing: StatefulSetPlan["createClaims"], signal: AbortSignal): Promise<void> {
    const { client, informers } = this.#context;
    await inParallel(missing, writesMax, async ({ podName, claim }) => {
      const what = `create Claim ${claim.metadata.name}`;
      const whose = `Pod ${podName} in StatefulSet ${set.metadata.name}`;
      try {
        const { metadata } = await client.create(persistentVolumeClaimResource, claim, signal);
        this.#recordEvent(set, "SuccessfulCreate", `${what} ${whose} success`);
        await informers.for(persistentVolumeClaimResource).whenCaughtUp(metadata.resourceVersion, signal);
      } catch (error) {
        if (isAlreadyExists(error)) return;
        if (!signal.aborted)
          this.#recordEvent(set, "FailedCreate", `${what} for ${whose} failed error: ${messageOf(error)}`);
        throw error;
      }
    });
  }

  /**
   * Creates the pods and waits for the cache. Starts with one pod and then doubles the batch, because the API usually
   * refuses either all of them or none.
   */
  async create(set: StatefulSet, pods: readonly Pod[], signal: AbortSignal): Promise<void> {
    const { client, informers } = this.#context;
    const createOne = (pod: Pod) =>
      this.#writeWithEvent("create", set, pod, signal, async () => {
        const { metadata } = await client.create(podResource, pod, signal);
        await informers.for(podResource).whenCaughtUp(metadata.resourceVersion, signal);
      });
    for (let begun = 0, size = 1; begun < pods.length; begun += size, size *= 2)
      await inParallel(pods.slice(begun, begun + size), writesMax, createOne);
  }

  /** Deletes the pods and returns once the cache shows it. Ignores pods that are already gone. */
  async remove(set: StatefulSet, pods: readonly Pod[], signal: AbortSignal): Promise<void> {
    const { client, informers } = this.#context;
    await inParallel(pods, writesMax, async (pod) => {
      const { uid } = pod.metadata;
      try {
        await this.#writeWithEvent("delete", set, pod, signal, () =>
          client.delete(podResource, pod.metadata, { preconditions: { uid } }, signal),
        );
      } catch (error) {
        if (!isNotFound(error) && !isConflict(error)) throw error;
      }
      await waitForDeletion(informers.for(podResource), objectKey(pod), uid, signal);
    });
  }

  async relabel(set: StatefulSet, changes: StatefulSetPlan["relabel"], signal: AbortSignal): Promise<void> {
    const { client, informers } = this.#context;
    await inParallel(changes, writesMax, ({ pod, labels }) =>
      this.#writeWithEvent("update", set, pod, signal, async () => {
        const { uid, resourceVersion } = pod.metadata;
        const patch = { metadata: { uid, resourceVersion, labels } };
        const { metadata } = await client.mergePatch(podResource, pod.metadata, patch, signal);
        await informers.for(podResource).whenCaughtUp(metadata.resourceVersion, signal);
      }),
    );
  }

  async #writeWithEvent(
    verb: "create" | "update" | "delete",
    set: StatefulSet,
    pod: Pod,
    signal: AbortSignal,
    write: () => Promise<void>,
  ): Promise<void> {
    const suffix = `${verb.charAt(0).toUpperCase()}${verb.slice(1)}`;
    const what = `${verb} Pod ${pod.metadata.name} in StatefulSet ${set.metadata.name}`;
    try {
      await write();
      this.#recordEvent(set, `Successful${suffix}`, `${what} successful`);
    } catch (error) {
      // These errors mean that the cache was outdated, so they get no event: the next reconcile resolves them.
      const isBehind = isNotFound(error) || isConflict(error) || isAlreadyExists(error);
      if (!signal.aborted && !isBehind)
        this.#recordEvent(set, `Failed${suffix}`, `${what} failed error: ${messageOf(error)}`);
      throw error;
    }
  }

  #recordEvent(set: StatefulSet, reason: string, message: string): void {
    this.#recorder.record(set, { type: reason.startsWith("Failed") ? "Warning" : "Normal", reason, message });
  }
}
