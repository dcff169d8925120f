/** The disk that brings a release and the sample image to a system. */
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { architectures } from "#scripts/releasing/architectures.ts";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { writeSampleImage } from "#scripts/sample-image.ts";
import type { PreparedSystem } from "./prepare-system.ts";
import type { System } from "./systems.ts";

const releaseScript = join(import.meta.dirname, "../../scripts/release.ts");

/** Builds one release for these systems in `out`, and returns its directory: `BRAMBLE_SYSTEMS_RELEASE` if that is set. */
export async function releaseFor(systems: readonly System[], out: string): Promise<string> {
  const given = process.env["BRAMBLE_SYSTEMS_RELEASE"];
  if (given) return given;
  await buildRelease(systems, out);
  return out;
}

/** `version`: what the release calls itself, instead of the checkout's version. */
export async function buildRelease(systems: readonly System[], out: string, version?: string): Promise<void> {
  const needed = architectures.filter(({ debian }) => systems.some(({ architecture }) => architecture === debian));
  const only = needed.length === 1 ? needed.flatMap(({ name }) => ["--arch", name]) : [];
  const named = version === undefined ? [] : ["env", `BRAMBLE_BUILD_VERSION=${version}`];
  const options = [...only, "--out", out, "--compression", "gzip", "--no-figures"];
  await runTool([...named, process.execPath, releaseScript, ...options]);
}

export async function writeReleaseDisk(
  disk: string,
  release: string,
  { architecture }: System,
  { busybox }: PreparedSystem,
): Promise<void> {
  const files = `${disk}.files`;
  cpSync(release, files, { recursive: true });
  await writeSampleImage(join(files, "hello.tar"), { busybox, architecture });
  await runTool(["mke2fs", "-q", "-F", "-t", "ext4", "-O", "^has_journal", "-d", files, disk, "1G"]);
  rmSync(files, { recursive: true });
}
