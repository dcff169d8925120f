/**
 * Bundles the program into `dist`: `bramble.cjs`, which runs `bramble.parts`, and the dashboard that it serves.
 *
 *   --if-needed   only if `dist` is not of these sources, and quickly: without precompiled code and the best compression
 */
import { existsSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { bundledVersion, bundleEntry } from "./bundle.ts";
import { bundleParts } from "./bundle-parts.ts";
import { writeParts } from "./releasing/parts-file.ts";
import { readArguments } from "./script-arguments.ts";

const { values } = readArguments(import.meta.filename, 0, { "if-needed": { type: "boolean", default: false } });
const root = join(import.meta.dirname, "..");
const entry = join(root, "dist/bramble.cjs");
const parts = join(root, "dist/bramble.parts");
/** Exists only beside a finished build. Every change of the sources gives another version. */
const versionFile = join(root, "dist/version");

if (values["if-needed"] && isBuilt()) process.exit(0);
await build({ isQuick: values["if-needed"] });

function isBuilt(): boolean {
  return [versionFile, entry, parts].every(existsSync) && readFileSync(versionFile, "utf8") === bundledVersion;
}

async function build({ isQuick }: { readonly isQuick: boolean }): Promise<void> {
  rmSync(versionFile, { force: true });
  // The boards' programs are of an earlier build.
  rmSync(join(root, "dist/boards"), { recursive: true, force: true });

  console.log("Building the dashboard…");
  const { bundleDashboard } = await import("./bundle-dashboard.ts");
  const { firstLoad, all } = await bundleDashboard(join(root, "dist/dashboard"), isQuick ? "fast" : "best");
  if (!isQuick) console.log(`dist/dashboard ${kilobytes(firstLoad)} to begin with, ${kilobytes(all)} in all (Brotli)`);

  console.log("Building the program…");
  writeFileSync(`${entry}.new`, await bundleEntry(join(root, "src/daemon/program-beside.ts")));
  writeParts(`${parts}.new`, await bundleParts(join(root, "src/daemon/main.ts"), "beside"));
  if (!isQuick) await precompile(`${parts}.new`);
  // Each in one step: a board may be starting from the old ones.
  renameSync(`${parts}.new`, parts);
  renameSync(`${entry}.new`, entry);
  writeFileSync(versionFile, bundledVersion);
  if (!isQuick) console.log(`dist/bramble.parts ${(statSync(parts).size / 1e6).toFixed(1)} MB`);
}

async function precompile(path: string): Promise<void> {
  const { compileParts } = await import("./releasing/node-flags.ts");
  await compileParts([process.execPath], path, `${path}.compiled`);
  renameSync(`${path}.compiled`, path);
}

function kilobytes(bytes: number): string {
  return `${(bytes / 1000).toFixed(0)} kB`;
}
