/** The repository's index and signature, read by this machine's apt into directories of the test. */
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { requireAptKey, writeAptRepository } from "#scripts/releasing/apt-repository.ts";
import { architectures } from "#scripts/releasing/architectures.ts";
import { makeDebianPackage } from "#scripts/releasing/debian-package.ts";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { aptKey, useAptKey } from "./apt-key.ts";

const scratch = mkdtempSync(join(tmpdir(), "bramble-apt-"));
const release = join(scratch, "release");
let dropKey: () => Promise<void>;

beforeAll(async () => {
  dropKey = await useAptKey(scratch);
  mkdirSync(release);
  for (const architecture of architectures) {
    const options = { architecture, executable: "/bin/true", version: "1.2.3", notices: "", sourceDateEpoch: 0 };
    await makeDebianPackage({ ...options, compression: "gzip" }, release);
  }
  await writeAptRepository(release, aptKey);
});
afterAll(async () => {
  await dropKey();
  rmSync(scratch, { recursive: true });
});

/** Runs `apt-get update` on an empty system of that architecture, and returns the file that apt would install. */
async function offeredFile(architecture: string): Promise<string> {
  const root = mkdtempSync(join(scratch, "system-"));
  mkdirSync(join(root, "etc/apt"), { recursive: true });
  mkdirSync(join(root, "var/lib/apt/lists"), { recursive: true });
  writeFileSync(
    join(root, "etc/apt/sources.list"),
    `deb [signed-by=${release}/bramble-keyring.asc] file:${release} ./`,
  );
  const settings = `Dir "${root}"; Dir::State::status "/dev/null"; Dir::Cache "${root}"; APT::Sandbox::User "root";
    APT::Architecture "${architecture}"; APT::Architectures "${architecture}";`;
  writeFileSync(join(root, "apt.conf"), settings);
  const env = { ...process.env, LC_ALL: "C", APT_CONFIG: join(root, "apt.conf") };
  await runTool(["apt-get", "update", "--error-on=any"], { env });
  return /^Filename: (.*)$/m.exec(await runTool(["apt-cache", "show", "bramble"], { env }))?.[1] ?? "";
}

it.each(["amd64", "arm64"])("apt trusts the repository, and finds the package for %s", async (architecture) => {
  expect(await offeredFile(architecture)).toBe(`./bramble_1.2.3_${architecture}.deb`);
});

it("apt refuses an index that was changed after it was signed", async () => {
  appendFileSync(join(release, "Packages"), "Package: other\n");
  await expect(offeredFile("arm64")).rejects.toThrow(/Hash Sum mismatch|unexpected size/);
});

it("a key that gpg lacks is refused with the command that makes it", async () => {
  await requireAptKey(aptKey);
  await expect(requireAptKey("Orchard")).rejects.toThrow("gpg --quick-generate-key 'Orchard'");
});
