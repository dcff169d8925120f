/**
 * Features that earlier releases would ignore or mishandle. A release adds a `Feature` to its capability's `ApiPlugin`
 * for each new kind, annotation or field that users write (docs/design/releases-side-by-side.md).
 */

import type { FeatureName } from "#api/declared-features.ts";
import type { PodSpec } from "#api/kinds/pod-spec.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { type AnyResource, isOfKind } from "#api/resource.ts";
import { sameJson } from "#lib/same-json.ts";

export interface Feature {
  /** A plural noun that messages use as their subject. */
  readonly name: string;
  /** The name that machines declare. Every voter needs it, because any voter may lead or serve a board. */
  readonly needs: FeatureName;
  /** How a non-voting board of an earlier release behaves; undefined if the feature does not affect it. */
  readonly onOlderBoards?: string;
  /** Every object of these kinds uses the feature. */
  readonly kinds?: readonly AnyResource[];
  /** Whether an object of another kind uses the feature. */
  isUsedBy?(object: ApiObject): boolean;
}

/** Fields that Kubernetes has added to its kinds. */
export const kubernetesFeatures: readonly Feature[] = [
  {
    name: "restartPolicyRules, fileKeyRef and podCertificate in templates",
    needs: "Kubernetes134Templates",
    isUsedBy: (object) => hasKubernetes134Fields(templateSpecOf(object)),
  },
];

/** Returns the features that `object` uses and that its previous version, `before`, did not use. */
export function addedFeatures(
  features: readonly Feature[],
  object: ApiObject,
  before: ApiObject | undefined,
): readonly Feature[] {
  if (isControlled(object)) return [];
  return features.filter(
    (feature) => usesFeature(object, feature) && !(before !== undefined && usesFeature(before, feature)),
  );
}

function usesFeature(object: ApiObject, { kinds = [], isUsedBy }: Feature): boolean {
  return isUsedBy?.(object) === true || kinds.some((kind) => isOfKind(kind, object));
}

/**
 * Up to 0.4.0, every template got `enableServiceLinks: true`. A leader of such a release does not recognize its own
 * ReplicaSets if their Deployment lacks the field, and creates new ones endlessly.
 */
export const formerTemplates = {
  unless: "OptionalServiceLinks",
  /** Returns the object with `enableServiceLinks: true` in its template; undefined if it needs no change. */
  of(object: ApiObject, before: ApiObject | undefined): ApiObject | undefined {
    const spec = templateSpecOf(object);
    if (spec === undefined || spec.enableServiceLinks !== undefined) return undefined;
    if (isControlled(object)) return undefined;
    // A stored template without the field must keep its hash.
    if (before !== undefined && sameJson(spec, templateSpecOf(before))) return undefined;
    const { spec: own } = object as Workload;
    const template = { ...own?.template, spec: { ...spec, enableServiceLinks: true } };
    const completed = { ...object, spec: { ...own, template } };
    return completed;
  },
} as const;

/** Whether the object has a controller. Such objects need no check, because their owner was checked. */
function isControlled({ metadata }: ApiObject): boolean {
  return metadata.ownerReferences?.some(({ controller }) => controller) === true;
}

interface Workload {
  readonly spec?: { readonly template?: { readonly spec?: PodSpec } };
}

/** Returns the pod spec only for kinds whose controllers compare templates. */
function templateSpecOf(object: ApiObject): PodSpec | undefined {
  return object.apiVersion === "apps/v1" ? (object as Workload).spec?.template?.spec : undefined;
}

/** Whether the spec uses fields new in Kubernetes 1.34. An older leader drops them, and so misses its ReplicaSets. */
function hasKubernetes134Fields(spec: PodSpec | undefined): boolean {
  const { containers = [], initContainers = [], volumes = [] } = spec ?? {};
  return (
    [...containers, ...initContainers].some(
      ({ restartPolicyRules, env }) =>
        restartPolicyRules !== undefined || env?.some((each) => each.valueFrom?.fileKeyRef),
    ) || volumes.some(({ projected }) => projected?.sources?.some(({ podCertificate }) => podCertificate))
  );
}
