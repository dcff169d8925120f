/** How far a DaemonSet's rollout is on each board, for `bramble rollout status` and the dashboard. Pure. */
import type { DaemonSet } from "../../../api/kinds/apps/daemon-set.ts";
import type { Node } from "../../../api/kinds/node.ts";
import type { Pod } from "../../../api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "../../../api/kinds/pod-state.ts";
import { isConditionTrue } from "../../../api/meta/condition.ts";
import { decidePlacement } from "../../../api/rules/daemon-set/placement.ts";
import { templateHash, versionOfPod } from "../../../api/rules/daemon-set/template-hash.ts";
import type { BoardStep } from "../../../protocol/telemetry/workload-telemetry.ts";
import { announcedVersion, readNextVersionReadiness } from "./next-version.ts";
import type { RolloutStatus } from "./rollout-state.ts";

export interface Steps {
  readonly set: DaemonSet;
  readonly nodes: readonly Node[];
  /** The pods that the DaemonSet controls. */
  readonly pods: readonly Pod[];
  /** The status of the DaemonSet's RolloutState, if it has one. */
  readonly status: RolloutStatus | undefined;
  isAway(node: Node): boolean;
}

export interface NodeStep {
  readonly node: string;
  readonly step: BoardStep;
  readonly why?: string;
}

/** Returns the rollout step of each board that should run the pod, sorted by board name. */
export function boardSteps({ set, nodes, pods, status, isAway }: Steps): readonly NodeStep[] {
  const version = templateHash(set);
  const byBoard = Map.groupBy(pods, ({ spec }) => spec.nodeName);
  const known = status?.version === version ? status : undefined;
  const failures = new Map(known?.failures?.filter(({ returnsTo }) => returnsTo).map((each) => [each.member, each]));
  const hasStages = known !== undefined && known.good !== undefined && known.good !== version;
  const admitted = new Set(known?.stages?.flatMap(({ members = [] }) => members));
  return nodes
    .filter((node) => decidePlacement(set, node) === "run")
    .map((node): NodeStep => {
      const { name } = node.metadata;
      const own = byBoard.get(name) ?? [];
      const failure = failures.get(name);
      if (failure !== undefined && (failure.version === version || known?.phase === "Undone")) {
        const isBack = own.some((pod) => hasReadyContainers(pod) && versionOfPod(pod) !== failure.version);
        return { node: name, step: isBack ? "gone back" : "switching", why: failure.cause };
      }
      if (own.some((pod) => hasReadyContainers(pod) && versionOfPod(pod) === version))
        return { node: name, step: "done" };
      if (isAway(node)) return { node: name, step: "owed" };
      if (hasStages && !admitted.has(name)) return { node: name, step: "waiting", why: "its stage has not begun" };
      return { node: name, ...stepFromPods(own, version) };
    })
    .sort((one, other) => (one.node < other.node ? -1 : 1));
}

/** Whether the pod's containers are ready. Ignores `Ready`, which is always false on a disconnected board. */
function hasReadyContainers(pod: Pod): boolean {
  return !isTerminating(pod) && isConditionTrue(pod.status.conditions, "ContainersReady");
}

function stepFromPods(pods: readonly Pod[], version: string): Omit<NodeStep, "node"> {
  const live = pods.filter((pod) => !isTerminating(pod) && !isPodFinished(pod));
  const current = live.find((pod) => versionOfPod(pod) === version);
  if (current !== undefined || live.length === 0) {
    const { initContainerStatuses = [], containerStatuses = [] } = current?.status ?? {};
    const waits = [...initContainerStatuses, ...containerStatuses].map(({ state }) => state.waiting);
    const why = waits.find((waiting) => waiting?.message !== undefined)?.reason;
    return { step: "switching", ...(why !== undefined && { why }) };
  }
  const announced = live.find((pod) => announcedVersion(pod)?.version === version);
  if (announced === undefined) return { step: "waiting" };
  const answer = readNextVersionReadiness(announced, version);
  if (answer === undefined || answer.reason === "Fetching") return { step: "fetching" };
  if (answer.reason === "Ready") return { step: "waiting", why: "it has the images, and waits for its turn" };
  return { step: answer.reason.startsWith("Fetch") ? "fetching" : "waiting", why: answer.message };
}
