/** A restore creates all workloads at once. It notes their earlier times, which tell a renamed workload from a partner. */
import type { PlainObject } from "../manifests/manifest-object.ts";
import { listWrittenData } from "../one-writer.ts";
import { composeProjectLabel } from "./application-ref.ts";
import { findPodTemplate } from "./object-uses.ts";

/** Set by a restore on a workload that writes to a claim or folder: when the workload was first created. */
export const firstCreatedAnnotation = "bramble.io/first-created";

/** Returns the annotations with which to create a stored object again. */
export function annotationsToRestore(object: PlainObject): Readonly<Record<string, string>> | undefined {
  const { annotations, labels, creationTimestamp } = object.metadata;
  const mayBeTwin = ["v1", "apps/v1"].includes(object.apiVersion) && labels?.[composeProjectLabel] === undefined;
  const template = mayBeTwin ? findPodTemplate(object) : undefined;
  if (template === undefined || creationTimestamp === undefined || listWrittenData(template).length === 0)
    return annotations;
  return { [firstCreatedAnnotation]: creationTimestamp, ...annotations };
}
