/**
 * Lets people apply one manifest with `bramble apply` and with `kubectl apply` in turn. Each tool removes the fields that
 * have left the manifest, whichever of them set these fields. See docs/design/managed-fields.md.
 */
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import { emptyFieldSet, type FieldSet, intersection, union } from "#api-machinery/managed-fields/field-set.ts";
import { fieldTypeOf } from "#api-machinery/managed-fields/field-type.ts";
import { fieldsOf } from "#api-machinery/managed-fields/fields-of.ts";
import { isSameManager, type Manager, type ManagerKey } from "#api-machinery/managed-fields/manager.ts";
import { prune } from "#api-machinery/managed-fields/merge.ts";
import { brambleApplier, kubectlApplier, lastAppliedField, readLastApplied } from "./last-applied.ts";

/** The field manager of `kubectl apply` without `--server-side`, which sends ordinary patches. */
export const clientSideApplier = "kubectl-client-side-apply";

/** The field managers of bramble's commands that change an object without a manifest. */
const directCommands = /^bramble-(create|set|edit|patch|undo)$/;

/** Whether the manager is `bramble apply`, the dashboard, or `kubectl apply --server-side`. */
function isManifestApplier({ manager, operation, subresource }: ManagerKey): boolean {
  return operation === "Apply" && subresource === "" && (manager === brambleApplier || manager === kubectlApplier);
}

/** Returns the managers before a server-side apply, with the fields of the other tool's manifest given to the applier. */
export function inheritManifestFields(
  resource: AnyResource,
  live: ApiObject,
  managers: readonly Manager[],
  applier: ManagerKey,
): readonly Manager[] {
  if (!isManifestApplier(applier)) return managers;
  const isClientSide = ({ manager }: Manager) => applier.manager === brambleApplier && manager === clientSideApplier;
  const earlier = managers.filter((each) => isManifestApplier(each) || isClientSide(each));
  if (earlier.every((each) => isSameManager(each, applier))) return managers;
  // A client-side apply also owns the defaults, which no manifest has set.
  const written = fieldsOf(readLastApplied(live) ?? {}, fieldTypeOf(resource.schema));
  const fields = earlier
    .map((each) => (isClientSide(each) ? intersection(each.fields, written) : each.fields))
    .reduce(union, emptyFieldSet);
  const time = earlier.findLast((each) => each.time !== undefined)?.time;
  return [...managers.filter((each) => !earlier.includes(each)), { ...applier, time, fields }];
}

/** Whether the applier may overwrite this manager's fields, as `kubectl apply` overwrites those of `kubectl set`. */
export function mayOverwrite(applier: ManagerKey, { manager }: ManagerKey): boolean {
  return applier.manager === brambleApplier && directCommands.test(manager);
}

/**
 * Completes the patch of a client-side apply: removes the fields that `bramble apply` has set and that the new manifest
 * lacks. kubectl finds such fields only in its own annotation.
 */
export function removeDroppedFields(resource: AnyResource, patched: unknown, managers: readonly Manager[]): unknown {
  const earlier = managers.find((each) => isManifestApplier(each) && each.manager === brambleApplier);
  const manifest = earlier && readLastApplied(patched);
  if (earlier === undefined || manifest === undefined) return patched;
  const type = fieldTypeOf(resource.schema);
  const kept: FieldSet = managers
    .filter((each) => each !== earlier && each.manager !== clientSideApplier)
    .map(({ fields }) => fields)
    .reduce(union, union(fieldsOf(manifest, type), lastAppliedField));
  return prune(patched, type, earlier.fields, kept);
}
