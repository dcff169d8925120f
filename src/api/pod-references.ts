/** The objects that a pod refers to, which its board must have. */

import { withNextPod } from "../capabilities/rollouts/contract/next-version.ts";
import type { Pod } from "./kinds/pod.ts";
import { containersOf } from "./kinds/pod-state.ts";
import { claimOfVolume } from "./pod-claims.ts";

export type ReferencedKind = "ConfigMap" | "Secret" | "PersistentVolumeClaim";

export interface Reference {
  readonly kind: ReferencedKind;
  readonly name: string;
}

/**
 * ConfigMaps, Secrets and claims of the pod's namespace that its volumes, variables and image pulls name, once each. The
 * pulls include those of its announced next version.
 */
export function referencesOf(pod: Pod): readonly Reference[] {
  const found = new Map<string, Reference>();
  const add = (kind: ReferencedKind, name: string | undefined) => {
    if (name !== undefined) found.set(`${kind} ${name}`, { kind, name });
  };
  for (const volume of pod.spec.volumes ?? []) {
    add("ConfigMap", volume.configMap?.name);
    add("Secret", volume.secret?.secretName);
    add("PersistentVolumeClaim", claimOfVolume(pod, volume)?.name);
    for (const source of volume.projected?.sources ?? []) {
      add("ConfigMap", source.configMap?.name);
      add("Secret", source.secret?.name);
    }
  }
  for (const { env = [], envFrom = [] } of containersOf(pod)) {
    for (const { valueFrom } of env) {
      add("ConfigMap", valueFrom?.configMapKeyRef?.name);
      add("Secret", valueFrom?.secretKeyRef?.name);
    }
    for (const { configMapRef, secretRef } of envFrom) {
      add("ConfigMap", configMapRef?.name);
      add("Secret", secretRef?.name);
    }
  }
  for (const { spec } of withNextPod(pod)) for (const { name } of spec.imagePullSecrets ?? []) add("Secret", name);
  return Array.from(found.values());
}
