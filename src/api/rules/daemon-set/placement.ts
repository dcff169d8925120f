/** Decides whether a node runs a DaemonSet's pod. */
import { z } from "zod";
import { memoize } from "#lib/memoize.ts";
import { sameJson } from "#lib/same-json.ts";
import { affinitySchema, tolerationSchema } from "../../kinds/affinity.ts";
import type { Node } from "../../kinds/node.ts";
import { isNodeReady } from "../../kinds/node.ts";
import type { PodTemplateSpec } from "../../kinds/pod-template.ts";
import { defineJsonAnnotation } from "../../meta/json-annotation.ts";
import { notReadyTaint, unreachableTaint } from "../scheduling/board-taints.ts";
import { matchesNodeSelectorAndAffinity } from "../scheduling/node-affinity.ts";
import { toleratesTaints } from "../scheduling/taints.ts";
import { daemonPodTolerations, type WithTemplate } from "./daemon-tolerations.ts";

export type Placement =
  | "run"
  /** Running pods may stay, but no new ones start. */
  | "keep"
  | "evict";

/** Taints that only mean that the node is unreachable or not ready. Rollouts handle such nodes themselves. */
const awayTaints: ReadonlySet<string> = new Set([notReadyTaint, unreachableTaint]);

/** In the template of a Project whose services differ in their tolerations: the boards that each one selects and tolerates. */
const placementsAnnotation = "bramble.io/placements";

export const placements = defineJsonAnnotation(
  placementsAnnotation,
  z.array(z.object({ affinity: affinitySchema.optional(), tolerations: z.array(tolerationSchema).optional() })),
);

const listParts = memoize(({ metadata, spec }: PodTemplateSpec) =>
  placements.read({ metadata }).value?.map(({ affinity, tolerations }) => ({
    spec: { template: { metadata: {}, spec: { ...spec, affinity, tolerations } } },
  })),
);

export function decidePlacement(set: WithTemplate, node: Node): Placement {
  const { spec } = set.spec.template;
  if (spec.nodeName !== undefined && spec.nodeName !== node.metadata.name) return "evict";
  if (!matchesNodeSelectorAndAffinity(spec, node)) return "evict";
  const taints = node.spec.taints?.filter((taint) => !awayTaints.has(taint.key));
  if (taints === undefined || taints.length === 0) return "run";
  const ofParts = listParts(set.spec.template)?.map((part) => decidePlacement(part, node));
  if (ofParts !== undefined) return (["run", "keep"] as const).find((each) => ofParts.includes(each)) ?? "evict";
  const tolerations = daemonPodTolerations(set);
  if (!toleratesTaints(tolerations, taints, ["NoExecute"])) return "evict";
  return toleratesTaints(tolerations, taints, ["NoSchedule"]) ? "run" : "keep";
}

/** Whether this change of a Node can affect its DaemonSet pods or its reachability. */
export function affectsPlacement(old: Node, node: Node): boolean {
  return !(
    sameJson(old.metadata.labels, node.metadata.labels) &&
    sameJson(old.spec.taints, node.spec.taints) &&
    isNodeReady(old) === isNodeReady(node)
  );
}
