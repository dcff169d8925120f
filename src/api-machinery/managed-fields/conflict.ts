/** The refusal of a server-side apply that would change fields of other managers, in Kubernetes' words. */
import { ApiError } from "#api/api-error.ts";
import type { Cause } from "#api/validation/cause.ts";
import { type FieldSet, pathsOf } from "./field-set.ts";
import { type ManagerKey, managerText } from "./manager.ts";
import { pathText } from "./path-element.ts";

export interface Conflict {
  readonly manager: ManagerKey;
  /** The manager's fields that the apply would change. */
  readonly fields: FieldSet;
}

/** Builds the error for a server-side apply with conflicts. `conflicts` must not be empty. */
export function conflictError(conflicts: readonly Conflict[]): ApiError {
  const paths = conflicts.flatMap(({ manager, fields }) =>
    [...pathsOf(fields)].map((path) => ({
      manager: manager.manager,
      text: managerText(manager),
      path: pathText(path),
    })),
  );
  const causes = paths.map(
    ({ manager, text, path }): Cause => ({
      reason: "FieldManagerConflict",
      message: `conflict with ${text}`,
      field: path,
      manager,
    }),
  );
  return ApiError.applyConflict(conflictMessage(paths), causes);
}

function conflictMessage(paths: readonly { readonly text: string; readonly path: string }[]): string {
  const [first] = paths;
  if (paths.length === 1 && first !== undefined) {
    return `Apply failed with 1 conflict: conflict with ${first.text}: ${first.path}`;
  }
  const byManager = Map.groupBy(paths, ({ text }) => text);
  const lines = [...byManager.keys()]
    .sort()
    .flatMap((text) => [`conflicts with ${text}:`, ...(byManager.get(text) ?? []).map(({ path }) => `- ${path}`)]);
  return `Apply failed with ${paths.length} conflicts: ${lines.join("\n")}`;
}
