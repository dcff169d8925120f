/** Which revision each number of a StatefulSet is to have, and when its pod may be replaced. Pure. */
import type { StatefulSet } from "../../../api/kinds/apps/stateful-set.ts";
import type { Node } from "../../../api/kinds/node.ts";
import type { Pod } from "../../../api/kinds/pod.ts";
import { memberName, type Revision, revisionLabel } from "../../../controllers/stateful-set/identity.ts";
import type { TimedGate } from "./stages/gate.ts";

export interface Staging {
  /** `pod` is the number's present one. */
  revisionOf(ordinal: number, pod: Pod | undefined): Revision;
  mayReplace(pod: Pod): boolean;
  /** Whether the pod's version has been given up, so that nothing waits for it to work. */
  isGivenUp(pod: Pod): boolean;
}

export function withoutStages(update: Revision): Staging {
  return { revisionOf: () => update, mayReplace: () => true, isGivenUp: () => false };
}

export interface StagingOptions {
  readonly gate: TimedGate;
  readonly update: Revision;
  /** Undefined if the version's revision is gone. */
  revisionOf(version: string): Revision | undefined;
  versionOf(pod: Pod): string;
  nodeOf(pod: Pod): Node | undefined;
}

export function inStages(set: StatefulSet, { gate, update, revisionOf, versionOf, nodeOf }: StagingOptions): Staging {
  const isGivenUp = (pod: Pod) => gate.isGivenUp(pod.metadata.name, versionOf(pod));
  return {
    revisionOf: (ordinal, pod) => {
      const hasCurrent = pod?.metadata.labels?.[revisionLabel] === update.name;
      return revisionOf(gate.targetOf(memberName(set, ordinal), hasCurrent)) ?? update;
    },
    mayReplace: (pod) => isGivenUp(pod) || (!gate.isHalted && gate.closedFor(nodeOf(pod)) === undefined),
    isGivenUp,
  };
}
