/** Where workloads keep their data, read from manifests or from the fleet's answers. */

import { z } from "zod";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import {
  formatPerBoardVolumes,
  perBoardClaimsAnnotation,
  readPerBoardVolumes,
} from "#api/rules/volumes/per-board-claims.ts";
import { isWorkloadActive } from "#api/rules/workload-state.ts";
import { readFormerFolder } from "#migrations/contract/former-folders.ts";
import { appNameLabel, projectLabel, readStartDependencies, type StartDependency } from "./annotations.ts";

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
  hostPath: z.looseObject({ path: z.string(), type: z.string().optional() }).optional(),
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
const metadataSchema = z.looseObject({ annotations: z.record(z.string(), z.string()).optional() });
const templateSchema = z.looseObject({ metadata: metadataSchema.optional(), spec: podSchema });
const workloadSchema = z.looseObject({ spec: z.looseObject({ template: templateSchema }) });

export type DataVolume = z.infer<typeof volumeSchema>;

export interface DataWorkload {
  readonly object: PlainObject;
  /** The workload's Compose project, or undefined if it does not come from a Compose file. */
  readonly project: string | undefined;
  /** The name of the workload's service, with the project's prefix if it has one. A Job's own name differs from it. */
  readonly service: string;
  readonly containers: readonly z.infer<typeof containerSchema>[];
  readonly volumes: readonly DataVolume[];
  /** The claim names among `volumes` that stand for one claim on each board. */
  readonly perBoard: ReadonlySet<string>;
  /** What its pods wait for. */
  readonly dependencies: readonly StartDependency[];
}

export function readProjectLabel({ metadata }: PlainObject): string | undefined {
  return metadata.labels?.[projectLabel];
}

export function isClaimObject({ kind }: PlainObject): boolean {
  return kind === "PersistentVolumeClaim";
}

export function parseWorkloads(objects: readonly PlainObject[]): readonly DataWorkload[] {
  return objects.flatMap((object) => {
    const template = workloadKinds.has(object.kind) ? workloadSchema.safeParse(object).data?.spec.template : undefined;
    if (template === undefined) return [];
    const { name = "", namespace = "", labels } = object.metadata;
    const project = readProjectLabel(object);
    const service = project === undefined ? `${object.kind} ${name}` : (labels?.[appNameLabel] ?? name);
    const perBoard = new Set(readPerBoardVolumes(template.metadata).keys());
    const volumes = (template.spec.volumes ?? []).map((volume) => {
      const claimName = readFormerFolder(volume, namespace);
      if (claimName === undefined) return volume;
      perBoard.add(claimName);
      return { name: volume.name, persistentVolumeClaim: { claimName } };
    });
    const dependencies = readStartDependencies(template.metadata ?? {});
    return { object, project, service, containers: template.spec.containers, volumes, perBoard, dependencies };
  });
}

export function isActive({ object }: DataWorkload): boolean {
  return isWorkloadActive(object);
}

/** Returns the name of the workload's first service, without a prefix. */
export function readMainService({ containers, service }: DataWorkload): string {
  return containers[0]?.name ?? service;
}

/** Returns the workload with other names for its claims. */
export function renameClaims(
  { object, volumes, perBoard }: DataWorkload,
  rename: (claim: string) => string,
): PlainObject {
  const { spec } = workloadSchema.parse(object);
  const renamed = volumes.map((volume) => {
    const { persistentVolumeClaim: claim } = volume;
    return claim === undefined
      ? volume
      : { ...volume, persistentVolumeClaim: { ...claim, claimName: rename(claim.claimName) } };
  });
  const template = { ...spec.template, spec: { ...spec.template.spec, volumes: renamed } };
  if (perBoard.size > 0) {
    const sizes = Array.from(readPerBoardVolumes(template.metadata), ([name, size]) => [rename(name), size] as const);
    const annotations = { ...template.metadata?.annotations, [perBoardClaimsAnnotation]: formatPerBoardVolumes(sizes) };
    template.metadata = { ...template.metadata, annotations };
  }
  return { ...object, spec: { ...spec, template } };
}
