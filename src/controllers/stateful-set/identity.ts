/** The stable identity of a StatefulSet's pod: its ordinal, and the names, labels and claims derived from it. */
import type { StatefulSet } from "#api/kinds/apps/stateful-set.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import { controllerReference, podFromTemplate } from "../pod-from-template.ts";
import { claimOwner } from "./claim-owners.ts";

/** Label of a pod: the name of the ControllerRevision from which it was created. */
export const revisionLabel = "controller-revision-hash";

/** The label of a ControllerRevision that has its template's hash. */
export const revisionHashLabel = "controller.kubernetes.io/hash";

/** A template, and the name of the ControllerRevision that stores it. */
export interface Revision {
  readonly name: string;
  readonly template: PodTemplateSpec;
}

export function statefulPodName({ metadata }: StatefulSet, ordinal: number): string {
  return `${metadata.name}-${ordinal}`;
}

/** Splits `web-3` into `web` and 3; undefined for other names. */
export function parsePodName(name: string): { readonly set: string; readonly ordinal: number } | undefined {
  const [, set, digits = ""] = /^(.+)-(0|[1-9]\d{0,9})$/.exec(name) ?? [];
  return set === undefined ? undefined : { set, ordinal: Number(digits) };
}

/** Returns the pod's ordinal; undefined if its name does not belong to this StatefulSet. */
export function ordinalOf(set: StatefulSet, { metadata }: Pick<Pod, "metadata">): number | undefined {
  const parsed = parsePodName(metadata.name);
  return parsed?.set === set.metadata.name ? parsed.ordinal : undefined;
}

/** Labels by which Services and people can select a single pod. */
export function identityLabels(set: StatefulSet, ordinal: number): Readonly<Record<string, string>> {
  return {
    "apps.kubernetes.io/pod-index": `${ordinal}`,
    "statefulset.kubernetes.io/pod-name": statefulPodName(set, ordinal),
  };
}

export function buildStatefulPod(set: StatefulSet, ordinal: number, { name: revision, template }: Revision): Pod {
  const name = statefulPodName(set, ordinal);
  const { metadata, spec, ...rest } = podFromTemplate(set, template, name);
  const { serviceName } = set.spec;
  const claims = claimNames(set, ordinal);
  const volumes = [
    ...Array.from(claims, ([volume, claimName]) => ({ name: volume, persistentVolumeClaim: { claimName } })),
    ...(spec.volumes ?? []).filter((volume) => !claims.has(volume.name)),
  ];
  return {
    ...rest,
    metadata: {
      ...metadata,
      labels: { ...metadata.labels, ...identityLabels(set, ordinal), [revisionLabel]: revision },
    },
    spec: {
      ...spec,
      hostname: name,
      ...(serviceName && { subdomain: serviceName }),
      ...(volumes.length > 0 && { volumes }),
    },
  };
}

/** The pod's claims by the names of its volumes: `data` → `data-web-3`. */
export function claimNames(set: StatefulSet, ordinal: number): ReadonlyMap<string, string> {
  const templates = set.spec.volumeClaimTemplates ?? [];
  return new Map(templates.map(({ metadata: { name = "" } }) => [name, `${name}-${statefulPodName(set, ordinal)}`]));
}

export function buildPodClaims(set: StatefulSet, ordinal: number): readonly PersistentVolumeClaim[] {
  const { namespace } = set.metadata;
  const names = claimNames(set, ordinal);
  const owner = claimOwner(set, undefined);
  return (set.spec.volumeClaimTemplates ?? []).map(({ metadata, spec }) => ({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: {
      ...metadata,
      name: names.get(metadata.name ?? "") ?? "",
      ...(namespace !== undefined && { namespace }),
      labels: { ...metadata.labels, ...set.spec.selector.matchLabels },
      ...(owner !== undefined && { ownerReferences: [controllerReference(owner)] }),
    },
    spec,
    status: {},
  }));
}
