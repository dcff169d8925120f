/** Opens the fleets of `test/fixtures`. */

import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { type SliceView, viewSlice } from "#agent/slice/slice-view.ts";
import { createApiServer } from "#apiserver/api-server.ts";
import { EncryptedStore } from "#apiserver/encryption/encrypted-store.ts";
import { historyApiPlugin } from "#capabilities/history/leader/api-plugin.ts";
import { FleetHistory } from "#capabilities/history/leader/record/fleet-history.ts";
import { ApiClient } from "#client/api-client.ts";
import { apiPlugins } from "#daemon/lists/api-plugins.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { openKeyring } from "#daemon/voter/voter-keyring.ts";
import { readVoterRecord } from "#daemon/voter/voter-record.ts";
import { fleetDate } from "#lib/dates.ts";
import { silentLogger as log } from "#lib/logger.ts";
import { MetricRegistry } from "#lib/metrics.ts";
import type { MigratedState } from "#migrations/migrate-state.ts";
import { FileDisk } from "#platform/disk/file-disk.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { secureRandom as random } from "#platform/host/secure-random.ts";
import { systemClock as clock } from "#platform/host/system-clock.ts";
import { boardCipher } from "#platform/level/board-cipher.ts";
import { LevelSliceStore } from "#platform/level/level-slice-store.ts";
import { LevelStateBackend } from "#platform/level/level-state-backend.ts";
import { type SliceObject, sliceKey } from "#protocol/board-link.ts";
import { openReplicatedStore } from "#replication/open-replicated-store.ts";
import type { VoterId } from "#replication/ports.ts";
import type { ReplicatedVoter } from "#replication/replicated-voter.ts";
import { eventually } from "#test/support/lib/eventually.ts";

export const fixtures = join(import.meta.dirname, "../fixtures");

const format3 = {
  format: "format-3",
  /** The files of the volumes have this text. */
  text: "kept since 0.6.0\n",
  /** The volume with a copy. */
  notesVolume: "pvc-e8b2d52a-188e-4e56-88c1-c3014d605f42",
  workloadsOfFirst: ["hello", "notes", "web"],
  workloadsOfSecond: ["diary", "idle", "web"],
  blobsOfSecond: 4,
  savedClaims: ["home/pages", "shop/data", "shop/notes"],
} as const;

const format4 = {
  ...format3,
  format: "format-4",
  text: "kept since 0.7.0\n",
  notesVolume: "pvc-ab3eefe2-6092-4b6c-bc10-a3f7e47a3247",
  workloadsOfSecond: ["diary", "idle", "sensor", "web"],
  /** The minute in which the bridge got its messages. */
  publishedAt: "2027-01-03T02:03",
  /** What the trash has besides the deleted claim. */
  furtherTrash: [],
} as const;

export const format5 = {
  format: "format-5",
  text: "kept since 0.8.0\n",
  notesVolume: "pvc-d7374bb8-8a2d-4858-9e9a-454b37be86ac",
  workloadsOfFirst: ["hello", "idle", "notes", "web", "web", "wiki"],
  workloadsOfSecond: ["diary", "ledger", "scales", "sensor"],
  blobsOfSecond: 16,
  savedClaims: ["barn/ledger", "barn/scales", "home/pages", "shop/data", "shop/notes"],
  publishedAt: "2027-01-04T18:40",
  furtherTrash: [
    { origin: { namespace: "barn", claim: "scales" }, reason: "updated" },
    { origin: { namespace: "barn", claim: "ledger" }, reason: "updated" },
  ],
} as const;

export const format6 = {
  ...format3,
  format: "format-6",
  text: "kept since 0.9.0\n",
  notesVolume: "pvc-36499d13-ca5b-4797-b394-bfd46d272e21",
  workloadsOfFirst: ["db", "hello", "notes", "till", "web"],
  workloadsOfSecond: ["db", "diary", "idle", "till", "web"],
} as const;

/** The fixtures with a second board. */
export const fleetsOfTwo = [format3, format4, format5, format6] as const;
/** Those that also have markers, checksums, a trash and a bridge. */
export const fleetsSinceFormat4 = [format4, format5] as const;

/** Messages, commands and entries of the history expire, so the boards return some minutes after the newest fleet was stored. */
export const returnMs = Date.parse("2027-01-04T19:00:00Z");

/** Unpacks archives of a format's fixture into one directory, which lasts until the test ends. */
export function unpackFixture(format: string, ...archives: readonly string[]): string {
  const directory = mkdtempSync(join(tmpdir(), `bramble-${format}-`));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const archive of archives) execFileSync("tar", ["-xzf", join(fixtures, format, archive), "-C", directory]);
  return directory;
}

export async function loadSliceObjects(dataDir: string): Promise<readonly SliceObject[]> {
  const { keyPem } = await new FleetDirectory(dataDir).readPki();
  const store = await LevelSliceStore.open(join(dataDir, "slice"), boardCipher(keyPem), log);
  const objects = (await store.load()) ?? [];
  await store.close();
  return objects;
}

/** Reads a board's slice. An object that cannot be read throws. */
export async function sliceOn(dataDir: string): Promise<SliceView> {
  const objects = await loadSliceObjects(dataDir);
  const { node } = await new FleetDirectory(dataDir).readIdentity();
  return viewSlice(new Map(objects.map((object) => [sliceKey(object), object])), node, (_, error) => {
    throw error;
  });
}

/** Starts the voter whose data `path` holds, and asks `questions` of its API once it leads. */
export async function askVoter<T>(
  path: string,
  questions: (client: ApiClient, state: MigratedState & { readonly voter: ReplicatedVoter }) => Promise<T>,
): Promise<T> {
  const directory = new FleetDirectory(path);
  const { voterId, members, bootstrap } = await directory.readIdentity();
  const id = voterId as VoterId;
  const voter = await openReplicatedStore({
    id,
    ...(bootstrap ? { bootstrap: members } : { contacts: members }),
    hasHeldLog: (await readVoterRecord(path))?.voterId === id,
    disk: await FileDisk.open(join(path, "raft")),
    stateBackend: await LevelStateBackend.open(join(path, "state")),
    transport: { send: () => {}, onMessage: () => {}, setMembers: () => {}, onEnded: () => {} },
    metrics: new MetricRegistry(),
    clock,
    random,
    log,
    onFailure: (error: unknown) => {
      throw error;
    },
  });
  try {
    await eventually("it leads", () => voter.leadership.role === "leader");
    const store = new EncryptedStore(voter, await openKeyring(directory));
    // Nothing records entries, so the history has no writes to end.
    const history = new FleetHistory(
      store,
      { clock: { ...clock, now: () => fleetDate(returnMs) }, log },
      AbortSignal.abort(),
    );
    const api = createApiServer({
      kinds: builtInKinds,
      plugins: [...apiPlugins, historyApiPlugin(history)],
      store,
      clock,
      random,
      log,
      newUid: randomUUID,
    });
    const client = new ApiClient(api.asTransport({ user: "admin", groups: ["system:masters"] }));
    const { leadership } = voter;
    return await questions(client, { client, store, voter, term: leadership.role === "leader" ? leadership.term : 0 });
  } finally {
    await voter.close();
  }
}
