/** Reads the objects, other than the workload, that show a rollout's progress. */
import { ApiError } from "../../../api/api-error.ts";
import { daemonSetResource } from "../../../api/kinds/apps/daemon-set.ts";
import { isNodeReady, nodeResource } from "../../../api/kinds/node.ts";
import { podResource } from "../../../api/kinds/pod.ts";
import { controllerOf } from "../../../api/meta/owner.ts";
import { labelSelectorText } from "../../../api/selectors/label-selector.ts";
import type { ObjectSession } from "../../../cli/objects/object-session.ts";
import type { PlainObject } from "../../../cli/objects/plain-object.ts";
import { ApiClient } from "../../../client/api-client.ts";
import { needsRolloutState } from "../contract/annotations.ts";
import { boardSteps, type NodeStep } from "../contract/board-steps.ts";
import { type RolloutStatus, rolloutStateName, rolloutStateResource } from "../contract/rollout-state.ts";

/** Returns the status of the workload's RolloutState; undefined if there is none, or the user may not read it. */
export async function readRolloutStatus(
  session: ObjectSession,
  { kind, metadata }: PlainObject,
): Promise<RolloutStatus | undefined> {
  if (!needsRolloutState({ metadata })) return undefined;
  const name = { name: rolloutStateName(kind, metadata.name ?? ""), namespace: metadata.namespace };
  const state = await unlessForbidden(new ApiClient(session.api).find(rolloutStateResource, name));
  return state && controllerOf(state)?.uid === metadata.uid ? state.status : undefined;
}

/** Returns the rollout progress on each board. Empty unless it is a DaemonSet and the user may list Nodes and pods. */
export async function readBoardSteps(
  session: ObjectSession,
  workload: PlainObject,
  status: RolloutStatus | undefined,
): Promise<readonly NodeStep[]> {
  const set = daemonSetResource.schema.safeParse(workload).data;
  if (set === undefined) return [];
  const { namespace = "", uid } = set.metadata;
  const client = new ApiClient(session.api);
  const [nodes, pods] = await Promise.all([
    unlessForbidden(client.list(nodeResource)),
    unlessForbidden(client.list(podResource, { namespace, labelSelector: labelSelectorText(set.spec.selector) })),
  ]);
  if (nodes === undefined || pods === undefined) return [];
  const own = pods.items.filter((pod) => controllerOf(pod)?.uid === uid);
  return boardSteps({ set, nodes: nodes.items, pods: own, status, isAway: (node) => !isNodeReady(node) });
}

async function unlessForbidden<T>(answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof ApiError && error.code === 403) return undefined;
    throw error;
  }
}
