/** Which version each board is to run. Without stages it is the current one everywhere. Pure. */
import type { DaemonSet } from "../../api/kinds/apps/daemon-set.ts";
import type { Node } from "../../api/kinds/node.ts";
import type { Pod } from "../../api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "../../api/kinds/pod-state.ts";
import type { PodTemplateSpec } from "../../api/kinds/pod-template.ts";
import { versionOfPod } from "../../api/rules/daemon-set/template-hash.ts";
import type { TimedGate } from "../../capabilities/rollouts/leader/stages/gate.ts";

export interface Staging {
  readonly gate: TimedGate;
  /** Undefined if the version's revision is gone. */
  templateOf(version: string): PodTemplateSpec | undefined;
}

export interface Target {
  readonly hash: string;
  /** The DaemonSet with that version's template. */
  readonly set: DaemonSet;
  readonly isCurrent: boolean;
}

export type TargetOf = (node: Node, pods: readonly Pod[]) => Target;

export function targetsOf(set: DaemonSet, hash: string, staging: Staging | undefined): TargetOf {
  const current = { hash, set, isCurrent: true };
  if (staging === undefined) return () => current;
  const { gate, templateOf } = staging;
  const known = new Map<string, Target>([[hash, current]]);
  return (node, pods) => {
    const live = pods.filter((pod) => !isTerminating(pod) && !isPodFinished(pod));
    const hasCurrent = live.some((pod) => versionOfPod(pod) === hash);
    // A pod that ends outside the hours, for whatever reason, is no occasion for a switch.
    const isClosed = live.length === 0 && gate.closedFor(node) !== undefined;
    const version = isClosed ? gate.fallbackOf(node.metadata.name) : gate.targetOf(node.metadata.name, hasCurrent);
    const template = known.has(version) ? undefined : templateOf(version);
    if (template !== undefined)
      known.set(version, { hash: version, set: { ...set, spec: { ...set.spec, template } }, isCurrent: false });
    return known.get(version) ?? current;
  };
}
