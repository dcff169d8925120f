/** Changes an object on the basis of its current state. */
import { isPlainObject } from "#api/meta/schema.ts";
import { buildMergePatch } from "#api-machinery/patch/build-merge-patch.ts";
import type { JsonObject } from "#api-machinery/patch/json-value.ts";
import { successBody } from "#client/reply.ts";
import type { ObjectSession } from "../object-session.ts";
import { type PlainObject, parsePlainObject } from "../plain-object.ts";
import type { NamedTarget } from "../select-objects.ts";

const attemptsMax = 5;

/**
 * Reads the object, and writes what `change` makes of it. Begins again if another client has written in between.
 * Throws `ApiError`.
 */
export async function changeObject(
  session: ObjectSession,
  target: NamedTarget,
  { fieldManager, dryRun }: { readonly fieldManager: string; readonly dryRun: boolean },
  change: (current: PlainObject) => JsonObject,
): Promise<{ readonly object: PlainObject; readonly isChanged: boolean }> {
  const path = session.pathOf(target);
  const query = { fieldManager, fieldValidation: "Strict", ...(dryRun && { dryRun: "All" }) };
  for (let attempt = 1; ; attempt += 1) {
    const current = parsePlainObject(await session.request({ method: "GET", path }));
    const patch = buildMergePatch(current, change(current));
    if (Object.keys(patch).length === 0) return { object: current, isChanged: false };
    const { resourceVersion } = current.metadata;
    const metadata = { ...(isPlainObject(patch["metadata"]) && patch["metadata"]), resourceVersion };
    const contentType = "application/merge-patch+json";
    const reply = await session.reply({ method: "PATCH", path, contentType, query, body: { ...patch, metadata } });
    if (reply.status !== 409 || attempt === attemptsMax)
      return { object: parsePlainObject(successBody(reply)), isChanged: true };
  }
}
