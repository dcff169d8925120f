/** Ties builds to revisions: notes the ImagePins of a good revision on it, and puts them back when it is to run again. */
import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import { imageOrigins } from "#api/rules/images/image-name.ts";
import { imagePinName, imageUsesOf, namespacePinName } from "#api/rules/images/pod-images.ts";
import { type ImagePin, imagePinResource } from "#capabilities/images/contract/image-pin.ts";
import {
  findPodStartedWithPin,
  indexByHolder,
  isPrefetchPin,
  withoutHolders,
} from "#capabilities/images/contract/image-pins.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { type Build, buildsAnnotation, revisionBuilds } from "../../contract/revision-builds.ts";
import type { RolloutStatus } from "../../contract/rollout-state.ts";
import type { WorkloadView } from "./workload.ts";

export class RevisionPins {
  readonly #client;
  readonly #pins;
  readonly #pinsByHolder;

  constructor({ client, informers }: ControllerContext) {
    this.#client = client;
    this.#pins = informers.for(imagePinResource);
    this.#pinsByHolder = this.#pins.cache.indexBy(indexByHolder);
  }

  /** Must run before `status` is written, which lets the workload's controller create pods. */
  async sync(
    view: WorkloadView,
    previous: Pick<RolloutStatus, "version"> | undefined,
    status: Pick<RolloutStatus, "version" | "good" | "phase">,
    signal: AbortSignal,
  ): Promise<void> {
    // A user's undo to the good version is `Complete` at once.
    const isStarting =
      status.phase === "Progressing" || (previous !== undefined && previous.version !== status.version);
    const listPods = (version: string) =>
      view.pods.filter((pod) => isPodActive(pod) && view.versionOf(pod) === version);
    for (const { version, resource, object } of view.revisions) {
      // A failed revision notes no builds, so that applying it again takes a build that was repaired meanwhile.
      if (version === status.good) await this.#note(resource, object, this.#listBuilds(listPods(version)), signal);
      if (version !== status.version || !isStarting || listPods(version).length > 0) continue;
      for (const build of revisionBuilds.read(object).value ?? [])
        await this.#restorePin(object.metadata.namespace, build, signal);
    }
  }

  /**
   * Notes the builds of a DaemonSet without a RolloutState, for a later pin to this revision. `pod` is one that works.
   * Builds that the whole namespace shares cost no write, because a revision has no say in them.
   */
  async noteOwnBuilds(revision: ApiObject, pod: Pod | undefined, signal: AbortSignal): Promise<void> {
    const builds = pod === undefined || this.#pins.cache.size === 0 ? [] : this.#listBuilds([pod]);
    if (builds.some(({ pin, spec }) => pin !== namespacePinName(spec.image)))
      await this.#note(controllerRevisionResource, revision, builds, signal);
  }

  /** Holds the builds of the revisions to which boards are pinned, each given with a pod of it, and releases all others. */
  async hold(
    { metadata: { namespace, uid = "" } }: ApiObject,
    pinned: readonly { readonly revision: ApiObject; readonly pod: Pod }[],
    signal: AbortSignal,
  ): Promise<void> {
    const wanted = new Set(pinned.flatMap(({ pod }) => listPinNames(pod)));
    const noted = pinned.flatMap(({ revision }) => revisionBuilds.read(revision).value ?? []);
    for (const name of wanted) {
      const present = this.#findPin(namespace, name)?.spec;
      const spec = present ?? noted.find(({ pin }) => pin === name)?.spec;
      const holders = present?.heldBy ?? [];
      if (spec !== undefined && !holders.includes(uid))
        await this.#writePin(namespace, name, { ...spec, heldBy: [...holders, uid] }, signal);
    }
    for (const { metadata, spec } of this.#pinsByHolder.get(uid))
      if (!wanted.has(metadata.name))
        await this.#writePin(namespace, metadata.name, withoutHolders(spec, [uid]), signal);
  }

  async #note(resource: AnyResource, { metadata }: ApiObject, builds: readonly Build[], signal: AbortSignal) {
    const text = JSON.stringify(builds);
    if (builds.length === 0 || metadata.annotations?.[buildsAnnotation] === text) return;
    await this.#client.mergePatch(
      resource,
      metadata,
      { metadata: { annotations: { [buildsAnnotation]: text } } },
      signal,
    );
  }

  /** Gives `next`, the same pod in another revision, the builds of `pod`. Returns false if that revision has others. */
  async carryOver(pod: Pod, next: Pod, signal: AbortSignal): Promise<boolean> {
    const { namespace } = pod.metadata;
    const names = listPinNames(next);
    for (const [index, old] of listPinNames(pod).entries()) {
      const name = names[index] ?? old;
      const spec = this.#findPin(namespace, old)?.spec;
      const present = this.#findPin(namespace, name)?.spec;
      if (spec === undefined) continue;
      if (present === undefined) await this.#writePin(namespace, name, spec, signal);
      else if (present.digest !== spec.digest) return false;
    }
    return true;
  }

  /** Makes the pins of the pod's rollout valid for its successor, which then starts without asking a registry. */
  async handOver(pod: Pod, signal: AbortSignal): Promise<void> {
    for (const name of listPinNames(pod)) {
      const pin = this.#findPin(pod.metadata.namespace, name);
      if (pin === undefined || isPrefetchPin(pin) || name === namespacePinName(pin.spec.image)) continue;
      const { podUID: _, ...spec } = pin.spec;
      await this.#writePin(pod.metadata.namespace, name, spec, signal);
    }
  }

  #listBuilds(pods: readonly Pod[]): readonly Build[] {
    const [pod] = pods;
    return Array.from(new Set(pod && listPinNames(pod))).flatMap((name) => {
      const pin = this.#findPin(pod?.metadata.namespace, name);
      if (pin === undefined || findPodStartedWithPin(pin, pods) === undefined) return [];
      const { image, origin, digest, size, architectures } = pin.spec;
      return { pin: name, spec: { image, origin, digest, size, architectures } };
    });
  }

  /** Writes the pin without a pod's uid, so that it is valid for the revision's next pod. */
  async #restorePin(namespace: string | undefined, { pin: name, spec }: Build, signal: AbortSignal): Promise<void> {
    const pin = this.#findPin(namespace, name);
    // Other workloads may depend on the build that a pin for the whole namespace has now.
    const isShared = name === namespacePinName(spec.image);
    const isLeft = pin !== undefined && (pin.spec.digest === spec.digest ? isPrefetchPin(pin) : isShared);
    if (!isLeft) await this.#writePin(namespace, name, spec, signal);
  }

  async #writePin(namespace: string | undefined, name: string, spec: ImagePin["spec"], signal: AbortSignal) {
    const present = this.#findPin(namespace, name);
    const pin = { apiVersion: "bramble.io/v1", kind: "ImagePin", metadata: { name, namespace }, spec } as const;
    const written = await (present === undefined
      ? this.#client.create(imagePinResource, pin, signal)
      : this.#client.update(imagePinResource, { ...present, spec }, signal));
    await this.#pins.whenCaughtUp(written.metadata.resourceVersion, signal);
  }

  #findPin(namespace: string | undefined, name: string): ImagePin | undefined {
    return this.#pins.cache.get(`${namespace}/${name}`);
  }
}

function listPinNames(pod: Pod): readonly string[] {
  return imageOrigins.flatMap((origin) => imageUsesOf(pod).map((use) => imagePinName(pod, use, origin)));
}
