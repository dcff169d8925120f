/** Decides which boards a BoardJob is for. Pure. */
import type { Node } from "#api/kinds/node.ts";
import { decidePlacement } from "#api/rules/daemon-set/placement.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import type { BoardJob } from "../contract/board-job.ts";
import { listOrderedBoards } from "../contract/board-job-status.ts";

/**
 * As for a DaemonSet: a taint with `NoSchedule` keeps the job only from boards that do not have it yet.
 * `admitted` is the job's pod after admission, which may have confined it further.
 */
export function selectBoards(job: BoardJob, nodes: Iterable<Node>, admitted = job.spec.template): Node[] {
  const ordered = new Set(listOrderedBoards(job.status));
  const placed = { ...job, spec: { ...job.spec, template: admitted } };
  const isSelected = (node: Node) => {
    if (!matchesLabelSelector(job.spec.nodeSelector ?? {}, node.metadata.labels)) return false;
    const placement = decidePlacement(placed, node);
    return placement === "run" || (placement === "keep" && ordered.has(node.metadata.name));
  };
  return Array.from(nodes)
    .filter(isSelected)
    .sort((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1));
}
