/** The folders of a restored fleet's board, with the real restic. */
import { chownSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { inspectPath } from "./restic/board-paths.ts";
import { Restic } from "./restic/restic.ts";
import { takeSnapshot } from "./restic/take-snapshot.ts";
import { restoreFolders } from "./restore-folders.ts";

it("restores a lost folder, keeps one that has survived, and replaces another only with consent", async ({
  signal,
}) => {
  const home = mkdtempSync(join(tmpdir(), "bramble-folders-"));
  onTestFinished(() => rmSync(home, { recursive: true }));
  chownSync(home, 1234, 1234);
  const address = join(home, "backups");
  const repository = { address, place: address, allowSystemDisk: true, credentials: { password: "horse" } };
  await using restic = await Restic.open(repository, "test", signal);
  await restic.run(["init"]);
  mkdirSync(join(restic.scratch, "data"));
  writeFileSync(join(restic.scratch, "data/note"), "saved");
  const { snapshot } = await takeSnapshot(restic, { host: "home", timeMs: 1_000, tags: [] }, ["data"], {});
  for (const name of ["survived", "other"]) {
    mkdirSync(join(home, name));
    writeFileSync(join(home, name, "note"), name);
  }
  const { origin } = await inspectPath({ path: join(home, "survived"), root: home });
  const restore = (name: string, mayReplace: boolean) => {
    const saved = { claim: name, snapshot, files: 1, bytes: 5, origin: name === "survived" ? origin : "lost" };
    const folder = { board: "shed", path: join(home, name), root: home, backup: "0000000a", timeMs: 1_000, saved };
    return restoreFolders(restic, [folder], { dataDir: home, mayReplace, progress: () => {}, signal });
  };
  const readNote = (path: string) => readFileSync(join(path, "note"), "utf8");

  await restore("app/data", false);
  expect([readNote(join(home, "app/data")), statSync(join(home, "app")).uid]).toEqual(["saved", 1234]);
  const staying = [{ obstacle: expect.stringContaining("stays in use") }];
  expect(await restore("survived", true)).toMatchObject(staying);
  expect(await restore("other", false)).toMatchObject(staying);
  const [{ aside = "" } = {}] = await restore("other", true);
  expect([join(home, "survived"), join(home, "other"), aside].map(readNote)).toEqual(["survived", "saved", "other"]);
}, 120_000);
