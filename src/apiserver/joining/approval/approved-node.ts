/** Builds the Node with which an approved board begins. The board reports the rest. Pure. */
import { type Node, nodeResource } from "#api/kinds/node.ts";
import { findCondition } from "#api/meta/condition.ts";
import { boardReplaced, unreachableTaint } from "#api/rules/scheduling/board-taints.ts";
import type { Approval } from "#protocol/waiting-boards.ts";

export function buildNewNode({ node, labels }: Approval, uid: string, creationTimestamp: string): Node {
  const metadata = { name: node, uid, creationTimestamp, labels: { ...labels, "kubernetes.io/hostname": node } };
  return nodeResource.schema.parse({ apiVersion: "v1", kind: "Node", metadata });
}

/**
 * The old board's Node for its successor. It stays the same object, so that nothing which selects or names the board
 * sees it missing. The old board's reports go, with its WireGuard key, and so do the orders to it, such as a drain.
 */
export function buildSuccessorNode(old: Node, { labels }: Approval, ownerAnnotations: readonly string[]): Node {
  const { "bramble.io/board-model": _model, ...oldLabels } = old.metadata.labels ?? {};
  const annotations = Object.entries(old.metadata.annotations ?? {}).filter(
    ([key]) => !key.startsWith("bramble.io/") || ownerAnnotations.includes(key),
  );
  const { unschedulable: _cordon, drain: _order, taints = [], ...spec } = old.spec;
  // Kubernetes' taints describe the old machine. The leader lifts the one that stays when the successor is Ready.
  const keptTaints = taints.filter(({ key }) => key === unreachableTaint || !key.startsWith("node.kubernetes.io/"));
  const { drain: _progress, images: _images, ...status } = old.status;
  const ready = {
    ...findCondition(status.conditions, "Ready"),
    type: "Ready",
    status: "Unknown" as const,
    reason: boardReplaced,
    message: "the board was replaced, and its successor has not reported yet",
  };
  return {
    ...old,
    metadata: { ...old.metadata, labels: { ...oldLabels, ...labels }, annotations: Object.fromEntries(annotations) },
    spec: { ...spec, ...(keptTaints.length > 0 && { taints: keptTaints }) },
    status: { ...status, conditions: [ready] },
  };
}
