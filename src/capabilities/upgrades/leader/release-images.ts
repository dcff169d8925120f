/** The LoadedImages that carry an upgrade's files, for as long as a board may need them. Pure. */

import { loadedImageName } from "#api/rules/images/pod-images.ts";
import { defaultCopies, type LoadedImage } from "#capabilities/images/contract/loaded-image.ts";
import { releaseImageName } from "#capabilities/images/contract/release-image.ts";
import { isSkippedOnRequest } from "../contract/steering.ts";
import type { Upgrade } from "../contract/upgrade.ts";

/** For boards that were left out on request, the images that exist stay. None is made anew, as its file may be gone. */
export function releaseImages(upgrade: Upgrade | undefined, exists: (name: string) => boolean): readonly LoadedImage[] {
  if (upgrade === undefined) return [];
  const { files = [], receivedBy, back, target } = upgrade.spec;
  const isOver = upgrade.status.boards?.every(({ state }) => state === "Done" || state === "Skipped");
  // A system's files are too large to keep for a board that may never take them.
  const mayBeJoined = target === "program" && upgrade.status.boards?.some(isSkippedOnRequest);
  if (receivedBy === undefined || back || (isOver && !mayBeJoined)) return [];
  const images = files.map(({ architecture, digest, size, layer }): LoadedImage => {
    const image = releaseImageName({ digest });
    const platforms = [{ architecture, layers: [layer] }];
    return {
      apiVersion: "bramble.io/v1",
      kind: "LoadedImage",
      metadata: { name: loadedImageName(image) },
      spec: { image, digest, size, platforms, copies: defaultCopies, receivedBy },
      status: {},
    };
  });
  return isOver ? images.filter(({ metadata }) => exists(metadata.name)) : images;
}
