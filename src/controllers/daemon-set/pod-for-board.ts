/**
 * The pod that a DaemonSet runs on a board: its template, with a node affinity for that board, that board's own claims,
 * and the tolerations of daemon pods.
 */
import type { Affinity } from "#api/kinds/affinity.ts";
import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { NodeSelectorTerm } from "#api/kinds/node-selector.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { daemonPodTolerations } from "#api/rules/daemon-set/daemon-tolerations.ts";
import { hashLabel } from "#api/rules/daemon-set/template-hash.ts";
import { readPerBoardVolumes, withClaimsOfBoard } from "#api/rules/volumes/per-board-claims.ts";
import { podFromTemplate } from "../pod-from-template.ts";

/** The pod of `set` for the board `nodeName`. Its affinity lets the scheduler bind it only there. */
export function podForBoard(set: DaemonSet, nodeName: string, hash: string, name: string): Pod {
  const pod = podFromTemplate(set, set.spec.template, name);
  const perBoard = readPerBoardVolumes(pod.metadata);
  const { volumes } = pod.spec;
  return {
    ...pod,
    metadata: { ...pod.metadata, labels: { ...pod.metadata.labels, [hashLabel]: hash } },
    spec: {
      ...pod.spec,
      ...(volumes && { volumes: withClaimsOfBoard(volumes, nodeName, (claim) => perBoard.has(claim)) }),
      affinity: pinAffinityToBoard(pod.spec.affinity, nodeName),
      tolerations: daemonPodTolerations(set),
    },
  };
}

/** Sets the board's name as `matchFields` in every affinity term, because a node needs to match only one term. */
function pinAffinityToBoard(affinity: Affinity | undefined, nodeName: string): Affinity {
  const matchFields = [{ key: "metadata.name", operator: "In" as const, values: [nodeName] }];
  const own = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [];
  const nodeSelectorTerms: NodeSelectorTerm[] =
    own.length === 0 ? [{ matchFields }] : own.map((term) => ({ ...term, matchFields }));
  return {
    ...affinity,
    nodeAffinity: { ...affinity?.nodeAffinity, requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } },
  };
}
