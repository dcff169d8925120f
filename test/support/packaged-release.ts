/** Makes this process look like the npm package's program, with a tiny release for arm64 beside it, until the test ends. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { writeReleaseLists } from "#capabilities/upgrades/linux/list-release.ts";
import { formatDebianArchive } from "#scripts/releasing/debian-archive.ts";

/** Returns the release's directory, which it makes in `folder`. */
export async function installPackagedRelease(folder: string, version: string): Promise<string> {
  const directory = join(folder, "boards");
  const executable = join(directory, "bramble-linux-arm64");
  const content = Buffer.from(`the program ${version}`);
  const data = [{ path: "usr/lib/bramble/bramble", content, mode: 0o755 }];
  mkdirSync(directory);
  writeFileSync(join(directory, "install.sh"), "");
  writeFileSync(executable, content);
  const deb = await formatDebianArchive({ control: [], data, compression: "gzip", time: 0 });
  writeFileSync(join(directory, `bramble_${version}_arm64.deb`), deb);
  await writeReleaseLists(directory, { version });
  rmSync(executable);

  const { argv } = process;
  process.argv = [process.execPath, join(folder, "bramble.cjs")];
  onTestFinished(() => {
    process.argv = argv;
  });
  return directory;
}
