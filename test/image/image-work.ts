import { join } from "node:path";

/** Where images, and the consoles and times of the boards that ran them, stay to be looked at. */
export const imagesDirectory = join(import.meta.dirname, "../../dist/images");

/** Keeps Debian's installed packages, which take long to install, for all recipes and for the next run. */
export const workDirectory = process.env["BRAMBLE_IMAGE_WORK"] || join(imagesDirectory, "work");
