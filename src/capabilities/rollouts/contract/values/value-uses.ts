/** The ConfigMaps and Secrets that a pod or a template reads, in variables and volumes. */
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import { rootCaName } from "#api/root-ca-name.ts";
import { memoize } from "#lib/memoize.ts";
import type { Entry } from "./resolve.ts";
import type { ValuesKind } from "./variant.ts";

export interface Use {
  readonly kind: ValuesKind;
  readonly name: string;
  /** The keys that the pod reads; undefined for all keys. */
  readonly keys: readonly string[] | undefined;
  readonly isOptional: boolean;
  /** Whether the pod reads the values as environment variables, which never come from `binaryData`. */
  readonly isVariable: boolean;
  /** Whether the workload's metadata names the object, and not its template. */
  readonly isAdded?: true;
}

interface Source {
  readonly name?: string | undefined;
  readonly key?: string;
  readonly items?: readonly { readonly key: string }[] | undefined;
  readonly optional?: boolean | undefined;
}

/** Lists the pod's ConfigMaps and Secrets, except pull secrets, the fleet's CA and those of debug containers. */
export const listValueReferences = memoize(({ spec }: Pick<PodTemplateSpec, "spec">): readonly Use[] => {
  const uses: Use[] = [];
  const add = (isVariable: boolean, configMap: Source | undefined, secret: Source | undefined) => {
    for (const [kind, source] of [
      ["ConfigMap", configMap],
      ["Secret", secret],
    ] as const) {
      if (source?.name === undefined || source.name === rootCaName) continue;
      const { name, key, items = [], optional } = source;
      const keys = key !== undefined ? [key] : items.length > 0 ? items.map((item) => item.key) : undefined;
      uses.push({ kind, name, keys, isOptional: optional === true, isVariable });
    }
  };
  for (const { env = [], envFrom = [] } of [...(spec.initContainers ?? []), ...spec.containers]) {
    for (const { configMapRef, secretRef } of envFrom) add(true, configMapRef, secretRef);
    for (const { valueFrom } of env) add(true, valueFrom?.configMapKeyRef, valueFrom?.secretKeyRef);
  }
  for (const { configMap, secret, projected } of spec.volumes ?? []) {
    add(false, configMap, secret && { ...secret, name: secret.secretName });
    for (const source of projected?.sources ?? []) add(false, source.configMap, source.secret);
  }
  return uses;
});

export function isEntryUsed({ keys, isVariable }: Use, key: string, { field }: Entry): boolean {
  return (keys?.includes(key) ?? true) && !(isVariable && field === "binaryData");
}
