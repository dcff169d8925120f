/** The objects that a pod refers to, which its board must have. */

import { z } from "zod";
import { memoize } from "#lib/memoize.ts";
import type { Pod } from "./kinds/pod.ts";
import { containersOf } from "./kinds/pod-state.ts";
import type { Volume } from "./kinds/volume.ts";
import { defineJsonAnnotation } from "./meta/json-annotation.ts";
import { claimOfVolume } from "./pod-claims.ts";

/** JSON that announces this pod's replacement. The board pulls the new images early, with the listed Secrets. */
export const nextVersionAnnotation = "bramble.io/next-version";
const pullsSchema = z.object({ pullSecrets: z.array(z.string()) });
const nextPulls = defineJsonAnnotation(
  nextVersionAnnotation,
  pullsSchema.extend({ siblings: z.array(pullsSchema).optional() }),
);

export type ReferencedKind = "ConfigMap" | "Secret" | "PersistentVolumeClaim";

export interface Reference {
  readonly kind: ReferencedKind;
  readonly name: string;
}

/**
 * Lists, without duplicates, the ConfigMaps, Secrets and claims that a pod uses for volumes, variables and image pulls.
 * Includes the pull Secrets of the pod's announced next version.
 */
export const referencesOf = memoize((pod: Pod): readonly Reference[] => {
  const announced = nextPulls.read(pod).value;
  const next = announced ? [announced, ...(announced.siblings ?? [])].flatMap(({ pullSecrets }) => pullSecrets) : [];
  const all = [
    ...specReferences(pod.spec, (volume) => claimOfVolume(pod, volume)?.name),
    ...next.map((name): Reference => ({ kind: "Secret", name })),
  ];
  return Array.from(new Map(all.map((each) => [`${each.kind} ${each.name}`, each])).values());
});

/** Lists the references of a pod's spec, with duplicates. By default, ephemeral volumes have no claim, as in a template. */
export function specReferences(
  spec: Pod["spec"],
  nameClaim = (volume: Volume) => volume.persistentVolumeClaim?.claimName,
): readonly Reference[] {
  const found: Reference[] = [];
  const add = (kind: ReferencedKind, name: string | undefined) => {
    if (name !== undefined) found.push({ kind, name });
  };
  for (const volume of spec.volumes ?? []) {
    add("ConfigMap", volume.configMap?.name);
    add("Secret", volume.secret?.secretName);
    add("PersistentVolumeClaim", nameClaim(volume));
    for (const source of volume.projected?.sources ?? []) {
      add("ConfigMap", source.configMap?.name);
      add("Secret", source.secret?.name);
    }
  }
  for (const { env = [], envFrom = [] } of containersOf({ spec })) {
    for (const { valueFrom } of env) {
      add("ConfigMap", valueFrom?.configMapKeyRef?.name);
      add("Secret", valueFrom?.secretKeyRef?.name);
    }
    for (const { configMapRef, secretRef } of envFrom) {
      add("ConfigMap", configMapRef?.name);
      add("Secret", secretRef?.name);
    }
  }
  for (const { name } of spec.imagePullSecrets ?? []) add("Secret", name);
  return found;
}
