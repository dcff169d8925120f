/** The LoadedImages that carry an upgrade's files, for as long as a board may need them. Pure. */

import { loadedImageName } from "#api/rules/images/pod-images.ts";
import { defaultCopies, type LoadedImage } from "#capabilities/images/contract/loaded-image.ts";
import { releaseImageName } from "#capabilities/images/contract/release-image.ts";
import type { Upgrade } from "../contract/upgrade.ts";

/**
 * The program's images outlast the upgrade, for boards that were skipped or that return later. None is then made anew, as its
 * file may be gone.
 */
export function releaseImages(upgrade: Upgrade | undefined, exists: (name: string) => boolean): readonly LoadedImage[] {
  if (upgrade === undefined) return [];
  const { files = [], receivedBy, back, target } = upgrade.spec;
  const isOver = upgrade.status.boards?.every(({ state }) => state === "Done" || state === "Skipped");
  // A system's files are too large to keep for a board that may never take them.
  if (receivedBy === undefined || back || (isOver && target === "system")) return [];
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
