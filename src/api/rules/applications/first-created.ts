/** A restore creates all workloads at once. It notes their earlier times, which tell a renamed workload from a partner. */
import { z } from "zod";
import type { PlainObject } from "../manifests/manifest-object.ts";
import { composeProjectLabel } from "./application-ref.ts";

/** Set by a restore on a workload with volumes: when the workload was first created. */
export const firstCreatedAnnotation = "bramble.io/first-created";

const podWithVolumes = z.object({ spec: z.object({ volumes: z.array(z.unknown()) }) });
const withVolumes = z.union([podWithVolumes, z.object({ spec: z.object({ template: podWithVolumes }) })]);

/** Returns the annotations with which to create a stored object again. */
export function annotationsToRestore(object: PlainObject): Readonly<Record<string, string>> | undefined {
  const { annotations, labels, creationTimestamp } = object.metadata;
  const mayBeTwin = labels?.[composeProjectLabel] === undefined && withVolumes.safeParse(object).success;
  if (!mayBeTwin || creationTimestamp === undefined) return annotations;
  return { [firstCreatedAnnotation]: creationTimestamp, ...annotations };
}
