/**
 * A stamped copy is an immutable ConfigMap or Secret with the values that a revision of a workload runs. A stamp names the
 * copies of one revision, as in `configmap/sensor=3fa4…,secret/db=none`. See docs/design/values.md.
 */

import { z } from "zod";
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { addedSourcesSchema, addedVariables, listAddedSources } from "#api/rules/added-variables.ts";
import { variantOfLabel } from "#api/rules/variant-label.ts";
import { memoize } from "#lib/memoize.ts";
import { listAddedUses, withAddedVariables } from "./added-variables.ts";
import type { Family } from "./family.ts";
import { listValueReferences, type Use } from "./value-uses.ts";
import { nodesAnnotation, type Values, type ValuesKind } from "./variant.ts";

/** Set by the fleet in a pod template: the stamped copies of its ConfigMaps and Secrets. A change of it is a new revision. */
export const stampAnnotation = "bramble.io/values";
/** Set by the fleet on a pod: the stamped copies that its board gets in place of its ConfigMaps and Secrets. */
export const podStampAnnotation = "bramble.io/kept-values";
/** Set by the fleet on the pod of a pinned board: the stamped copies that its pin keeps. */
export const pinStampAnnotation = "bramble.io/pinned-values";
/** On a stamped copy of a ConfigMap or Secret: the original, its board selector, and the copies of its variants. */
const copiedFromAnnotation = "bramble.io/kept-from";
/** On a RolloutState, or a DaemonSet of a Project: the values of templates without `bramble.io/values`, and digests of the values last seen. */
const valuesRecordAnnotation = "bramble.io/values-record";

/** The id in a stamp for an object that did not exist. */
export const absentId = "none";

export interface ValuesRef {
  readonly kind: ValuesKind;
  readonly name: string;
}

export type FindValues = (kind: ValuesKind, name: string) => Values | undefined;

export const copiedFrom = defineJsonAnnotation(
  copiedFromAnnotation,
  z.object({
    name: z.string(),
    uid: z.string(),
    /** Set for the copy of a variant. */
    variant: z.object({ of: z.string(), nodes: z.string() }).optional(),
    /** The names of the copies of its variants. */
    variants: z.array(z.string()),
  }),
);

const recordSchema = z.object({
  /** The stamp of the values that the workload had when the fleet began to stamp them. */
  first: z.string(),
  /** A stamp without copies that the template had at that time, for example after a restore. It stands for `first`. */
  stale: z.string().optional(),
  /** The stamps without copies that other revisions had at that time. They also stand for `first`. */
  otherStale: z.array(z.string()).optional(),
  /** The digests of the values for all boards that were last seen. Only a change of these starts a rollout, so an undo lasts. */
  seen: z.record(z.string(), z.string()),
  /** The digest of the groups' values if they were undone by themselves, or else empty. Absent until they are first compared. */
  undoneGroups: z.string().optional(),
  /** The workload's `bramble.io/added-variables`, for its pods. */
  added: addedSourcesSchema.optional(),
});
export type ValuesRecord = z.infer<typeof recordSchema>;
export const valuesRecord = defineJsonAnnotation(valuesRecordAnnotation, recordSchema);

/** Returns the stolen board that had a value which the template keeps, and which has been replaced since. */
export type FindTheft = (namespace: string, template: PodTemplateSpec, record: ValuesRecord) => string | undefined;

interface Annotated {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> | undefined };
}

/** Returns the stamp that applies to a template, or to a pod made from it. */
export function resolveStamp({ metadata }: Annotated, { first, stale, otherStale }: ValuesRecord): string {
  const stamp = metadata.annotations?.[stampAnnotation];
  return stamp === undefined || stamp === stale || otherStale?.includes(stamp) ? first : stamp;
}

/** Returns the stamp that a pod's board gets: that of its pin, or else that of its revision, if there is one. */
export function resolvePodStamp(pod: Annotated, record: ValuesRecord | undefined): string | undefined {
  return pod.metadata.annotations?.[pinStampAnnotation] ?? ((record && resolveStamp(pod, record)) || undefined);
}

/** Returns the annotations that tie a pod to its workload's values. Undefined stands for an absent one. */
export function listPodValueMarks(
  pod: Annotated,
  record: ValuesRecord | undefined,
): Record<string, string | undefined> {
  return {
    [podStampAnnotation]: resolvePodStamp(pod, record),
    [addedVariables.key]: record?.added && addedVariables.text(record.added),
  };
}

/** Lists what a template or pod of the workload reads, with the objects of its added variables. */
export function listStampedUses(
  user: Pick<PodTemplateSpec, "spec">,
  record: Pick<ValuesRecord, "added"> | undefined,
): readonly Use[] {
  return [...listValueReferences(user), ...listAddedUses(record?.added)];
}

export function formatValuesRef({ kind, name }: ValuesRef): string {
  return `${kind.toLowerCase()}/${name}`;
}

