/** Makes a release's directory a flat, signed apt repository, with apt's and GnuPG's own programs. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runTool } from "./run-tool.ts";

const keyringName = "bramble-keyring.asc";

/** Throws unless the user's GnuPG has the secret key, so that a release fails before its long build. */
export async function requireAptKey(key: string): Promise<void> {
  await runTool(["gpg", "--batch", "--list-secret-keys", "--", key]).catch((cause: unknown) => {
    const remedy = `make one with gpg --quick-generate-key '${key}' ed25519 sign never`;
    throw new Error(`gpg has no secret key '${key}': ${remedy}`, { cause });
  });
}

/** Indexes the packages in `directory`, and signs the index with `key` of the user's GnuPG. */
export async function writeAptRepository(directory: string, key: string): Promise<void> {
  const run = (...command: string[]) => runTool(command, { cwd: directory });
  for (const name of ["Release", "InRelease"]) rmSync(join(directory, name), { force: true });
  writeFileSync(join(directory, "Packages"), await run("apt-ftparchive", "packages", "."));
  const fields = ["Origin", "Label"].flatMap((field) => ["-o", `APT::FTPArchive::Release::${field}=Bramble`]);
  writeFileSync(join(directory, "Release"), await run("apt-ftparchive", ...fields, "release", "."));
  await run("gpg", "--local-user", key, "--digest-algo", "SHA512", "--output", "InRelease", "--clearsign", "Release");
  writeFileSync(join(directory, keyringName), await run("gpg", "--armor", "--export", "--", key));
}
