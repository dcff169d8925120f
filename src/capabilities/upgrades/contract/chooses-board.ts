import type { Node } from "#api/kinds/node.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import type { Reboot } from "./reboot.ts";

export function rebootSelectsBoard({ spec: { nodeNames, nodeSelector } }: Reboot, { metadata }: Node): boolean {
  if (nodeNames?.includes(metadata.name)) return true;
  return nodeSelector !== undefined && matchesLabelSelector(nodeSelector, metadata.labels);
}
