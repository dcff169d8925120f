/** Server-side apply, and the choice of what to prune afterwards, for commands, pages and sources. */

import { type PlainObject, plainObjectSchema } from "../rules/manifests/manifest-object.ts";
import { isRetired, planPrune, sourceAnnotation } from "../rules/manifests/plan-prune.ts";
import type { SendRequest } from "../send-request.ts";
import { warn } from "../typed-requests.ts";
import { withinNamespaceQuery } from "../within-namespace.ts";
import { formatPlainName } from "./plain-objects.ts";

/** The field manager of `bramble apply` and of the dashboard, which so have no conflicts with each other. */
export const applyManager = "bramble";

export interface ApplyOptions {
  readonly fieldManager?: string | undefined;
  /** Takes over fields that other managers own. */
  readonly isForced?: boolean;
  readonly isDryRun?: boolean;
  /** Uses none of the sender's rights outside the object's namespace. */
  readonly isWithinNamespace?: boolean | undefined;
}

/** Returns the object as it is afterwards. Throws `ApiError`; a conflict if other managers own fields that would change. */
export async function applyObject(
  send: SendRequest,
  path: string,
  manifest: object,
  { fieldManager = applyManager, isForced, isDryRun, isWithinNamespace }: ApplyOptions = {},
): Promise<PlainObject> {
  const query = {
    fieldManager,
    fieldValidation: "Strict",
    ...(isForced && { force: "true" }),
    ...(isDryRun && { dryRun: "All" }),
    ...(isWithinNamespace && withinNamespaceQuery),
  };
  const contentType = "application/apply-patch+yaml";
  return plainObjectSchema.parse(await send({ method: "PATCH", path, contentType, query, body: manifest }));
}

/**
 * Returns those of the `listed` objects that the field manager has applied, and that are no longer `present` in the
 * manifests, in the order in which to delete them. Prints a warning for each that only a person may delete.
 */
export function chooseLeftovers(
  listed: readonly PlainObject[],
  present: readonly PlainObject[],
  fieldManager: string,
  io: Parameters<typeof warn>[0],
): readonly PlainObject[] {
  const candidates = listed
    .filter((live) => wasApplied(live, fieldManager) && !isRetired(live))
    .map((live) => ({ live, shown: formatPlainName(live) }))
    .sort((one, other) => (one.shown < other.shown ? -1 : 1));
  const { remove, spare } = planPrune(candidates, new Set(present.map(({ metadata }) => metadata.uid)));
  for (const { shown } of spare)
    warn(io, `${shown} has left the manifests, and is not pruned: delete it when it is no longer needed`);
  return remove.map(({ live }) => live);
}

/** False for objects of a ManifestSource, which prunes them itself. */
function wasApplied({ metadata }: PlainObject, fieldManager: string): boolean {
  const { managedFields = [], annotations } = metadata;
  return (
    annotations?.[sourceAnnotation] === undefined &&
    managedFields.some(({ manager, operation }) => manager === fieldManager && operation === "Apply")
  );
}
