/** The backup that release 0.6.0 made, read with the real restic. */

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { secretResource } from "../../src/api/kinds/secret.ts";
import { openRepository } from "../../src/capabilities/backups/linux/open-repository.ts";
import { fetchVolume } from "../../src/capabilities/backups/linux/restic/fetch-volume.ts";
import { restoreFleetFromBackup } from "../../src/capabilities/backups/linux/restore-backup.ts";
import { restoreFleet } from "../../src/daemon/commands/restore.ts";
import { askVoter, unpackFixture } from "./stored-fleet.ts";

it("a backup of the third format founds the fleet anew, and has the files of its claims", async ({ signal }) => {
  const directory = unpackFixture("format-3", "second-board.tar.gz");
  const access = { repository: join(directory, "backups"), passwordFile: join(directory, "password") };
  writeFileSync(access.passwordFile, "not-a-real-one");
  const dataDir = join(directory, "b9");
  const ports = { api: 6443, mqtt: 8883, wireguard: 51820, telemetry: 8884 };
  const options = { ...access, dataDir, name: "b9", address: "10.99.0.9", ports, keptBoards: [], cordon: false };
  const { backup, claims } = await restoreFleetFromBackup(restoreFleet, options, () => {}, signal);
  expect(claims.map(({ claim }) => claim).sort()).toEqual(["home/pages", "shop/data", "shop/notes"]);
  await askVoter(dataDir, async (client) => {
    const { data } = await client.get(secretResource, { namespace: "shop", name: "password" });
    expect(data).toEqual({ word: btoa("not-a-real-one") });
  });

  await using restic = await openRepository(access, signal);
  for (const [claim, file] of Object.entries({ "shop/notes": "note", "home/pages": "page" })) {
    const place = join(directory, file);
    mkdirSync(place);
    const { snapshot = "" } = backup.claims.find((each) => each.claim === claim) ?? {};
    expect(readFileSync(join(await fetchVolume(restic, snapshot, place), file), "utf8")).toBe("kept since 0.6.0\n");
  }
});
