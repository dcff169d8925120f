/** Finds the dashboard's files, in the single executable or beside the program. */
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { z } from "zod";
import type { AssetEncoding, DashboardAsset, DashboardAssets } from "#apiserver/dashboard/dashboard-assets.ts";
import { assert } from "#lib/assert.ts";
import { ignoreMissing } from "#lib/errors.ts";
import { embeddedFile } from "./embedded-files.ts";

const listSchema = z.array(
  z.object({ name: z.string(), contentType: z.string(), hash: z.string(), isImmutable: z.boolean() }),
);

const suffixes: Readonly<Record<AssetEncoding, string>> = { identity: "", gzip: ".gz", br: ".br" };

/** The directories to search: next to the bundle, and `dist` when running from source. */
function assetDirectories(): readonly string[] {
  const program = dirname(process.argv[1] ?? ".");
  return [join(program, "dashboard"), join(program, "../../dist/dashboard")];
}

/** Returns undefined if this build has no dashboard. Files are read on request, to save memory. */
export async function openDashboardAssets(directories = assetDirectories()): Promise<DashboardAssets | undefined> {
  const carried = embeddedFile("dashboard/assets.json");
  if (carried !== undefined)
    return createAssets(parseList(carried.toString()), async (name) => readEmbeddedAsset(name));
  for (const directory of directories) {
    const list = await readList(directory);
    if (list !== undefined) return createAssets(list, (name) => readFile(join(directory, name)));
  }
  return undefined;
}

function readList(directory: string): Promise<readonly DashboardAsset[] | undefined> {
  return readFile(join(directory, "assets.json"), "utf8").then(parseList, ignoreMissing);
}

function parseList(text: string): readonly DashboardAsset[] {
  return listSchema.parse(JSON.parse(text));
}

function readEmbeddedAsset(name: string): Uint8Array {
  const bytes = embeddedFile(`dashboard/${name}`);
  assert(bytes !== undefined, "the list of carried files names what is carried");
  return bytes;
}

function createAssets(
  list: readonly DashboardAsset[],
  read: (fileName: string) => Promise<Uint8Array>,
): DashboardAssets {
  const byName = new Map(list.map((asset) => [asset.name, asset]));
  return {
    find: (name) => byName.get(name),
    read: ({ name }, encoding) => read(`${name}${suffixes[encoding]}`),
  };
}
