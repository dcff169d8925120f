/** A bundle, as the build makes it and as a board checks it, with Debian's RAUC on this machine. */
import { createHash } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { checkBundle } from "#capabilities/upgrades/linux/system-bundle.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { makeBundle } from "#scripts/image/make-bundle.ts";
import { raucSettings } from "#scripts/image/slot-files.ts";

const scratch = mkdtempSync(join(tmpdir(), "bramble-bundle-"));
const at = (name: string) => join(scratch, name);
const system = { compatible: "pi-4", version: "1.2.3" };
const { signal } = new AbortController();

beforeAll(async () => {
  await runCommand(["mke2fs", "-q", "-t", "ext4", "-d", import.meta.dirname, at("root.part"), "64M"]);
  for (const name of ["bundle", "another"])
    await makeBundle({ ...system, isQuick: true }, at("root.part"), at(name), at("log"));
  writeFileSync(at("system.conf"), raucSettings(system.compatible));
});
afterAll(() => rmSync(scratch, { recursive: true }));

describe("a bundle that the signed list names", () => {
  it.each(["1970-01-02", "2200-01-01"])(
    "is accepted by RAUC, and no other one is, when the clock says %s",
    async (date) => {
      writeFileSync(at("keyring"), await checkBundle(at("bundle"), listed(at("bundle")), system, signal));
      const info = (name: string) =>
        runCommand([
          "faketime",
          date,
          "rauc",
          "info",
          `--conf=${at("system.conf")}`,
          `--keyring=${at("keyring")}`,
          at(name),
        ]);
      expect(await info("bundle")).toContain("verity");
      await expect(info("another")).rejects.toThrow("signature verification failed");
    },
  );

  it("is refused if it holds another version, or a system for other boards", async () => {
    for (const other of [{ version: "1.2.4" }, { compatible: "pi-3" }]) {
      await expect(checkBundle(at("bundle"), listed(at("bundle")), { ...system, ...other }, signal)).rejects.toThrow(
        "holds the system 1.2.3 for pi-4, not",
      );
    }
  });

  it("is refused if it was changed or cut short", async () => {
    const bytes = readFileSync(at("bundle"));
    const check = () => checkBundle(at("bad"), listed(at("bundle")), system, signal);
    writeFileSync(at("bad"), bytes.subarray(1));
    await expect(check()).rejects.toThrow(`bytes instead of ${bytes.length}`);
    writeFileSync(at("bad"), bytes.fill(0xff, 0, 1));
    await expect(check()).rejects.toThrow("was changed after the release was signed");
  });

  it.each(["", "short", "a text that is no bundle"])("is refused if it is the text '%s'", async (text) => {
    writeFileSync(at("bad"), text);
    await expect(checkBundle(at("bad"), listed(at("bad")), system, signal)).rejects.toThrow("is no RAUC bundle");
  });
});

function listed(path: string) {
  const bytes = readFileSync(path);
  const sha256 = createHash("sha256").update(bytes).digest("hex");
  return { name: "bramble-system-pi-4.raucb", kind: "system", size: bytes.length, sha256 };
}
