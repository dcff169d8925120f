/** What a board loads from its boot partition after it has joined at its first boot. */
import { loadOwnBootImages } from "../../capabilities/images/linux/boot-images.ts";
import type { FirstBootBoard } from "../first-boot/first-boot.ts";

export const bootImageLoaders: readonly FirstBootBoard["loadImages"][] = [loadOwnBootImages];
