/** Data of earlier releases that needs root: backups, read with the real restic, and checksums that cover files' owners. */

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { assert, expect, it } from "vitest";
import { secretResource } from "#api/kinds/secret.ts";
import { listRepository, openRepository } from "#capabilities/backups/linux/open-repository.ts";
import { fetchVolume } from "#capabilities/backups/linux/restic/fetch-volume.ts";
import { restoreFleetFromBackup } from "#capabilities/backups/linux/restore-backup.ts";
import { checkCopyHealth } from "#capabilities/volumes/linux/copier/check/check-copy.ts";
import { verifyContent } from "#capabilities/volumes/linux/copier/check/read-through.ts";
import { SealedListing } from "#capabilities/volumes/linux/copier/check/sealed-listing.ts";
import { FileCalls } from "#capabilities/volumes/linux/copier/file-calls.ts";
import { Place } from "#capabilities/volumes/linux/copier/target/place.ts";
import { restoringBoard } from "#daemon/commands/replace-fleet.ts";
import { askVoter, fleetsOfTwo, fleetsSinceFormat4, format5, unpackFixture } from "./stored-fleet.ts";

function prepareAccess(directory: string): { readonly repository: string; readonly passwordFile: string } {
  const passwordFile = join(directory, "password");
  writeFileSync(passwordFile, "not-a-real-one");
  return { repository: join(directory, "backups"), passwordFile };
}

it.for(fleetsOfTwo)(
  "a backup of $format founds the fleet anew, and has the files of its claims",
  async ({ format, text, savedClaims }, { signal }) => {
    const directory = unpackFixture(format, "second-board.tar.gz");
    const access = prepareAccess(directory);
    const dataDir = join(directory, "b9");
    const ports = { api: 6443, mqtt: 8883, wireguard: 51820, telemetry: 8884 };
    const options = { ...access, dataDir, name: "b9", address: "10.99.0.9", ports, keptBoards: [], cordon: false };
    const dialogue = { progress: () => {}, confirm: () => expect.unreachable() };
    const outcome = await restoreFleetFromBackup(restoringBoard, { ...options, usesService: false }, dialogue, signal);
    assert(outcome.type === "restored");
    const { backup, claims } = outcome;
    expect(claims.map(({ claim }) => claim).sort()).toEqual(savedClaims);
    await askVoter(dataDir, async (client) => {
      const { data } = await client.get(secretResource, { namespace: "shop", name: "password" });
      expect(data).toEqual({ word: btoa("not-a-real-one") });
    });

    await using restic = await openRepository(access, signal);
    for (const [claim, file] of Object.entries({ "shop/notes": "note", "home/pages": "page" })) {
      const place = join(directory, file);
      mkdirSync(place);
      const { snapshot = "" } = backup.claims.find((each) => each.claim === claim) ?? {};
      expect(readFileSync(join(await fetchVolume(restic, snapshot, place), file), "utf8")).toBe(text);
    }
  },
);

it("format-5 has a requested backup and two scheduled ones, each with its claims' positions", async ({ signal }) => {
  const access = prepareAccess(unpackFixture(format5.format, "second-board.tar.gz"));
  const { backups, unreadable } = await listRepository(access, signal);
  expect(unreadable).toEqual([]);
  const found = backups.map(({ id, schedule, claims }) => {
    const { position } = claims.find(({ claim }) => claim === "home/pages") ?? {};
    return [id, schedule, claims.length, position];
  });
  expect(found).toEqual([
    ["5539d478", "nightly", 5, "1xt98zz.0.0.1g0h15z-4.1xt98zz-3"],
    ["43245d1f", "nightly", 3, "1xt98zz.0.0.1g0h15z-4.1xt98zz-3"],
    ["549c7433", "nightly", 3, "1xt98zz.0.0.1xt98zz-2"],
  ]);
});

it.for(fleetsSinceFormat4)(
  "the copy of $format matches the checksums that were stored with it",
  async ({ format, notesVolume }, { signal }) => {
    const directory = unpackFixture(format, "second-board.tar.gz");
    const place = new Place(join(directory, "b2/volumes", `.copy-${notesVolume}`));
    const record = await place.read();
    assert(record !== undefined, "the copy is complete");
    const listing = new SealedListing(place, record);
    using calls = new FileCalls();
    const checker = { calls, signal, pace() {}, scratchDirectory: async () => directory };
    const sound = { damage: undefined, lacksSums: false };
    expect(await checkCopyHealth(listing, checker)).toEqual(sound);
    await verifyContent(listing, { isWanted: () => true }, checker);
    expect(await checkCopyHealth(listing, checker)).toEqual(sound);
  },
);
