/** Where workloads keep their data, read from manifests or from the fleet's answers. */

import { z } from "zod";
import type { PlainObject } from "../../../api/rules/manifests/manifest-object.ts";
import { isWorkloadActive } from "../../../api/rules/workload-state.ts";
import { appNameLabel, projectLabel } from "./annotations.ts";

/** The workload kinds, with their API versions, that are listed to find out which project uses which data. */
export const workloadKinds: ReadonlyMap<string, string> = new Map([
  ["Deployment", "apps/v1"],
  ["DaemonSet", "apps/v1"],
  ["StatefulSet", "apps/v1"],
  ["Job", "batch/v1"],
]);

const volumeSchema = z.looseObject({
  name: z.string(),
  persistentVolumeClaim: z.looseObject({ claimName: z.string() }).optional(),
  hostPath: z.looseObject({ path: z.string() }).optional(),
});
const mountSchema = z.looseObject({
  name: z.string(),
  mountPath: z.string(),
  subPath: z.string().optional(),
  readOnly: z.boolean().optional(),
});
const containerSchema = z.looseObject({
  name: z.string(),
  image: z.string().optional(),
  volumeMounts: z.array(mountSchema).optional(),
});
const podSchema = z.looseObject({ containers: z.array(containerSchema), volumes: z.array(volumeSchema).optional() });
const workloadSchema = z.looseObject({ spec: z.looseObject({ template: z.looseObject({ spec: podSchema }) }) });

export type DataVolume = z.infer<typeof volumeSchema>;

export interface DataWorkload {
  readonly object: PlainObject;
  /** The workload's Compose project, or undefined if it does not come from a Compose file. */
  readonly project: string | undefined;
  /** The name of the workload's service, with the project's prefix if it has one. A Job's own name differs from it. */
  readonly service: string;
  readonly containers: readonly z.infer<typeof containerSchema>[];
  readonly volumes: readonly DataVolume[];
}

export function readProjectLabel({ metadata }: PlainObject): string | undefined {
  return metadata.labels?.[projectLabel];
}

export function isClaimObject({ kind }: PlainObject): boolean {
  return kind === "PersistentVolumeClaim";
}

export function parseWorkloads(objects: readonly PlainObject[]): readonly DataWorkload[] {
  return objects.flatMap((object) => {
    const pod = workloadKinds.has(object.kind) ? workloadSchema.safeParse(object).data?.spec.template.spec : undefined;
    if (pod === undefined) return [];
    const { name = "", labels } = object.metadata;
    const project = readProjectLabel(object);
    const service = project === undefined ? `${object.kind} ${name}` : (labels?.[appNameLabel] ?? name);
    return { object, project, service, containers: pod.containers, volumes: pod.volumes ?? [] };
  });
}

export function isActive({ object }: DataWorkload): boolean {
  return isWorkloadActive(object);
}

/** Returns the name of the workload's first service, without a prefix. */
export function readMainService({ containers, service }: DataWorkload): string {
  return containers[0]?.name ?? service;
}

export function withVolumes(workload: PlainObject, volumes: readonly DataVolume[]): PlainObject {
  const { spec } = workloadSchema.parse(workload);
  return { ...workload, spec: { ...spec, template: { ...spec.template, spec: { ...spec.template.spec, volumes } } } };
}
