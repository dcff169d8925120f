import type { CheckRules } from "#network/kernel-support/ports.ts";
import { CommandError, type RunCommand } from "../host/run-command.ts";

/** Returns a function that tests rules with `nft --check`: the kernel validates them, but does not apply them. */
export function createCheckRules(run: RunCommand): CheckRules {
  let version: string | undefined;
  return async (ruleset) => {
    try {
      await run(["nft", "--check", "-f", "-"], ruleset);
      return undefined;
    } catch (error) {
      if (!(error instanceof CommandError) || error.isKilled) throw error;
      version ??= await nftVersion(run);
      // The first error, and the line that caused it.
      const lines = error.stderr.split("\n", 2).map((line) => line.trim().slice(0, 200));
      return `${version}: ${lines.join(" ").trim()}`;
    }
  };
}

/** Returns e.g. `nft 1.0.6`, for messages. */
export async function nftVersion(run: RunCommand): Promise<string> {
  const [version] = /\d+(\.\d+)+/.exec(await run(["nft", "--version"]).catch(() => "")) ?? [];
  return `nft ${version ?? "of an unknown version"}`;
}
