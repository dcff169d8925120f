/** Compares the slices of one owner with their desired content, labels and annotations. */
import type { EndpointSlice } from "#api/kinds/discovery/endpoint-slice.ts";
import type { ApiObject, ObjectMeta } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { serviceNameLabel } from "#api/services/service-endpoint.ts";
import { sameJson } from "#lib/same-json.ts";
import type { PackedSlice, SliceContent } from "./pack.ts";

const managedByLabel = "endpointslice.kubernetes.io/managed-by";
/**
 * Annotation of slices and Endpoints: the time of the change that caused the last update. Tools measure delays with it.
 */
export const lastChangeAnnotation = "endpoints.kubernetes.io/last-change-trigger-time";

export interface SliceChanges {
  readonly create: readonly EndpointSlice[];
  readonly update: readonly EndpointSlice[];
  readonly remove: readonly EndpointSlice[];
}

export interface SliceOwner {
  /** The Service or the Endpoints that own the slices. */
  readonly owner: ApiObject;
  readonly managedBy: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The complete annotations of the slices; undefined leaves them unchanged. */
  readonly annotations?: Readonly<Record<string, string>>;
}

/** `<namespace>/<name>` of the slice's Service if `managedBy` created the slice; otherwise empty. */
export function serviceKeyOfSlice({ metadata }: EndpointSlice, managedBy: string): readonly string[] {
  const { namespace = "", labels } = metadata;
  const service = labels?.[serviceNameLabel];
  return service === undefined || labels?.[managedByLabel] !== managedBy ? [] : [`${namespace}/${service}`];
}

/** Whether the EndpointSlice has this owner or none. One from an earlier owner of the same name is about to be deleted. */
export function isOwnedBy(slice: EndpointSlice, owner: ApiObject): boolean {
  const uid = controllerOf(slice)?.uid;
  return uid === undefined || uid === owner.metadata.uid;
}

/** Plans which slices to create, update and delete. `triggerTime` gives the time annotation of a written slice. */
export function planSliceChanges(
  { owner, managedBy, labels, annotations }: SliceOwner,
  packed: readonly PackedSlice[],
  current: readonly EndpointSlice[],
  triggerTime: (packed: PackedSlice) => string | undefined = () => undefined,
): SliceChanges {
  const { name, namespace, uid = "" } = owner.metadata;
  const shared = {
    ...(namespace !== undefined && { namespace }),
    labels: { ...labels, [serviceNameLabel]: name, [managedByLabel]: managedBy },
    ownerReferences: [
      { apiVersion: owner.apiVersion, kind: owner.kind, name, uid, controller: true, blockOwnerDeletion: true },
    ],
  };
  const create: EndpointSlice[] = [];
  const update: EndpointSlice[] = [];
  for (const each of packed) {
    const { slice, ...content } = each;
    const own = annotations ?? withoutTriggerTime(slice?.metadata.annotations);
    if (slice !== undefined && isUpToDate(slice, { ...shared, annotations: own }, content)) continue;
    const time = triggerTime(each);
    const metadata = {
      ...shared,
      annotations: { ...own, ...(time !== undefined && { [lastChangeAnnotation]: time }) },
    };
    if (slice !== undefined) update.push({ ...slice, ...content, metadata: { ...slice.metadata, ...metadata } });
    else
      create.push({
        apiVersion: "discovery.k8s.io/v1",
        kind: "EndpointSlice",
        metadata: { name: "", generateName: `${name}-`, ...metadata },
        ...content,
      });
  }
  const kept = new Set(packed.map(({ slice }) => slice));
  // The garbage collector deletes the slices of an owner that is being deleted, so no new ones are created.
  const isGoing = owner.metadata.deletionTimestamp !== undefined;
  return { create: isGoing ? [] : create, update, remove: current.filter((slice) => !kept.has(slice)) };
}

function withoutTriggerTime(annotations: Readonly<Record<string, string>> = {}): Readonly<Record<string, string>> {
  const { [lastChangeAnnotation]: _, ...others } = annotations;
  return others;
}

function isUpToDate(
  { metadata, addressType, ports, endpoints }: EndpointSlice,
  { labels, annotations, ownerReferences }: Pick<ObjectMeta, "labels" | "annotations" | "ownerReferences">,
  content: SliceContent,
): boolean {
  return (
    sameJson({ addressType, ports, endpoints }, content) &&
    sameJson(metadata.labels, labels) &&
    sameJson(withoutTriggerTime(metadata.annotations), annotations) &&
    sameJson(metadata.ownerReferences, ownerReferences)
  );
}
