/** Finds the `VOLUME`s of a pod's images that no claim backs, for the pod's condition. */

import { findLatestContainer, type ObservedPod } from "#agent/pod/observed-pod.ts";
import type { Runtime } from "#agent/ports/runtime.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { type ImageVolume, unmountedVolumePaths } from "../contract/image-volumes.ts";

export class UnkeptVolumes {
  /** Cache by container name, so that the engine is asked only once per image. */
  readonly #known = new Map<string, { readonly imageId: string; readonly paths: readonly string[] }>();

  get all(): readonly ImageVolume[] {
    return [...this.#known].flatMap(([container, { paths }]) => paths.map((path) => ({ container, path })));
  }

  async update(pod: Pod, observed: ObservedPod, runtime: Pick<Runtime, "image">): Promise<void> {
    for (const container of pod.spec.containers) {
      const imageId = findLatestContainer(observed, "app", container.name)?.imageId;
      if (imageId === undefined || imageId === this.#known.get(container.name)?.imageId) continue;
      const image = await runtime.image(imageId);
      this.#known.set(container.name, { imageId, paths: unmountedVolumePaths(container, image?.volumes) });
    }
  }
}
