/** `bramble label` and `annotate`: `key=value` sets a value, `key-` removes it. */
import { ApiError } from "#api/api-error.ts";
import { UsageError } from "#lib/errors.ts";
import { ExitCode } from "./exit-code.ts";
import { formatObjectName, type ObjectSession } from "./object-session.ts";
import { parsePlainObject } from "./plain-object.ts";
import { type NamedTarget, type SelectionFlags, selectObjects, splitObjectsAndChanges } from "./select-objects.ts";

export interface MarkFlags extends SelectionFlags {
  readonly overwrite: boolean;
  readonly dryRun: boolean;
}

export type Mark = "labels" | "annotations";

class ValueExistsError extends UsageError {}

const said = {
  labels: { set: "labeled", removed: "unlabeled", none: "not labeled" },
  annotations: { set: "annotated", removed: "annotated", none: "not annotated" },
} as const;

export async function labelOrAnnotate(
  session: ObjectSession,
  mark: Mark,
  words: readonly string[],
  flags: MarkFlags,
): Promise<void> {
  const { objects, changes } = splitObjectsAndChanges(words);
  if (changes.size === 0) throw new UsageError("name a change: `place=kitchen` sets a value, `place-` removes it");
  const targets = await selectObjects(session, objects, flags);
  // As in kubectl, this is no error.
  if (targets.length === 0) session.io.err("No objects match, so nothing was changed.\n");
  let failed = 0;
  for (const target of targets) {
    try {
      await patchMetadata(session, mark, target, changes, flags);
    } catch (thrown) {
      if (targets.length === 1 || !isAboutObject(thrown)) throw thrown;
      failed += 1;
      session.io.err(`${formatObjectName(target.kind, target.name)} failed: ${thrown.message}\n`);
    }
  }
  if (failed > 0) throw new ExitCode(1, `failed on ${failed} of ${targets.length}`);
}

/** Whether the next object may fare better. If the fleet does not answer, each would wait in vain. */
function isAboutObject(thrown: unknown): thrown is Error {
  return thrown instanceof ValueExistsError || (thrown instanceof ApiError && thrown.code > 401 && thrown.code < 429);
}

async function patchMetadata(
  session: ObjectSession,
  mark: Mark,
  target: NamedTarget,
  changes: ReadonlyMap<string, string | null>,
  flags: MarkFlags,
): Promise<void> {
  const path = session.pathOf(target);
  const { metadata } = parsePlainObject(await session.request({ method: "GET", path }));
  const current = metadata[mark] ?? {};
  for (const [key, value] of changes) {
    const has = Object.hasOwn(current, key) ? current[key] : undefined;
    if (value !== null && has !== undefined && has !== value && !flags.overwrite)
      throw new ValueExistsError(`'${key}' already has a value (${has}): replace it with --overwrite`);
  }
  const isChange = Array.from(changes).some(([key, value]) => (current[key] ?? null) !== value);
  if (isChange) {
    const query = flags.dryRun ? { dryRun: "All" } : {};
    const body = { metadata: { [mark]: Object.fromEntries(changes) } };
    await session.request({ method: "PATCH", path, contentType: "application/merge-patch+json", query, body });
  }
  const outcome = !isChange ? "none" : Array.from(changes.values()).some((value) => value !== null) ? "set" : "removed";
  session.io.out(
    `${formatObjectName(target.kind, target.name)} ${said[mark][outcome]}${flags.dryRun ? " (server dry run)" : ""}\n`,
  );
}
