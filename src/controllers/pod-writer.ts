/** Creates and deletes the pods of workloads, and records the events of Kubernetes' own controllers. */

import { type Pod, podResource } from "#api/kinds/pod.ts";
import { controllerOf } from "#api/meta/owner.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { isAlreadyExists, isNamespaceTerminating, isNotFound } from "#client/refusal.ts";
import { versionNumber } from "#client/resource-version.ts";
import { waitForDeletion } from "#client/wait-for-deletion.ts";
import { messageOf } from "#lib/errors.ts";
import { forgetOldest } from "#lib/forget-oldest.ts";
import { inParallel } from "#lib/in-parallel.ts";
import type { Random } from "#lib/random.ts";
import type { Owner } from "./pod-from-template.ts";

/** The maximum number of concurrent writes: enough for the Raft log to batch many into one disk write. */
export const writesMax = 32;
/** The maximum length of a name prefix, as for `generateName`, so that a pod's name is a valid hostname. */
const prefixLengthMax = 58;
const failedOwnersMax = 1000;

/** A hook that can change or refuse a new pod before it is created. */
export interface PodCreator {
  /** Calls `create` with the final form of the pod. Throws `ApiError` to refuse the pod. */
  createPod(pod: Pod, create: (pod: Pod) => Promise<Pod>, signal: AbortSignal): Promise<Pod>;
}

/** Stores a new pod through the API. Throws `ApiError`. */
export type StorePod = (pod: Pod, signal: AbortSignal) => Promise<Pod>;

export class PodWriter {
  readonly #context: ControllerContext;
  readonly #recorder: EventRecorder;
  readonly #creator: PodCreator | undefined;
  readonly #storePod: StorePod;
  /**
   * The name suffixes of pods whose creation failed, by owner uid. Retries reuse them: a pod that was created although
   * the reply was lost is then found by name, and the same error message increases the count of a single event.
   */
  readonly #failedSuffixes = new Map<string, readonly string[]>();

  constructor(context: ControllerContext, recorder: EventRecorder, creator?: PodCreator, storePod?: StorePod) {
    this.#storePod = storePod ?? ((pod, signal) => context.client.create(podResource, pod, signal));
    this.#creator = creator;
    this.#context = context;
    this.#recorder = recorder;
  }

