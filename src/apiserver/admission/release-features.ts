/**
 * What earlier releases would ignore or get wrong, in a fleet that still has them. A release adds a `Feature` to its
 * capability's `ApiPlugin` for each new kind, annotation or field that people write
 * (docs/design/releases-side-by-side.md).
 */

import type { PodSpec } from "../../api/kinds/pod-spec.ts";
import type { ApiObject } from "../../api/meta/object-meta.ts";
import { type AnyResource, isOfKind } from "../../api/resource.ts";
import { sameJson } from "../../lib/same-json.ts";

export interface Feature {
  /** The subject of a sentence, in the plural. */
  readonly name: string;
  /** The first release that has it. Every voter must have it: any of them may lead, or serve a board. */
  readonly since: string;
  /** What a plain board of an earlier release does; undefined if it need not know the feature. */
  readonly onOlderBoards?: string;
  /** Every object of these kinds uses the feature. */
  readonly kinds?: readonly AnyResource[];
  /** Whether another object uses it. */
  isUsedBy?(object: ApiObject): boolean;
}

/** Fields that Kubernetes has added to its kinds. */
export const kubernetesFeatures: readonly Feature[] = [
  {
    name: "restartPolicyRules, fileKeyRef and podCertificate in templates",
    since: "0.5.0",
    isUsedBy: (object) => hasFieldsOf134(templateSpecOf(object)),
  },
];

/** The features that `object` uses, and `before` did not. */
export function addedFeatures(
  features: readonly Feature[],
  object: ApiObject,
  before: ApiObject | undefined,
): readonly Feature[] {
  if (isControlled(object)) return [];
  return features.filter((feature) => uses(object, feature) && !(before !== undefined && uses(before, feature)));
}

function uses(object: ApiObject, { kinds = [], isUsedBy }: Feature): boolean {
  return isUsedBy?.(object) === true || kinds.some((kind) => isOfKind(kind, object));
}

/**
 * Up to 0.4.0, every template got `enableServiceLinks: true`. Such a leader does not recognize its own ReplicaSets if their
 * Deployment lacks the field, and makes new ones without end.
 */
export const formerTemplates = {
  before: "0.5.0",
  /** Undefined if `object` needs no change. */
  of(object: ApiObject, before: ApiObject | undefined): ApiObject | undefined {
    const spec = templateSpecOf(object);
    if (spec === undefined || spec.enableServiceLinks !== undefined) return undefined;
    if (isControlled(object)) return undefined;
    // A template that is stored without it keeps its hash.
    if (before !== undefined && sameJson(spec, templateSpecOf(before))) return undefined;
    const { spec: own } = object as Workload;
    const template = { ...own?.template, spec: { ...spec, enableServiceLinks: true } };
    const completed = { ...object, spec: { ...own, template } };
    return completed;
  },
} as const;

/** A controller's objects follow their owner, which has been judged. */
function isControlled({ metadata }: ApiObject): boolean {
  return metadata.ownerReferences?.some(({ controller }) => controller) === true;
}

interface Workload {
  readonly spec?: { readonly template?: { readonly spec?: PodSpec } };
}

/** Of the kinds whose controllers compare templates. */
function templateSpecOf(object: ApiObject): PodSpec | undefined {
  return object.apiVersion === "apps/v1" ? (object as Workload).spec?.template?.spec : undefined;
}

/** An older leader drops them from the copies that it makes, with the same result as above. */
function hasFieldsOf134(spec: PodSpec | undefined): boolean {
  const { containers = [], initContainers = [], volumes = [] } = spec ?? {};
  return (
    [...containers, ...initContainers].some(
      ({ restartPolicyRules, env }) =>
        restartPolicyRules !== undefined || env?.some((each) => each.valueFrom?.fileKeyRef),
    ) || volumes.some(({ projected }) => projected?.sources?.some(({ podCertificate }) => podCertificate))
  );
}
