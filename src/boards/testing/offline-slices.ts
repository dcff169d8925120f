/** The program's extensions of slices, for a voter that must reach no registry. */

import { noRegistry } from "../../capabilities/images/leader/image-pinner.ts";
import { imageSlices } from "../../capabilities/images/leader/image-slices.ts";
import { registryImageSlices } from "../../capabilities/images/linux/look-up-image.ts";
import { sliceExtensions } from "../../daemon/lists/slices.ts";
import type { SliceExtension } from "../slice-extension.ts";

export const offlineSlices: readonly SliceExtension[] = sliceExtensions.map((extension) =>
  extension === registryImageSlices ? (context) => imageSlices(context, noRegistry) : extension,
);
