/** The files of a release that boards get, for a release's directory and for the npm package. */
import { copyFileSync, mkdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { writeReleaseLists } from "#capabilities/upgrades/linux/list-release.ts";
import { bundledVersion } from "../bundle.ts";
import type { Architecture } from "./architectures.ts";
import { type Component, formatNotices } from "./components.ts";
import type { Compression } from "./debian-archive.ts";
import { makeDebianPackage } from "./debian-package.ts";
import { packageMin } from "./package-min.ts";
import { runTool } from "./run-tool.ts";
import { makeSingleExecutable } from "./single-executable.ts";

const root = join(import.meta.dirname, "../..");

export interface BoardProgram {
  readonly architecture: Architecture;
  readonly executable: string;
  readonly components: readonly Component[];
}

export async function buildBoardProgram(
  architecture: Architecture,
  scratch: string,
  out: string,
  dashboard?: string,
): Promise<BoardProgram> {
  const executable = join(out, `bramble-linux-${architecture.name}`);
  const components = await makeSingleExecutable(architecture, scratch, executable, dashboard);
  return { architecture, executable, components };
}

/** Writes the program's Debian package into `out`, and returns its path. */
export async function packBoardProgram(program: BoardProgram, compression: Compression, out: string): Promise<string> {
  const committed = () => runTool(["git", "-C", root, "log", "-1", "--format=%ct"]);
  // Unpacked sources have no git, and their files have the commit's time.
  const unpacked = () => Math.floor(statSync(join(root, "package.json")).mtimeMs / 1_000);
  const sourceDateEpoch = Number(process.env["SOURCE_DATE_EPOCH"] || (await committed().catch(unpacked)));
  const notices = formatNotices(program.components);
  return makeDebianPackage({ ...program, version: bundledVersion, notices, compression, sourceDateEpoch }, out);
}

/** Copies `install.sh`, and what it places by itself where there is no dpkg. */
export function copyInstaller(out: string): void {
  copyFileSync(join(root, "packaging/starter"), join(out, "bramble-starter"));
  copyFileSync(join(root, "packaging/bramble.service"), join(out, "bramble.service"));
  copyFileSync(join(root, "packaging/bramble-pods.service"), join(out, "bramble-pods.service"));
  copyFileSync(join(root, "config/bramble.yaml"), join(out, "config.yaml"));
  copyFileSync(join(root, "scripts/install.sh"), join(out, "install.sh"));
}

/** Makes the directory that `src/platform/host/packaged-release.ts` reads. */
export async function writePackagedRelease(programs: readonly BoardProgram[], out: string): Promise<void> {
  rmSync(out, { recursive: true, force: true });
  mkdirSync(out, { recursive: true });
  copyInstaller(out);
  for (const program of programs) {
    await packBoardProgram(program, "gzip", out);
    copyFileSync(program.executable, join(out, basename(program.executable)));
    writeFileSync(join(out, "NOTICES"), formatNotices(program.components));
  }
  await writeReleaseLists(out, { version: bundledVersion, packageMin });
  for (const { executable } of programs) rmSync(join(out, basename(executable)));
}
