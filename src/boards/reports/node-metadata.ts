/**
 * The labels and annotations that a board may report for its Node. All others belong to people or to the leader: they choose
 * the board's pods, Secrets and Ingresses, or give it orders.
 */

import { isReportedLabel, lanAnnotation } from "#api/board-labels.ts";
import { linkWayAnnotation } from "#api/link-way.ts";
import {
  endpointAnnotation,
  nextKeyAnnotation,
  placeAnnotation,
  publicKeyAnnotation,
  rotatedKeyAnnotation,
  serverNamesAnnotation,
} from "#api/mesh-annotations.ts";
import type { ObjectMeta } from "#api/meta/object-meta.ts";
import { healthAnnotation, identityTokenAnnotation } from "#api/rules/board-health.ts";
import { ingressPortsAnnotation } from "#api/services/ingress-ports.ts";
import { takenPortsAnnotation } from "#api/services/taken-ports.ts";
import type { SliceHooks } from "../slice-hooks.ts";

type Texts = Readonly<Record<string, string>>;

const reportedAnnotations = [
  endpointAnnotation,
  healthAnnotation,
  identityTokenAnnotation,
  ingressPortsAnnotation,
  lanAnnotation,
  linkWayAnnotation,
  nextKeyAnnotation,
  placeAnnotation,
  publicKeyAnnotation,
  rotatedKeyAnnotation,
  serverNamesAnnotation,
  takenPortsAnnotation,
];

export function keepReportedMetadata(
  { name, labels = {}, annotations = {} }: ObjectMeta,
  hooks: readonly SliceHooks[],
): { readonly labels: Texts; readonly annotations: Texts } {
  const allowed = new Set([...reportedAnnotations, ...hooks.flatMap((each) => each.reportedAnnotations ?? [])]);
  return {
    labels: Object.fromEntries(Object.entries(labels).filter(([key, value]) => isReportedLabel(name, key, value))),
    annotations: Object.fromEntries(Object.entries(annotations).filter(([key]) => allowed.has(key))),
  };
}
