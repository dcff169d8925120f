/** Tells whether an image is in use, for `bramble image remove` and the dashboard. Pure. */
import { fullImageName } from "#api/rules/images/image-name.ts";
import { listDigestNames } from "./loaded-digests.ts";
import type { LoadedImage } from "./loaded-image.ts";

/** A pod that has not ended, or a workload that may start one. */
export interface ImageUser {
  /** The namespace and name of the workload, or of a pod without one: `shop/screen`. */
  readonly name: string;
  /** The board of a pod. */
  readonly board?: string | undefined;
}

/** The full names under which pods find a loaded image. */
export function listLoadedNames(loaded: LoadedImage): readonly string[] {
  return [fullImageName(loaded.spec.image), ...listDigestNames(loaded)];
}

/** Says what the removal of an image with these users risks; undefined if it has none. */
export function describeRemovalRisk(users: readonly ImageUser[]): string | undefined {
  if (users.length === 0) return undefined;
  const uses = Array.from(
    Map.groupBy(users, ({ name }) => name),
    ([name, some]) => {
      const { size } = new Set(some.flatMap(({ board }) => board ?? []));
      return size === 0 ? name : `${name} on ${size} ${size === 1 ? "board" : "boards"}`;
    },
  );
  return `It is used by ${uses.join(", ")}. Running pods go on, but new ones may fail to start.`;
}
