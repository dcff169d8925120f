import { contentVersion } from "#lib/content-version.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import type { LoadedImage } from "./loaded-image.ts";
import type { SliceImage } from "./slice-images.ts";

/** Converts a LoadedImage to its form in a slice. The boards in `keepers` fetch and store the image. */
export function toSliceObject(loaded: LoadedImage, keepers: readonly string[]): SliceObject {
  const { apiVersion, kind, metadata, status } = loaded;
  const { image, digest, size, receivedBy } = loaded.spec;
  const known = (status.builds ?? []).map(({ digest, size, holders = [] }) => ({ digest, size, holders }));
  const holders = known.find((build) => build.digest === digest)?.holders ?? [];
  const last = { digest, size, holders: holders.length === 0 ? [receivedBy] : holders };
  const builds = [last, ...known.filter((build) => build.digest !== digest)];
  const spec: SliceImage = { image, builds, keepers: [...keepers] };
  return { apiVersion, kind, metadata: { name: metadata.name, resourceVersion: contentVersion(spec) }, spec };
}
