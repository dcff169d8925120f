/** Finds the board that has a volume, and the boards that a StorageClass allows. */
import { ownValue } from "#lib/own-value.ts";
import type { Node } from "../../kinds/node.ts";
import type { PersistentVolume } from "../../kinds/persistent-volume.ts";
import type { StorageClass } from "../../kinds/storage/storage-class.ts";
import { matchesNodeSelector } from "../scheduling/node-selector.ts";

/** The `nodeAffinity` of a volume that is a directory on this board. */
export function nodeAffinityForBoard(board: string): NonNullable<PersistentVolume["spec"]["nodeAffinity"]> {
  const expression = { key: "kubernetes.io/hostname", operator: "In" as const, values: [board] };
  return { required: { nodeSelectorTerms: [{ matchExpressions: [expression] }] } };
}

/** Whether pods on this board can use the volume. */
export function isVolumeReachable({ spec }: PersistentVolume, node: Node): boolean {
  const required = spec.nodeAffinity?.required;
  return required === undefined || matchesNodeSelector(required, node);
}

/** Whether the Node matches one of the StorageClass's `allowedTopologies`. An empty list allows all Nodes. */
export function allowsNode({ allowedTopologies = [] }: StorageClass, { metadata }: Node): boolean {
  if (allowedTopologies.length === 0) return true;
  return allowedTopologies.some(({ matchLabelExpressions = [] }) =>
    matchLabelExpressions.every(({ key, values }) => values.includes(ownValue(metadata.labels, key) ?? "")),
  );
}
