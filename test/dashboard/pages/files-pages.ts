/** The claim `shop/data`, whose files are in a real directory. */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { benchClaim } from "#test/support/capabilities/volumes/linux/files-bench.ts";
import type { FixtureFleet } from "../fixture-fleet.ts";

export const filesHash = "#/storage/shop/data/files";
const oddName = "<img src=x onerror=alert(1)>\n100%#?.html";

export async function fillFiles(fixture: FixtureFleet): Promise<void> {
  await fixture.files.install(fixture.https);
  const { directory } = fixture.files;
  await mkdir(join(directory, "config"));
  await writeFile(join(directory, "config/settings.yaml"), "\ufeffport: eighty\r\ntitle: <b>Till</b>\r\n");
  await writeFile(join(directory, oddName), "<script>alert(1)</script>");
  await writeFile(join(directory, `orders-${"2026-".repeat(16)}backup.db`), Buffer.alloc(48_000));
  const created = new Date().toISOString();
  fixture.say({ about: "claim", ...benchClaim }, { phase: "Bound", node: "b1", capacityBytes: 2 ** 30, created });
}
