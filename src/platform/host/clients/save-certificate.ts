/** Replaces one certificate in kubeconfigs that kubectl may change at the same time. All other text stays as it is. */

import { randomUUID } from "node:crypto";
import { access, constants, open, readFile, realpath, rename, rm, stat, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { base64OfText } from "#api/meta/base64.ts";
import { hasErrorCode, UsageError } from "#lib/errors.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import { syncDirectory } from "../write-durably.ts";
import { type KubeconfigFile, listCertificateFiles } from "./read-kubeconfig.ts";

const firstCertificate = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/;
/** kubectl and other commands hold the lock for a few milliseconds. */
const lockAttemptsMax = 10;
const lockPauseMs = 100;

/** Resolves with the files that were changed: none if another command was faster. */
export async function saveCertificate(
  files: readonly KubeconfigFile[],
  presentPem: string,
  renewedPem: string,
): Promise<readonly string[]> {
  // The text may also have a chain, or the key.
  const nextPem = presentPem.replace(firstCertificate, renewedPem.trim());
  const places = files
    .filter(({ text }) => text.includes(base64OfText(presentPem)))
    .map(({ path }) => ({ path, from: base64OfText(presentPem), to: base64OfText(nextPem) }));
  for (const path of new Set(files.flatMap(listCertificateFiles))) {
    const text = await readFile(path, "utf8").catch(() => undefined);
    if (text === presentPem) places.push({ path, from: presentPem, to: nextPem });
  }
  if (places.length === 0) throw new UsageError("its client-certificate-data is not on one line: join the lines");
  const changed: string[] = [];
  for (const { path, from, to } of places) if (await replaceInFile(path, from, to)) changed.push(path);
  return changed;
}

async function replaceInFile(path: string, from: string, to: string): Promise<boolean> {
  const target = await realpath(path);
  await access(target, constants.W_OK);
  const lock = await takeLock(path);
  try {
    // Read again, because the file may have changed during the request.
    const text = textOfBytes(await readFile(target));
    if (!text.includes(from)) return false;
    await replaceKeepingOwner(
      target,
      text.replaceAll(from, () => to),
    );
    return true;
  } finally {
    await rm(lock, { force: true });
  }
}

/** Creates the lock file that kubectl uses for its own changes, and returns its path. */
async function takeLock(path: string): Promise<string> {
  const lock = `${path}.lock`;
  for (let attempt = 0; attempt < lockAttemptsMax; attempt += 1) {
    try {
      await writeFile(lock, "", { flag: "wx" });
      return lock;
    } catch (error) {
      if (!hasErrorCode(error, "EEXIST")) throw error;
      await pause(lockPauseMs);
    }
  }
  throw new UsageError(`${lock} exists: delete it if no kubectl is running`);
}

/** Readers see the old text or the new one, also after a power cut. With sudo, the file stays its user's. */
async function replaceKeepingOwner(path: string, text: string): Promise<void> {
  const { mode, uid, gid } = await stat(path);
  const aside = `${path}.${randomUUID()}`;
  try {
    const file = await open(aside, "wx", 0o600);
    try {
      await file.writeFile(text);
      await file.chown(uid, gid);
      await file.chmod(mode);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(aside, path);
  } finally {
    await rm(aside, { force: true });
  }
  await syncDirectory(dirname(path));
}
