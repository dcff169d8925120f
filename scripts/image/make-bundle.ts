/** Packs a root file system as a RAUC bundle. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { SystemDescription } from "#capabilities/upgrades/linux/system-files.ts";
import { runProgram } from "./run-program.ts";

/** By this name, `bramble release sign` lists it as a system. */
export function bundleName(compatible: string): string {
  return `bramble-system-${compatible}.raucb`;
}

/**
 * RAUC demands a signature, so each bundle gets a key that is used once and deleted. Boards trust the owner's signature over
 * the release's list instead (docs/decisions/system-upgrades.md). `fileSystem` is left as it is.
 */
export async function makeBundle(
  { compatible, version, isQuick }: SystemDescription & { readonly isQuick: boolean },
  fileSystem: string,
  target: string,
  log: string,
): Promise<void> {
  const scratch = mkdtempSync(join(dirname(fileSystem), "bundle-"));
  const at = (name: string) => join(scratch, name);
  const run = (...command: [string, ...string[]]) => runProgram(command, { log });
  try {
    mkdirSync(at("content"));
    const image = at("content/root.img");
    await run("cp", "--sparse=always", fileSystem, image);
    // Nothing is ever added to it, and boards need not write its free blocks.
    await run("resize2fs", "-f", "-M", image);
    writeFileSync(
      at("content/manifest.raucm"),
      `[update]\ncompatible=${compatible}\nversion=${version}\n[bundle]\nformat=verity\n[image.rootfs]\nfilename=root.img\n`,
    );
    await run(
      "openssl",
      ..."req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 36500 -subj /CN=bundle".split(" "),
      ...["-keyout", at("key.pem"), "-out", at("certificate.pem")],
    );
    const squashing = `--mksquashfs-args=-comp zstd -Xcompression-level ${isQuick ? 1 : 15} -b 1M`;
    await run(
      "rauc",
      "bundle",
      `--cert=${at("certificate.pem")}`,
      `--key=${at("key.pem")}`,
      squashing,
      at("content"),
      at("bundle"),
    );
    await run("mv", at("bundle"), target);
  } finally {
    rmSync(scratch, { recursive: true });
  }
}
