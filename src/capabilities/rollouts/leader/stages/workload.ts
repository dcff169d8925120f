/** A common view of DaemonSets, Deployments and StatefulSets for rollouts. */
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import type { BoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { stoppedLabel } from "#api/rules/stopped-workload.ts";
import { needsRolloutState } from "../../contract/annotations.ts";
import type { LeftBehind } from "../../contract/left-behind.ts";
import type { RolloutStatus } from "../../contract/rollout-state.ts";
import type { Member } from "../../contract/stages/member.ts";
import type { RolloutWorkload } from "../../contract/stages/terms.ts";

export type Workload = ApiObject & RolloutWorkload & { readonly spec: { readonly template: PodTemplateSpec } };

/** Whether a rollout controls the workload. False for a stopped DaemonSet, whose changed template is no new version. */
export function isUnderRollout(workload: Workload): boolean {
  return needsRolloutState(workload) && workload.spec.template.spec.nodeSelector?.[stoppedLabel] === undefined;
}

/** A ControllerRevision or a ReplicaSet. */
export interface Revision {
  readonly version: string;
  readonly number: number;
  readonly resource: AnyResource;
  readonly object: ApiObject;
  template(): PodTemplateSpec;
}

/** The unit that a rollout updates: boards (DaemonSet), pods (StatefulSet) or replicas (Deployment). */
export type Layout =
  | { readonly type: "pods" }
  /** `pinned`: the boards that are no members, because they are pinned. */
  | { readonly type: "boards"; readonly pinned?: readonly Node[] }
  /** `hosts`: the boards to which a new pod could go. */
  | { readonly type: "replicas"; readonly hosts: readonly Node[] };

export interface WorkloadView {
  readonly version: string;
  readonly revisions: readonly Revision[];
  readonly pods: readonly Pod[];
  readonly layout: Layout;
  /** The pinned boards, which are no members of any rollout. */
  readonly pins: BoardPins;
  /** Why the workload's controller gives no more turns until a board returns. */
  readonly endlessWait?: string | undefined;
  versionOf(pod: Pod): string | undefined;
  /** Returns the boards or pods that a rollout of `version` updates. Those that it has not reached yet run `good`. */
  membersFor(version: string, good: string | undefined): readonly Member[];
  /** Whether no board could test `version`, because it gives none another pod than `good`. */
  changesNothing?(version: string, good: string | undefined): boolean;
  /** Only a DaemonSet leaves boards behind. */
  leftBehind?(failures: RolloutStatus["failures"], nowMs: number): readonly LeftBehind[];
}

/** The cached nodes and pods from which a `WorkloadView` is built. */
export interface CachedObjects {
  readonly nodes: ReadonlyMap<string, Node>;
  podsOf(owner: ApiObject): readonly Pod[];
}
