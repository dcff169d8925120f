/** `bramble volume` refuses a file before it asks the fleet for anything, so that no pod stops in vain. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { checkVolumeFile } from "#capabilities/volumes/linux/copy-volume.ts";
import { UsageError } from "#lib/errors.ts";
import { brambleCommand } from "#test/support/cli/bramble-command.ts";

const directory = mkdtempSync(join(tmpdir(), "bramble-volume-files-"));
afterAll(() => rmSync(directory, { recursive: true }));

const files = {
  "empty.tar": Buffer.alloc(1024),
  "cut.tar": Buffer.alloc(2048, 1),
  "damaged.tar": Buffer.alloc(1024),
  "damaged.tar.sha256": `${"0".repeat(64)}  damaged.tar\n`,
};
for (const [name, content] of Object.entries(files)) writeFileSync(join(directory, name), content);

it.each([
  ["save", "empty.tar", "empty.tar already exists"],
  ["save", ".", "already exists"],
  ["save", "missing/new.tar", "new.tar cannot be written"],
  ["save", "empty.tar/new.tar", "new.tar cannot be written"],
  ["save", "new.tar", "the fleet was asked"],
  ["restore", "missing.tar", "missing.tar cannot be read"],
  ["restore", "cut.tar", "is not a complete tar file"],
  ["restore", "damaged.tar", "damaged.tar is damaged"],
  ["restore", "empty.tar", "the fleet was asked"],
])("%s %s: %s", async (verb, file, message) => {
  const connect = () => Promise.reject(new UsageError("the fleet was asked"));
  const words = ["volume", verb, "notes", join(directory, file)];
  const { err } = await brambleCommand(words, { actions: { checkVolumeFile, connect } });
  expect(err).toContain(message);
  expect(readdirSync(directory).sort()).toEqual(Object.keys(files).sort());
});
