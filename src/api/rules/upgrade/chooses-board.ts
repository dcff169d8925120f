import type { Reboot } from "../../kinds/bramble/reboot.ts";
import type { Node } from "../../kinds/node.ts";
import { matchesLabelSelector } from "../../selectors/label-selector.ts";

export function choosesBoard({ spec: { nodeNames, nodeSelector } }: Reboot, { metadata }: Node): boolean {
  if (nodeNames?.includes(metadata.name)) return true;
  return nodeSelector !== undefined && matchesLabelSelector(nodeSelector, metadata.labels);
}
