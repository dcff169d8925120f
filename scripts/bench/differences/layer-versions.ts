/** Two versions of a layer of real files, and what xdelta3 needs to get from one to the other. */
import { appendFileSync, copyFileSync, mkdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { runLongCommand } from "#platform/host/run-command.ts";
import {
  file,
  type MadeImage,
  makeImageOfLayers,
  shellLayer,
} from "#test/support/capabilities/images/board/made-image.ts";
import { tar } from "../../write-image.ts";

/** The paths of two files. */
export type Versions = readonly [before: string, after: string];

const packages = join(import.meta.dirname, "../../../node_modules");
const smallPackages = ["zod", "knip", "@noble"];
/** About 5,000 files: 310 MB, or 100 MB compressed. */
const largePackages = ["node", "@biomejs", "@kubernetes", "@swc", "zod", "playwright-core"];

/** The second version has two more lines in one file, and other dates on all. */
export async function makeTwoLinesChange(directory: string, isSmall: boolean): Promise<Versions> {
  const place = join(directory, "two-lines");
  mkdirSync(place);
  copyFileSync(join(packages, "commander/lib/command.js"), join(place, "main.js"));
  const pack = async (version: number) => {
    const path = join(place, `${version}.tar`);
    const files = ["-C", packages, ...(isSmall ? smallPackages : largePackages), "-C", place, "main.js"];
    await runLongCommand(["tar", "-cf", path, "--sort=name", `--mtime=2027-01-0${version} 1${version}:00`, ...files]);
    return path;
  };
  const before = await pack(1);
  appendFileSync(join(place, "main.js"), "// The till opens at eight.\nconst openingHour = 8;\n");
  return [before, await pack(2)];
}

/** Two installations of Node-RED, the second with one more package. Needs npm's registry. */
export async function makeRebuild(directory: string): Promise<Versions> {
  const place = join(directory, "rebuild");
  const install = async (...names: readonly string[]) => {
    const path = join(directory, `rebuild-${names.length}.tar`);
    rmSync(place, { recursive: true, force: true });
    mkdirSync(place);
    const flags = ["--omit=optional", "--ignore-scripts", "--no-audit", "--no-fund"];
    await runLongCommand(["npm", "install", "--prefix", place, ...flags, ...names]);
    await runLongCommand(["tar", "-cf", path, "--sort=name", "-C", place, "."]);
    return path;
  };
  return [await install("node-red@4.0.9"), await install("node-red@4.0.9", "dayjs@1.11.13")];
}

/** Images with different names share no layer in an engine, because their lowest layers differ. */
export async function makeImageOf(name: string, layer: string, gzipLevel: number): Promise<MadeImage> {
  const lowest = await tar([...shellLayer(), file("name", name)]);
  return makeImageOfLayers([lowest, readFileSync(layer)], undefined, gzipLevel);
}

/** xdelta3 has both versions, and a window that holds the first. */
export async function measureXdelta([before, after]: Versions, patch = `${after}.xdelta`): Promise<number> {
  await runLongCommand(["xdelta3", "-e", "-f", "-B", `${statSync(before).size + 2 ** 20}`, "-s", before, after, patch]);
  return statSync(patch).size;
}
