/**
 * Reads the specifications of this board's pods from its disk. The containers' labels lack a pod's own labels and its
 * restart policy, and a pod that cannot start has no containers at all.
 */
import { copyFile, mkdir, mkdtempDisposable, readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { viewSlice } from "#agent/slice/slice-view.ts";
import { readKeptManifests } from "#agent/static-pods/kept-manifests.ts";
import { parseStaticPods } from "#agent/static-pods/manifest-pods.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { silentLogger } from "#lib/logger.ts";
import { LevelSliceStore } from "#platform/level/level-slice-store.ts";
import { loadNativeAddon } from "#platform/level/native-part.ts";
import type { SecretCipher } from "#platform/level/slice-record.ts";
import { type SliceObject, sliceKey } from "#protocol/board-link.ts";

const copyAttemptsMax = 3;
/** Secrets are not needed, so they stay encrypted and are skipped. */
const keylessCipher: SecretCipher = { encrypt: () => "", decrypt: () => undefined };

/**
 * Reads the slice's pods from a temporary copy of the database in `scratchDir`: LevelDB allows only one process, and
 * opening it writes to it.
 */
export async function readSlicePods(dataDir: string, node: string, scratchDir: string): Promise<readonly Pod[]> {
  loadNativeAddon(dataDir);
  await using scratch = await mkdtempDisposable(join(scratchDir, "bramble-slice-"));
  const objects = await loadSlice(await copyDatabase(join(dataDir, "slice"), scratch.path));
  // Invalid pods are skipped: the running bramble logs them and does not start them.
  const view = viewSlice(new Map(objects.map((object) => [sliceKey(object), object])), node, () => {});
  return [...view.pods.values()];
}

/** Reads the static pods from the manifests that the board has saved. */
export async function readStaticPods(dataDir: string, node: string): Promise<readonly Pod[]> {
  const { manifests } = await readKeptManifests(dataDir);
  return manifests.flatMap(({ place, documents }) =>
    parseStaticPods(documents, { node, type: place.startsWith("/") ? "file" : "http" }),
  );
}

async function loadSlice(directory: string): Promise<readonly SliceObject[]> {
  const store = await LevelSliceStore.open(directory, keylessCipher, silentLogger);
  try {
    return (await store.load()) ?? [];
  } finally {
    await store.close();
  }
}

/** Copies the database, retrying if a file changes meanwhile. Returns the new directory. */
async function copyDatabase(directory: string, scratch: string): Promise<string> {
  for (let attempt = 1; ; attempt += 1) {
    const copy = join(scratch, String(attempt));
    try {
      await mkdir(copy);
      const before = await listFileSizes(directory);
      for (const [name] of before) await copyFile(join(directory, name), join(copy, name));
      if (String(await listFileSizes(directory)) === String(before)) return copy;
      throw new Error(`${directory} keeps changing`);
    } catch (error) {
      if (attempt === copyAttemptsMax) throw error;
    }
  }
}

async function listFileSizes(directory: string): Promise<readonly (readonly [string, number])[]> {
  const names = (await readdir(directory)).sort();
  return Promise.all(names.map(async (name) => [name, (await stat(join(directory, name))).size] as const));
}
