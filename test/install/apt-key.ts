/** A GnuPG home of the test's own, with one signing key. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { vi } from "vitest";
import { runTool } from "#scripts/releasing/run-tool.ts";

export const aptKey = "Farm";

/** Makes the key below `scratch`, and points `GNUPGHOME` there. Returns a function that undoes this, and ends gpg's agent. */
export async function useAptKey(scratch: string): Promise<() => Promise<void>> {
  const home = join(scratch, "gnupg");
  mkdirSync(home, { mode: 0o700 });
  vi.stubEnv("GNUPGHOME", home);
  await runTool(["gpg", "--batch", "--passphrase", "", "--quick-generate-key", aptKey, "ed25519", "sign", "never"]);
  return async () => {
    await runTool(["gpgconf", "--kill", "gpg-agent"]);
    vi.unstubAllEnvs();
  };
}
