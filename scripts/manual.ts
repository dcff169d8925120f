/**
 * Builds the manual as a site. Open its index.html in a browser; it needs no server.
 *
 *   --out DIR   where to put it, instead of dist/manual
 */
import { join, resolve } from "node:path";
import { messageOf } from "#lib/errors.ts";
import { buildSite } from "./manual/build-site.ts";
import { readArguments } from "./script-arguments.ts";

const { values } = readArguments(import.meta.filename, 0, { out: { type: "string" } });
const root = join(import.meta.dirname, "..");
const out = resolve(values.out ?? join(root, "dist/manual"));
// Eleventy takes all paths relative to the working directory.
process.chdir(root);
try {
  await buildSite(out);
  console.log(join(out, "index.html"));
} catch (error) {
  console.error(`manual: ${messageOf(error)}`);
  process.exitCode = 1;
}