/** Returns the id of the object's copy, or `absentId`; undefined if the stamp does not list the object. */
export function findCopyId(stamp: string, ref: ValuesRef): string | undefined {
  const prefix = `${formatValuesRef(ref)}=`;
  const entry = stamp.split(",").find((each) => each.startsWith(prefix));
  return entry?.slice(prefix.length);
}

/** Returns the objects of a stamp, such as `secret/db`, by the kinds and names of their copies, such as `secret/db.kept-3fa4…`. */
export function mapCopiesToObjects(stamp: string): ReadonlyMap<string, string> {
  const entries = Array.from(stamp.matchAll(/(\w+)\/([^=]+)=(\w+)/g));
  return new Map(
    entries.map(([, kind, name = "", id = ""]) => [`${kind}/${buildCopyName(name, id)}`, `${kind}/${name}`]),
  );
}

/** Returns a name such as `sensor.kept-3fa4…`. A long name is cut; the id covers all of it. */
export function buildCopyName(name: string, id: string): string {
  return `${name.slice(0, 200).replace(/[.-]+$/, "")}.kept-${id}`;
}

export function isCopyName(name: string): boolean {
  return /\.kept-([0-9a-f]{20}|none)$/.test(name);
}

/** Returns the object from which a copy was made, as it was then; undefined if `copy` is not a stamped copy. */
export const readOriginal = memoize((copy: Values): Values | undefined => {
  const from = isCopyName(copy.metadata.name) ? copiedFrom.read(copy).value : undefined;
  if (from === undefined) return undefined;
  const { name, uid, variant } = from;
  const labels = variant && { [variantOfLabel]: variant.of };
  const annotations = variant && { [nodesAnnotation]: variant.nodes };
  return { ...copy, metadata: { ...copy.metadata, name, uid, labels, annotations } };
});

/** Returns the original of a copy with its variants; undefined if one of the copies is missing. */
export function readCopiedFamily(kind: ValuesKind, copyName: string, find: FindValues): Family | undefined {
  const copy = find(kind, copyName);
  const base = copy && readOriginal(copy);
  if (copy === undefined || base === undefined) return undefined;
  const names = copiedFrom.read(copy).value?.variants ?? [];
  const variants = names.flatMap((name) => find(kind, name) ?? []).flatMap((variant) => readOriginal(variant) ?? []);
  return variants.length === names.length ? { base, variants } : undefined;
}

/** Returns the values that a stamp has for an object; undefined if it does not list the object, or a copy is missing. */
export function readStampedFamily(
  stamp: string,
  ref: ValuesRef & Pick<Use, "isAdded">,
  find: FindValues,
): Family | undefined {
  const id = findCopyId(stamp, ref);
  // The stamps from before an object was added have none of its values.
  if (id === absentId || (id === undefined && ref.isAdded)) return { base: undefined, variants: [] };
  return id === undefined ? undefined : readCopiedFamily(ref.kind, buildCopyName(ref.name, id), find);
}

/** Returns the pod as its board gets it: variables, also the added ones, and volumes name the stamped copies. Pull Secrets stay as they are. */
export function withStampedReferences(pod: Pod): Pod {
  return pod.metadata.annotations?.[podStampAnnotation] === undefined ? pod : renameReferences(pod);
}

const renameReferences = memoize((original: Pod): Pod => {
  const stamp = original.metadata.annotations?.[podStampAnnotation] ?? "";
  const added = listAddedSources(original).filter((source) => findCopyId(stamp, source) !== undefined);
  const pod: Pod = JSON.parse(JSON.stringify(withAddedVariables(original, added)));
  const findName = (kind: ValuesKind, name: string) => {
    const id = findCopyId(stamp, { kind, name });
    return id === undefined ? name : buildCopyName(name, id);
  };
  const rename = (kind: ValuesKind, source: { name?: string | undefined } | undefined) => {
    if (source?.name !== undefined) source.name = findName(kind, source.name);
  };
  const renameVariables = ({ env = [], envFrom = [] }: Container) => {
    for (const { configMapRef, secretRef } of envFrom) {
      rename("ConfigMap", configMapRef);
      rename("Secret", secretRef);
    }
    for (const { valueFrom } of env) {
      rename("ConfigMap", valueFrom?.configMapKeyRef);
      rename("Secret", valueFrom?.secretKeyRef);
    }
  };
  [...(pod.spec.initContainers ?? []), ...pod.spec.containers].forEach(renameVariables);
  for (const { configMap, secret, projected } of pod.spec.volumes ?? []) {
    rename("ConfigMap", configMap);
    if (secret?.secretName !== undefined) secret.secretName = findName("Secret", secret.secretName);
    for (const source of projected?.sources ?? []) {
      rename("ConfigMap", source.configMap);
      rename("Secret", source.secret);
    }
  }
  return pod;
});
