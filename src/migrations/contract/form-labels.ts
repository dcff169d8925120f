/**
 * Up to release 0.7.0, the dashboard's form made objects of one name, without a Compose file. Their pods keep these labels
 * until the application's first edit, because another template would restart them.
 */
import type { Labels } from "#api/selectors/label-selector.ts";

/** Returns the labels of such an application's objects and pods, which are also its selector. */
export function buildFormLabels(name: string): Labels {
  return { app: name, "app.kubernetes.io/managed-by": "bramble-dashboard" };
}

/** Returns the name of the application; undefined if that form has not made the object. */
export function readFormName({ metadata }: { readonly metadata: { readonly labels?: Labels | undefined } }) {
  return metadata.labels?.["app.kubernetes.io/managed-by"] === "bramble-dashboard" ? metadata.labels["app"] : undefined;
}
