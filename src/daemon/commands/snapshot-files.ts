/** Saves snapshots as files and verifies them completely before they get their final name. */
import * as fs from "node:fs";
import { open, readFile, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { z } from "zod";
import type { ApiTransport } from "#api/exchange.ts";
import { parseKeyring } from "#apiserver/encryption/keyring.ts";
import { decodeSnapshotFile, type SnapshotFile } from "#apiserver/operations/snapshot-file.ts";
import type { AdministratorFiles, SnapshotSummary } from "#cli/cli-actions.ts";
import { successBody } from "#client/reply.ts";
import { hasErrorCode, messageOf, TerminalError, UsageError } from "#lib/errors.ts";
import { readUserFile } from "#lib/read-user-file.ts";
import { administratorTransport } from "#platform/host/clients/administrator.ts";
import { requireNewFile } from "#platform/host/new-file.ts";
import { syncDirectory, writeDurably } from "#platform/host/write-durably.ts";
import { encryptionKeysPath, snapshotPath } from "#protocol/operations-exchange.ts";
import { decodeSnapshot } from "#store/snapshot-codec.ts";

const progressBytes = 16 * 1024 * 1024;

/** Saves a snapshot. Throws `UsageError`, and writes no file, if `path` exists or the download is incomplete. */
export async function saveSnapshot(
  files: AdministratorFiles,
  path: string,
  progress: (bytes: number, of: number) => void,
): Promise<SnapshotSummary> {
  await requireNewFile(path);
  const { transport } = await administratorTransport(files);
  const aside = `${path}.part`;
  try {
    const { byteCount, chunks } = await transport.download(snapshotPath);
    await writePrivateFile(aside, chunks, (bytes) => progress(bytes, byteCount));
    const summary = summarizeSnapshot(await readSnapshot(aside));
    // Save the keys first, because the snapshot is useless without them.
    await saveKeys(transport, keysPath(path));
    await rename(aside, path);
    await syncDirectory(dirname(path));
    return summary;
  } catch (error) {
    await rm(aside, { force: true });
    if (error instanceof Error && "code" in error) {
      throw new UsageError(`${path} cannot be written (${messageOf(error)})`, { cause: error });
    }
    throw error;
  } finally {
    transport.close();
  }
}

/** The path of a snapshot's encryption keys. They have their own file, so that they can be stored elsewhere. */
function keysPath(path: string): string {
  return `${path}.keys`;
}

const keysSchema = z.object({ keys: z.string().optional() });

async function saveKeys(transport: ApiTransport, path: string): Promise<void> {
  const reply = await transport.request({ method: "GET", path: encryptionKeysPath });
  const { keys } = keysSchema.parse(successBody(reply));
  if (keys !== undefined) await replaceKeys(path, keys);
}

/** Writes the keys. Different keys already at `path` move to `<path>.<number>`, as their snapshot may still exist. */
export async function replaceKeys(path: string, keys: string): Promise<void> {
  if (fs.existsSync(path) && (await readFile(path, "utf8")) !== keys) {
    let number = 1;
    while (fs.existsSync(`${path}.${number}`)) number += 1;
    await rename(path, `${path}.${number}`);
  }
  await writeDurably(path, keys);
}

/** Reads a snapshot's keys; undefined if there is no key file. Throws `UsageError` if the file is invalid. */
export async function readKeys(path: string): Promise<string | undefined> {
  try {
    const text = new TextDecoder().decode(readUserFile(fs, keysPath(path)));
    parseKeyring(text);
    return text;
  } catch (cause) {
    if (hasErrorCode(cause, "ENOENT")) return undefined;
    throw new UsageError(`${keysPath(path)} cannot be used (${messageOf(cause)}): copy it again`, { cause });
  }
}

export async function inspectSnapshot(path: string): Promise<SnapshotSummary> {
  return summarizeSnapshot(await readSnapshot(path));
}

/** Far more than the state that a voter can hold in memory. */
const snapshotBytesMax = 1_000_000_000;

/** Throws `UsageError` if the file is unreadable or damaged. */
export async function readSnapshot(path: string): Promise<SnapshotFile> {
  try {
    return decodeSnapshotFile(readUserFile(fs, path, snapshotBytesMax));
  } catch (cause) {
    const advice = cause instanceof TerminalError ? "use another snapshot" : "check that it exists and is readable";
    throw new UsageError(`${path} cannot be used (${messageOf(cause)}): ${advice}`, { cause });
  }
}

function summarizeSnapshot({ header, state }: SnapshotFile): SnapshotSummary {
  const { fleet, voter, time, version, revision, appliedIndex, stateSha256 } = header;
  const bytes = state.byteLength;
  return {
    fleet,
    voter,
    time,
    version,
    revision,
    appliedIndex,
    bytes,
    sha256: stateSha256,
    objects: countObjects(state),
  };
}

/** Counts the API objects by resource, such as `apps/daemonsets`. Bramble's internal keys are skipped. */
function countObjects(state: Uint8Array): Record<string, number> {
  const there = new Map<string, boolean>();
  for (const { key, type } of decodeSnapshot(state).versions) there.set(key, type === "put");
  const counts: Record<string, number> = {};
  for (const [key, exists] of there) {
    const [, group, plural] = /^\/registry\/([^/]+)\/([^/]+)\//.exec(key) ?? [];
    if (!exists || group === undefined || plural === undefined) continue;
    const resource = `${group}/${plural}`;
    counts[resource] = (counts[resource] ?? 0) + 1;
  }
  return Object.fromEntries(Object.entries(counts).sort());
}

/** Writes a file that only its owner can read, because a snapshot contains Secrets and the CA's key. */
async function writePrivateFile(path: string, chunks: AsyncIterable<Uint8Array>, progress: (bytes: number) => void) {
  await rm(path, { force: true });
  await using file = await open(path, "wx", 0o600);
  let bytes = 0;
  let told = 0;
  for await (const chunk of chunks) {
    await file.write(chunk);
    bytes += chunk.byteLength;
    if (bytes - told < progressBytes) continue;
    progress(bytes);
    told = bytes;
  }
  progress(bytes);
  await file.sync();
}
