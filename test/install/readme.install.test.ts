/** README's two commands, typed as they stand on systems on which nothing is installed yet. */
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { bootDebian, type DebianRoot, layLan, removeLan } from "./debian-root.ts";
import { bringCheckout, fillNpmCache, makeFreshArchive, typeAt } from "./fresh-debian.ts";

let scratch = "";
let npmCache = "";
let board: DebianRoot | undefined;

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), "bramble-readme-"));
  npmCache = keptPath("npm");
  await fillNpmCache(scratch, npmCache);
  await layLan();
});
afterAll(async () => {
  await board?.stop();
  await removeLan();
  rmSync(scratch, { recursive: true, force: true });
});

/** Beside the archive that is kept for the next run, if one is. */
function keptPath(name: string): string {
  const { BRAMBLE_DEBIAN_ARCHIVE: kept = join(scratch, "debian.tar") } = process.env;
  return join(dirname(kept), `${name}-${basename(kept)}`);
}

async function freshBoard(suite: string): Promise<DebianRoot> {
  await board?.stop();
  board = undefined;
  board = await bootDebian(keptPath(suite), scratch, 1);
  await bringCheckout(board, npmCache);
  return board;
}

describe.each([
  [12, "bookworm"],
  [13, "trixie"],
])("on a fresh Debian %i system", (_, suite) => {
  beforeAll(async () => {
    if (!existsSync(keptPath(suite))) await makeFreshArchive(keptPath(suite), suite, ["run", "test"]);
  });

  it("scripts/quickstart starts a fleet of one board with an application that answers", async () => {
    const fresh = await freshBoard(suite);
    const said = await typeAt(fresh, "scripts/quickstart");
    expect(said).toContain('deployment "web" successfully rolled out');
    const open = /on this machine: +(curl http:\S+)/.exec(said)?.[1] ?? "";
    expect(await typeAt(fresh, open)).toContain("hello from web-");
  });

  it("scripts/test installs what the tests need, and passes them", async () => {
    // Not all of them: that takes most of an hour.
    const said = await typeAt(await freshBoard(suite), "scripts/test --project root src/agent/volumes");
    expect(said).toMatch(/^[1-9]\d* passed, 0 failed$/m);
  });
});
