/** `bramble diff`: shows what `bramble apply` would change, from a dry run on the server. */

import { formatPlainName } from "#api/requests/plain-objects.ts";
import { type Applied, type ApplyFlags, applyManifest, ConflictError, selectManifests } from "./apply-command.ts";
import { findObjectsToPrune } from "./find-pruned.ts";
import type { Batch } from "./input-format.ts";
import type { ObjectSession } from "./object-session.ts";

/** Prints the differences between the manifests and the live objects. Returns whether there are any. */
export async function diffObjects(
  session: ObjectSession,
  batch: Batch,
  flags: Omit<ApplyFlags, "dryRun" | "output">,
): Promise<boolean> {
  const { objectDiff } = await import("./object-diff.ts");
  const applied: Applied[] = [];
  for (const manifest of selectManifests(batch, flags)) {
    const dryRun = (forceConflicts: boolean) =>
      applyManifest(session, manifest, applied, { ...flags, dryRun: true, forceConflicts });
    applied.push(
      await dryRun(flags.forceConflicts).catch((error: unknown) => {
        if (!(error instanceof ConflictError)) throw error;
        session.io.err(`Warning: ${error.message.replaceAll("\n", " ")}\n`);
        return dryRun(true);
      }),
    );
  }
  const objects = applied.map(({ after }) => after);
  const leftovers = await (batch.findLeftovers?.() ??
    findObjectsToPrune(session, objects, { ...flags, dryRun: true }, batch.retire));
  const text = [
    ...applied.map(({ shown, before, after }) => objectDiff(shown, before, after)),
    ...leftovers.map((live) => objectDiff(formatPlainName(live), live, undefined)),
  ].join("");
  session.io.out(text);
  return text !== "";
}
