import { join } from "node:path";

/** Where images, and the consoles and times of the boards that ran them, stay to be looked at. */
export const imagesDirectory = join(import.meta.dirname, "../../dist/images");

/** Keeps the root file system of `virt`, which takes long to make, for all tests and for the next run. */
export const virtWork = process.env["BRAMBLE_IMAGE_WORK"] ?? join(imagesDirectory, "virt-work");
