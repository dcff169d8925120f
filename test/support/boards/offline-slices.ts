/** The program's extensions of slices, for a voter that must reach no registry. */

import type { SliceExtension } from "#boards/slice-extension.ts";
import { noRegistry } from "#capabilities/images/leader/image-pinner.ts";
import { imageSlices } from "#capabilities/images/leader/image-slices.ts";
import { registryImageSlices, sliceExtensions } from "#daemon/lists/slices.ts";

export const offlineSlices: readonly SliceExtension[] = sliceExtensions.map((extension) =>
  extension === registryImageSlices ? (context) => imageSlices(context, noRegistry) : extension,
);
