import { open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";

/** Replaces a file so that after a power cut it has either its old text or the new one, never a part. */
export async function writeDurably(path: string, text: string | Uint8Array, mode = 0o600): Promise<void> {
  await writeWhole(path, text, mode);
  await syncDirectory(dirname(path));
}

/** Like `writeDurably`, but a power cut soon afterwards may bring back the old text. That saves a flush. */
export async function writeWhole(path: string, text: string | Uint8Array, mode = 0o600): Promise<void> {
  const aside = `${path}.new`;
  const file = await open(aside, "w", mode);
  try {
    try {
      await file.writeFile(text);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(aside, path);
  } catch (error) {
    // On a full disk, the temporary file would hold the last free space.
    await rm(aside).catch(() => {});
    throw error;
  }
}

/** Makes created, renamed and removed names in a directory survive a power cut. */
export async function syncDirectory(path: string): Promise<void> {
  // Windows refuses to flush a directory.
  if (process.platform === "win32") return;
  await using directory = await open(path, "r");
  await directory.sync();
}
