import type { ApiObject } from "#api/meta/object-meta.ts";
import { steps } from "./steps.ts";

/** A custom kind may have the name of a built-in one, such as Knative's `Service`, but not its group. */
const builtInVersion = /^(v1$|[a-z]+\/|[a-z.]+\.k8s\.io\/|bramble\.io\/)/;

/** Brings an object that was stored in `format` to today's form. Returns `object` itself if it has that form. */
export function migrateObject(object: ApiObject, format: number): ApiObject {
  if (!builtInVersion.test(object.apiVersion)) return object;
  let migrated = object;
  for (const step of steps)
    if (step.format > format && "kinds" in step && step.kinds.includes(object.kind))
      migrated = step.migrateObject(migrated);
  return migrated;
}
