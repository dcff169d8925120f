/** Decides which build of an image a pod runs, and records that as an ImagePin, so that other boards get the same answer. */

import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { fullImageName, isImageName } from "#api/rules/images/image-name.ts";
import { type ImageUse, imagePinName, loadedImageName } from "#api/rules/images/pod-images.ts";
import type { ApiClient } from "#client/api-client.ts";
import { isAlreadyExists, isConflict } from "#client/refusal.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import { type Clock, endsWithin } from "#lib/clock.ts";
import { type ImagePin, imagePinResource } from "../contract/image-pin.ts";
import { isPinValid, pinKeysOf } from "../contract/image-pins.ts";
import { listDigestNames, narrowToDigest } from "../contract/loaded-digests.ts";
import { type LoadedImage, loadedImageResource } from "../contract/loaded-image.ts";

export type FoundImage = Pick<ImagePin["spec"], "digest" | "size" | "architectures">;

/** Asks the image's registry, with the pod's credentials. Rejects within seconds if that is out of reach; a cache may take minutes. */
export type LookUpImage = (pod: Pod, image: string, client: ApiClient, signal: AbortSignal) => Promise<FoundImage>;

export const noRegistry: LookUpImage = () => Promise.reject(new Error("this voter does not contact registries"));

export interface ImagePinnerOptions {
  readonly client: ApiClient;
  /** The shared informers. They must not have been started yet. */
  readonly informers: SharedInformers;
  readonly clock: Clock;
  readonly lookUpImage: LookUpImage;
}

/** How long a failed lookup is cached, so that the boards of a rollout do not each wait for an unreachable registry. */
const failureMs = 5_000;
/** How long the scheduler waits for a lookup, counted from the lookup's start. */
const schedulingMsMax = 8_000;

interface PinAttempt {
  readonly pin: Promise<ImagePin>;
  readonly startMs: number;
}

export class ImagePinner {
  readonly #options: ImagePinnerOptions;
  readonly #informers;
  readonly #loadedByDigest;
  /** The attempts that are under way or have just failed, by the pin's key. All pods that need the pin share one. */
  readonly #attempts = new Map<string, PinAttempt>();

  constructor(options: ImagePinnerOptions) {
    const { informers } = options;
    this.#options = options;
    this.#informers = {
      pins: informers.for(imagePinResource),
      loaded: informers.for(loadedImageResource),
      pods: informers.for(podResource),
      nodes: informers.for(nodeResource),
    };
    this.#loadedByDigest = this.#informers.loaded.cache.indexBy(listDigestNames);
  }

  /** Finds a loaded image by its tag, or by a digest. */
  findLoadedImage(image: string): LoadedImage | undefined {
    const { cache } = this.#informers.loaded;
    if (cache.size === 0) return undefined;
    if (!image.includes("@")) return cache.get(loadedImageName(image));
    return narrowToDigest(this.#loadedByDigest.get(fullImageName(image)), image);
  }

  /** The valid pin for this use of the image, if there is one. */
  find(pod: Pod, use: ImageUse): ImagePin | undefined {
    const { pins, pods, nodes } = this.#informers;
    if (pins.cache.size === 0) return undefined;
    const key = this.#pinKey(pod, use);
    const pin = pins.cache.get(key);
    if (pin === undefined) return undefined;
    const neighbours = Array.from(pods.cache.values()).filter(
      (other) => other.metadata.namespace === pod.metadata.namespace && pinKeysOf(other).includes(key),
    );
    return isPinValid(pin, neighbours, nodes.cache.values()) ? pin : undefined;
  }

  /**
   * Returns the valid pin, or creates one. Rejects with the reason if no pin can be made now. `isAhead` is true if the
   * pod does not exist yet, and a rollout has only announced it.
   */
  async ensurePin(pod: Pod, use: ImageUse, signal: AbortSignal, isAhead = false): Promise<ImagePin> {
    return this.find(pod, use) ?? this.#joinAttempt(pod, use, signal, isAhead).pin;
  }

  /** Like `ensurePin`, but resolves without the pin if the registry is slow, so that other pods are not held up. */
  async preparePin(pod: Pod, use: ImageUse, signal: AbortSignal): Promise<void> {
    if (this.find(pod, use) !== undefined) return;
    const { clock } = this.#options;
    const { pin, startMs } = this.#joinAttempt(pod, use, signal, false);
    const leftMs = startMs + schedulingMsMax - clock.monotonicMs();
    if (leftMs > 0) await endsWithin(clock, leftMs, pin);
  }

  #joinAttempt(pod: Pod, use: ImageUse, signal: AbortSignal, isAhead: boolean): PinAttempt {
    const { clock } = this.#options;
    const key = this.#pinKey(pod, use);
    const running = this.#attempts.get(key);
    if (running !== undefined) return running;
    const attempt = { pin: this.#writePin(key, pod, use, isAhead, signal), startMs: clock.monotonicMs() };
    const forget = () => void this.#attempts.delete(key);
    this.#attempts.set(key, attempt);
    attempt.pin.then(forget, () => clock.after(failureMs, forget));
    return attempt;
  }

  #pinKey(pod: Pod, use: ImageUse): string {
    const origin = this.findLoadedImage(use.image) === undefined ? "pulled" : "loaded";
    return `${pod.metadata.namespace ?? ""}/${imagePinName(pod, use, origin)}`;
  }

  /** Chooses a build and writes its pin. If several voters do so at the same time, the first write wins. */
  async #writePin(key: string, pod: Pod, use: ImageUse, isAhead: boolean, signal: AbortSignal): Promise<ImagePin> {
    const { client } = this.#options;
    const { pins } = this.#informers;
    const [namespace = "", name = ""] = key.split("/");
    const build = await this.#chooseBuild(pod, use, signal);
    // Another voter may have written the pin during a long lookup.
    const known = this.find(pod, use);
    if (known !== undefined) return known;
    const outdated = pins.cache.get(key);
    const spec = { image: fullImageName(use.image), ...build, ...(!isAhead && { podUID: pod.metadata.uid }) };
    const writing =
      outdated === undefined
        ? client.create(
            imagePinResource,
            { apiVersion: "bramble.io/v1", kind: "ImagePin", metadata: { name, namespace }, spec },
            signal,
          )
        : client.update(imagePinResource, { ...outdated, spec }, signal);
    const pin = await writing.catch((thrown: unknown) => {
      if (!isAlreadyExists(thrown) && !isConflict(thrown)) throw thrown;
      return client.get(imagePinResource, { namespace, name }, signal);
    });
    await pins.whenCaughtUp(pin.metadata.resourceVersion, signal);
    return pin;
  }

  async #chooseBuild(pod: Pod, { image }: ImageUse, signal: AbortSignal) {
    const loaded = this.findLoadedImage(image);
    if (loaded !== undefined) {
      const { digest, size, platforms } = loaded.spec;
      return { origin: "loaded", digest, size, architectures: platforms.map((each) => each.architecture) } as const;
    }
    if (!isImageName(image)) throw new Error("no image can have this name");
    const { client, lookUpImage } = this.#options;
    return { origin: "pulled", ...(await lookUpImage(pod, image, client, signal)) } as const;
  }
}
