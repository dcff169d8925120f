/** The references between the objects of a namespace, by which applications are found. */

import { z } from "zod";
import { type PodTemplateSpec, podTemplateSpecSchema } from "../../kinds/pod-template.ts";
import { labelSelectorSchema } from "../../meta/label-selector.ts";
import { isPlainObject } from "../../meta/schema.ts";
import { specReferences } from "../../pod-references.ts";
import { matchesLabelSelector } from "../../selectors/label-selector.ts";
import type { PlainObject } from "../manifests/manifest-object.ts";
import { perBoardVolumeOf, readPerBoardVolumes } from "../volumes/per-board-claims.ts";

const templatePaths: ReadonlyMap<string, readonly string[]> = new Map([
  ["Pod", []],
  ["Deployment", ["spec", "template"]],
  ["DaemonSet", ["spec", "template"]],
  ["StatefulSet", ["spec", "template"]],
  ["ReplicaSet", ["spec", "template"]],
  ["Job", ["spec", "template"]],
  ["CronJob", ["spec", "jobTemplate", "spec", "template"]],
]);

function valueAt(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce((inner, key) => (isPlainObject(inner) ? inner[key] : undefined), value);
}

/** Returns the pod template of a workload, or a pod itself; undefined for other objects. */
export function findPodTemplate(object: PlainObject): PodTemplateSpec | undefined {
  const path = templatePaths.get(object.kind);
  if (path === undefined) return undefined;
  const template = valueAt(object, ...path);
  const metadata = {
    labels: valueAt(template, "metadata", "labels"),
    annotations: valueAt(template, "metadata", "annotations"),
  };
  return podTemplateSpecSchema.parse({ metadata, spec: valueAt(template, "spec") });
}

/** Returns a test for the ConfigMaps, Secrets and claims that the pods of a workload read. */
export function matchReadObjects(
  workload: PlainObject,
  { metadata, spec }: PodTemplateSpec,
): (object: PlainObject) => boolean {
  const perBoard = readPerBoardVolumes(metadata);
  const references = specReferences(spec).filter(
    ({ kind, name }) => kind !== "PersistentVolumeClaim" || !perBoard.has(name),
  );
  const claimTemplates = z
    .array(z.object({ metadata: z.object({ name: z.string() }) }))
    .safeParse(valueAt(workload, "spec", "volumeClaimTemplates")).data;
  const prefixes = (claimTemplates ?? []).map(({ metadata }) => `${metadata.name}-${workload.metadata.name}-`);
  const isOfReplica = (name: string) =>
    prefixes.some((prefix) => name.startsWith(prefix) && /^\d+$/.test(name.slice(prefix.length)));
  const isMadeForPod = (claim: PlainObject) =>
    isOfReplica(claim.metadata.name ?? "") || perBoard.has(perBoardVolumeOf(claim) ?? "");
  return (object) =>
    references.some(({ kind, name }) => kind === object.kind && name === object.metadata.name) ||
    (object.kind === "PersistentVolumeClaim" && isMadeForPod(object));
}

/** Whether a Service, policy or budget selects these pods. One that selects all pods is the namespace's, and does not. */
export function selectsPods(object: PlainObject, { metadata }: PodTemplateSpec): boolean {
  const written = valueAt(object, "spec", object.kind === "NetworkPolicy" ? "podSelector" : "selector");
  const selector = labelSelectorSchema.safeParse(object.kind === "Service" ? { matchLabels: written } : written).data;
  const isNarrow = Object.keys(selector?.matchLabels ?? {}).length + (selector?.matchExpressions?.length ?? 0) > 0;
  return isNarrow && matchesLabelSelector(selector, metadata.labels);
}

export function scalesWorkload(autoscaler: PlainObject, { kind, metadata }: PlainObject): boolean {
  const target = valueAt(autoscaler, "spec", "scaleTargetRef");
  return valueAt(target, "kind") === kind && valueAt(target, "name") === metadata.name;
}

const backendSchema = z.object({ service: z.object({ name: z.string() }).optional() });
const ingressSpecSchema = z.object({
  defaultBackend: backendSchema.optional(),
  rules: z
    .array(z.object({ http: z.object({ paths: z.array(z.object({ backend: backendSchema })) }).optional() }))
    .default([]),
  tls: z.array(z.object({ secretName: z.string().optional() })).default([]),
});

/** Lists the names of the Services that an Ingress leads to, and of the Secrets with its certificates. */
export function readIngressUses({ spec }: PlainObject): { services: string[]; secrets: string[] } {
  const { defaultBackend, rules, tls } = ingressSpecSchema.parse(spec ?? {});
  const backends = [defaultBackend, ...rules.flatMap(({ http }) => http?.paths.map(({ backend }) => backend) ?? [])];
  return {
    services: backends.flatMap((backend) => backend?.service?.name ?? []),
    secrets: tls.flatMap(({ secretName }) => secretName || []),
  };
}
