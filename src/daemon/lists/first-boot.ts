/** The loaders that import images from the boot partition after a board's first join. */
import { loadOwnBootImages } from "#capabilities/images/linux/boot-images.ts";
import type { FirstBootBoard } from "../first-boot/first-boot.ts";

export const bootImageLoaders: readonly FirstBootBoard["loadImages"][] = [loadOwnBootImages];
