/** Reads and writes a card's boot partition, as any laptop mounts it. */
import * as fs from "node:fs";
import { mkdir, readdir, rm, stat, statfs } from "node:fs/promises";
import { join, resolve, sep } from "node:path";
import { pipeline } from "node:stream/promises";
import { bootFileName, errorFileName, logFileName } from "#cli/boot-file.ts";
import { byteText } from "#lib/byte-text.ts";
import { ignoreMissingPath, messageOf, UsageError } from "#lib/errors.ts";
import { readUserFile } from "#lib/read-user-file.ts";
import { writeDurably } from "#platform/host/write-durably.ts";
import type { Installer } from "../cli/card-actions.ts";
import { firstBootName, hookName, hookScript, installFolder } from "../cli/card-scripts.ts";
import type { CheckedFile } from "../cli/install-release.ts";
import { type Card, type CardFile, settingsNames } from "../cli/plan-card.ts";

/** Space reserved for the scripts and settings, and for the board's error file. */
const spareBytes = 1_000_000;

export async function readCard(path: string): Promise<Card> {
  try {
    const names = await readdir(path);
    const files = new Map<string, Uint8Array>();
    for (const name of [...settingsNames, bootFileName]) {
      if (fs.existsSync(join(path, name))) files.set(name, readUserFile(fs, join(path, name)));
    }
    return { path, names, files };
  } catch (cause) {
    throw new UsageError(
      `${path} cannot be read (${messageOf(cause)}): insert the card again, and give the folder at which its boot partition is mounted`,
      { cause },
    );
  }
}

/** Throws if the release does not fit on the card. An old install folder counts as free, because it is replaced. */
export async function requireCardSpace(path: string, release: readonly CheckedFile[]): Promise<void> {
  const folder = resolve(path, installFolder);
  if (release.some((file) => resolve(file.path).startsWith(folder + sep)))
    throw new UsageError(`the release is in ${folder}, which is emptied first: keep it elsewhere`);
  const { bavail, bsize } = await statfs(path);
  let freeBytes = bavail * bsize;
  for (const name of (await readdir(folder).catch(ignoreMissingPath)) ?? [])
    freeBytes += (await stat(join(folder, name))).size;
  const neededBytes = release.reduce((sum, { size }) => sum + size, spareBytes);
  if (freeBytes >= neededBytes) return;
  throw new UsageError(
    `${path} is too small: it has ${byteText(freeBytes)} free, and Bramble needs ${byteText(neededBytes)}; delete files of your own there, or start the board and use \`bramble boards add\``,
  );
}

/** Writes the files to the card. The install script comes last, so a card that is removed early boots normally. */
export async function writeCard(path: string, files: readonly CardFile[], installer?: Installer): Promise<void> {
  const folder = join(path, installFolder);
  try {
    if (installer !== undefined) await copyRelease(installer.release, folder);
    for (const { name, content } of files) await writeDurably(join(path, name), content, 0o700);
    for (const name of [errorFileName, logFileName]) await rm(join(path, name), { force: true });
    if (installer !== undefined) await writeDurably(join(folder, firstBootName), installer.firstBootScript);
  } catch (cause) {
    throw new UsageError(
      `${path} cannot be written (${messageOf(cause)}): check that the card is not locked and that you may write there, and run this again`,
      { cause },
    );
  }
}

async function copyRelease(release: readonly CheckedFile[], folder: string): Promise<void> {
  await rm(join(folder, firstBootName), { force: true });
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder);
  // Write the hook script first, because a later run recognizes Bramble's folder by that file.
  await writeDurably(join(folder, hookName), hookScript);
  // `copyFile` would also copy the mode, which FAT refuses.
  for (const { name, path } of release)
    await pipeline(fs.createReadStream(path), fs.createWriteStream(join(folder, name), { flush: true }));
}
