/** Chooses the version that each board should run. Without a staged rollout, all get the current one. Pure. */

import type { DaemonSet } from "../../api/kinds/apps/daemon-set.ts";
import type { Node } from "../../api/kinds/node.ts";
import type { Pod } from "../../api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "../../api/kinds/pod-state.ts";
import type { PodTemplateSpec } from "../../api/kinds/pod-template.ts";

export interface VersionRule {
  /** The version that the board should run. `live` are the board's pods that have not ended. */
  versionFor(node: Node, live: readonly Pod[]): string;
}

export interface Target {
  readonly hash: string;
  /** The DaemonSet with that version's template. */
  readonly set: DaemonSet;
  readonly isCurrent: boolean;
}

export type TargetOf = (node: Node, pods: readonly Pod[]) => Target;

/** Returns a function that picks each board's version. Falls back to the current one if a revision is gone. */
export function createTargetSelector(
  set: DaemonSet,
  hash: string,
  gate: VersionRule | undefined,
  templateOf: (version: string) => PodTemplateSpec | undefined = () => undefined,
): TargetOf {
  const current = { hash, set, isCurrent: true };
  if (gate === undefined) return () => current;
  const known = new Map<string, Target>([[hash, current]]);
  return (node, pods) => {
    const live = pods.filter((pod) => !isTerminating(pod) && !isPodFinished(pod));
    const version = gate.versionFor(node, live);
    const template = known.has(version) ? undefined : templateOf(version);
    if (template !== undefined)
      known.set(version, { hash: version, set: { ...set, spec: { ...set.spec, template } }, isCurrent: false });
    return known.get(version) ?? current;
  };
}