  /**
   * Creates a pod for each of `items`. Returns once the cache shows all of them, so that the next reconcile does not
   * create them again. Throws the first refusal. `isCautious` starts with one pod and then doubles the number, for
   * workloads whose last pod was refused. `prefixOf` returns the start of a pod's name; by default, the owner's name.
   */
  async create<T>(
    owner: Owner,
    items: readonly T[],
    podOf: (item: T, name: string) => Pod,
    signal: AbortSignal,
    {
      isCautious = false,
      prefixOf = () => `${owner.metadata.name}-`,
    }: { readonly isCautious?: boolean; readonly prefixOf?: (item: T) => string } = {},
  ): Promise<void> {
    const suffixes = this.#takeFailedSuffixes(owner);
    const failed: string[] = [];
    let latest: string | undefined;
    const createOne = async (item: T) => {
      const suffix = suffixes.shift() ?? randomSuffix(this.#context.random);
      const podNamed = (end: string) => podOf(item, podName(prefixOf(item), end));
      try {
        const { metadata } = await this.#createWithFreeName(owner, podNamed, suffix, signal);
        if (versionNumber(metadata.resourceVersion) > versionNumber(latest)) latest = metadata.resourceVersion;
        this.#recordEvent(owner, "SuccessfulCreate", `Created pod: ${metadata.name}`);
      } catch (error) {
        failed.push(suffix);
        throw error;
      }
    };
    try {
      for (let begun = 0, size = isCautious ? 1 : items.length; begun < items.length; begun += size, size *= 2)
        await inParallel(items.slice(begun, begun + size), writesMax, createOne);
    } catch (error) {
      // Record no event, because the owner is being deleted together with its namespace.
      if (isNamespaceTerminating(error)) return;
      if (!signal.aborted) this.#recordEvent(owner, "FailedCreate", `Error creating: ${messageOf(error)}`);
      throw error;
    } finally {
      this.#keepFailedSuffixes(owner, [...failed, ...suffixes]);
      await this.#context.informers.for(podResource).whenCaughtUp(latest, signal);
    }
  }

  /** Deletes the pods and returns once the cache shows it. Ignores pods that are already gone. */
  async remove(owner: Owner, pods: readonly Pod[], signal: AbortSignal): Promise<void> {
    const { client, informers } = this.#context;
    try {
      await inParallel(pods, writesMax, async (pod) => {
        const { name, uid } = pod.metadata;
        const isDeleted = await client.remove(podResource, pod, {}, signal);
        if (isDeleted) this.#recordEvent(owner, "SuccessfulDelete", `Deleted pod: ${name}`);
        await waitForDeletion(informers.for(podResource), objectKey(pod), uid, signal);
      });
    } catch (error) {
      if (!signal.aborted) this.#recordEvent(owner, "FailedDelete", `Error deleting: ${messageOf(error)}`);
      throw error;
    }
  }

  /** Changes annotations, where `null` removes one, and returns once the cache shows it. Ignores pods that are gone. */
  async annotate(
    changes: readonly { readonly pod: Pod; readonly annotations: object }[],
    signal: AbortSignal,
  ): Promise<void> {
    const { client, informers } = this.#context;
    await inParallel(changes, writesMax, async ({ pod: { metadata }, annotations }) => {
      try {
        const written = await client.mergePatch(podResource, metadata, { metadata: { annotations } }, signal);
        await informers.for(podResource).whenCaughtUp(written.metadata.resourceVersion, signal);
      } catch (error) {
        if (!isNotFound(error)) throw error;
      }
    });
  }

  async #createWithFreeName(
    owner: Owner,
    podOf: (suffix: string) => Pod,
    suffix: string,
    signal: AbortSignal,
  ): Promise<Pod> {
    const { client, random } = this.#context;
    const pod = podOf(suffix);
    const create = (complete: Pod) => this.#storePod(complete, signal);
    try {
      return await (this.#creator?.createPod(pod, create, signal) ?? create(pod));
    } catch (error) {
      if (!isAlreadyExists(error)) throw error;
      const holder = await client.find(podResource, pod.metadata, signal);
      if (holder !== undefined && controllerOf(holder)?.uid === owner.metadata.uid) return holder;
      return this.#createWithFreeName(owner, podOf, randomSuffix(random), signal);
    }
  }

  /** Returns the suffixes of failed creations for reuse, except those whose pod has appeared in the cache. */
  #takeFailedSuffixes({ metadata: { uid = "", name, namespace } }: Owner): string[] {
    const { cache } = this.#context.informers.for(podResource);
    const suffixes = this.#failedSuffixes.get(uid) ?? [];
    this.#failedSuffixes.delete(uid);
    const isFree = (suffix: string) =>
      cache.get(objectKey({ metadata: { name: podName(`${name}-`, suffix), namespace } })) === undefined;
    return suffixes.filter(isFree);
  }

  #keepFailedSuffixes({ metadata: { uid = "" } }: Owner, suffixes: readonly string[]): void {
    if (suffixes.length > 0) this.#failedSuffixes.set(uid, suffixes);
    forgetOldest(this.#failedSuffixes, failedOwnersMax);
  }

  #recordEvent(owner: Owner, reason: string, message: string): void {
    this.#recorder.record(owner, { type: reason.startsWith("Failed") ? "Warning" : "Normal", reason, message });
  }
}

function podName(prefix: string, suffix: string): string {
  return `${prefix.slice(0, prefixLengthMax)}${suffix}`;
}

const alphabet = "bcdfghjklmnpqrstvwxz2456789";

/** Five random characters for a unique name. Without vowels, so that they form no word. */
function randomSuffix(random: Random): string {
  return Array.from({ length: 5 }, () => alphabet[random.below(alphabet.length)] ?? "").join("");
}
