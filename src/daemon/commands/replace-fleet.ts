/** Puts the fleet of this board aside, so that a restored one can take its place. Nothing of it is deleted. */

import { once } from "node:events";
import { readdir, readFile, rename } from "node:fs/promises";
import { createServer } from "node:net";
import { join, resolve } from "node:path";
import { z } from "zod";
import { makeDirectories } from "#agent/volumes/make-path.ts";
import { listDirectory } from "#agent/volumes/path-exists.ts";
import { contentVersion } from "#lib/content-version.ts";
import { hasErrorCode, ignoreMissing, messageOf, UsageError } from "#lib/errors.ts";
import { HttpsTransport } from "#platform/host/clients/https-transport.ts";
import { readKubeconfig } from "#platform/host/clients/read-kubeconfig.ts";
import { FleetDirectory, identityFile } from "#platform/host/fleet-directory.ts";
import { runLongCommand } from "#platform/host/run-command.ts";
import type { BoardFleets, PresentFleet, RestoringBoard } from "#platform/host/state-source.ts";
import { syncDirectory } from "#platform/host/write-durably.ts";
import { certificateSha256 } from "#platform/pki/fingerprint.ts";
import { dataFolders } from "../lists/data-folders.ts";
import { readVoterRecord } from "../voter/voter-record.ts";
import { requireStopped, resetBoard } from "./reset.ts";
import { restoreFleet } from "./restore.ts";

/** In the data directory. It has one directory for each fleet, laid out like a data directory. */
const replacedFolder = "replaced-fleets";
const staying = [...dataFolders, replacedFolder, "lost+found", "native"];
/** These move last. Until then the command finds the same fleet when it is repeated. */
const movedLast = ["pki", identityFile];
const answerMsMax = 5_000;
const nodeListSchema = z.object({ items: z.array(z.object({ metadata: z.object({ name: z.string() }) })) });

export const restoringBoard: RestoringBoard = { lock, readFleets, setFleetAside, restoreFleet, startService };

/** The kernel frees a socket's abstract name however the command ends, so no lock is ever left behind. */
async function lock(dataDir: string): Promise<Disposable> {
  const server = createServer((socket) => socket.destroy()).unref();
  try {
    await once(server.listen(`\0bramble-restore-${contentVersion(resolve(dataDir))}`), "listening");
  } catch (cause) {
    if (!hasErrorCode(cause, "EADDRINUSE")) throw cause;
    throw new UsageError(`another command is restoring a fleet into ${dataDir}: wait for its end`, { cause });
  }
  return { [Symbol.dispose]: () => void server.close() };
}

async function readFleets(dataDir: string): Promise<BoardFleets> {
  const present = await readPresentFleet(dataDir);
  const names = (await listDirectory(join(dataDir, replacedFolder))).toSorted();
  const replaced = names.map(async (name) => {
    const path = join(dataDir, replacedFolder, name);
    return { path, identity: await new FleetDirectory(path).findIdentity(), caSha256: await readCaSha256(path) };
  });
  return { present, replaced: await Promise.all(replaced) };
}

async function readPresentFleet(dataDir: string): Promise<PresentFleet | undefined> {
  const directory = new FleetDirectory(dataDir);
  const identity = await directory.findIdentity();
  if (identity === undefined) return undefined;
  const otherVoters = (await readVoterRecord(dataDir))?.others ?? [];
  const isOnlyVoter = identity.voterId !== undefined && !identity.voterOnly && otherVoters.length === 0;
  const isAlone = isOnlyVoter && (await listBoards(directory)).every((name) => name === identity.node);
  return { identity, caSha256: await readCaSha256(dataDir), isAlone };
}

async function readCaSha256(path: string): Promise<string | undefined> {
  const pem = await readFile(join(path, "pki", "ca.crt"), "utf8").catch(ignoreMissing);
  return pem && certificateSha256(pem);
}

/** Lists nothing if the voter does not run. Boards that this misses lose their fleet, but keep their pods and data. */
async function listBoards(directory: FleetDirectory): Promise<string[]> {
  try {
    const { ports } = await directory.readIdentity();
    const administrator = readKubeconfig((await directory.readAdminKubeconfig()) ?? "", directory.adminKubeconfigPath);
    const transport = new HttpsTransport({ ...administrator, server: `127.0.0.1:${ports.api}` });
    const { body } = await transport
      .request({ method: "GET", path: "/api/v1/nodes" }, AbortSignal.timeout(answerMsMax))
      .finally(() => transport.close());
    return nodeListSchema.parse(body).items.map(({ metadata }) => metadata.name);
  } catch {
    return [];
  }
}

async function setFleetAside(dataDir: string, usesService: boolean, progress: (line: string) => void): Promise<void> {
  if (usesService) {
    progress("stopping the service");
    await runLongCommand(["systemctl", "stop", "bramble.service"]);
  }
  await requireStopped(new FleetDirectory(dataDir));
  progress("stopping the pods");
  try {
    await resetBoard({ dataDir, keepsData: true, keepsMembership: true });
  } catch (thrown) {
    if (usesService) await startService(progress);
    throw thrown;
  }
  const all = join(dataDir, replacedFolder);
  // A number, because the clock of a new board may be wrong.
  const last = Math.max(0, ...(await listDirectory(all)).map((name) => Number(name) || 0));
  const place = join(all, String(last + 1).padStart(2, "0"));
  await makeDirectories(place, 0o700);
  const names = (await readdir(dataDir)).filter((name) => ![...staying, ...movedLast].includes(name));
  for (const name of [...names, ...movedLast])
    await rename(join(dataDir, name), join(place, name)).catch(ignoreMissing);
  for (const path of [place, all, dataDir]) await syncDirectory(path);
}

async function startService(progress: (line: string) => void): Promise<void> {
  progress("starting the service");
  try {
    await runLongCommand(["systemctl", "start", "bramble.service"]);
  } catch (cause) {
    throw new UsageError(
      `bramble does not start (${messageOf(cause)}): see \`journalctl -u bramble\`, then run \`systemctl start bramble\``,
      { cause },
    );
  }
}
