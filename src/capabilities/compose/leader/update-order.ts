/**
 * Updates a global service on each board after the global services that it depends on. A board cannot do that itself: to
 * it, an old migration that has completed looks like the new one.
 */

import { type DaemonSet, daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { decidePlacement } from "#api/rules/daemon-set/placement.ts";
import { templateHash, versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { isSuccessorFault, type SuccessorWait } from "#api/rules/successor-wait.ts";
import { describeHindrance, listLeftBehind } from "#capabilities/rollouts/contract/left-behind.ts";
import { isNoticePod } from "#capabilities/rollouts/contract/notice-pod.ts";
import { rolloutStateResource } from "#capabilities/rollouts/contract/rollout-state.ts";
import { rolloutStateName } from "#capabilities/rollouts/contract/rollout-state-name.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import type { UpdateOrder } from "#controllers/controller-hooks.ts";
import type { FindWait } from "#controllers/daemon-set/ordered-turns.ts";
import { indexByControllerUid } from "#controllers/indexes.ts";
import { epochMs } from "#lib/dates.ts";
import { appNameLabel } from "../contract/annotations.ts";
import { type AwaitedSibling, describeState, readAwaitedSiblings } from "../contract/lifecycle.ts";
import { hasFailed, hasState } from "./starts-after.ts";

const listAwaitedKeys = (set: DaemonSet) => [
  ...new Set(readAwaitedSiblings(set).map(({ app }) => `${set.metadata.namespace}/${app}`)),
];

/** The status may lag, so it counts only once it is about the present template. */
function isUpdating({ metadata, status }: DaemonSet): boolean {
  return (
    status.observedGeneration !== metadata.generation || status.updatedNumberScheduled !== status.desiredNumberScheduled
  );
}

export function composeUpdateOrder({ informers, clock }: ControllerContext): UpdateOrder {
  const sets = informers.for(daemonSetResource);
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource).cache;
  const states = informers.for(rolloutStateResource).cache;
  const podsByController = pods.cache.indexBy(indexByControllerUid);
  const dependents = sets.cache.indexBy(listAwaitedKeys);

  function followSibling(sibling: AwaitedSibling, set: DaemonSet): FindWait {
    const own = podsByController.get(set.metadata.uid ?? "").filter((pod) => !isNoticePod(pod));
    const byBoard = Map.groupBy(own.filter(isPodActive), boardOfPod);
    const state = states.get(`${set.metadata.namespace}/${rolloutStateName(set.kind, set.metadata.name)}`);
    const behind = listLeftBehind({
      set,
      nodes: nodes.list(),
      pods: own,
      failures: state?.status.failures,
      nowMs: epochMs(clock.now()),
      isAway: (node) => !isNodeReady(node),
    });
    const hindrances = new Map(behind.filter(({ reason }) => reason !== "Pinned").map((each) => [each.board, each]));
    const othersFit = own.some((pod) => hasState(pod, sibling));
    const name = sibling.container;
    return (board): SuccessorWait | undefined => {
      const node = nodes.get(board);
      if (node === undefined || decidePlacement(set, node) !== "run") return undefined;
      const version = readBoardPins(set).get(board)?.version ?? templateHash(set);
      const pod = byBoard.get(board)?.find((each) => versionOfPod(each) === version);
      if (pod !== undefined && hasState(pod, sibling)) return undefined;
      if (hasStopOrder(set)) {
        const message = `it depends on ${name}, which is stopped: start it with \`bramble compose start\``;
        return sibling.isOptional ? undefined : { reason: "Dependency", message };
      }
      const hindrance = hindrances.get(board);
      if (hindrance === undefined && (pod === undefined || !hasFailed(pod, sibling)))
        return {
          reason: "Dependency",
          message: `each board is updated once the current version of ${describeState(name, sibling.state)} there`,
        };
      if (sibling.isOptional) return undefined;
      const trouble = hindrance === undefined ? "has failed" : `is left behind (${describeHindrance(hindrance)})`;
      const message = `it depends on ${name}, which ${trouble} on ${board}: look at that service first`;
      return { reason: "DependencyFailed", message, othersFit };
    };
  }

  function waitsOf(set: DaemonSet): FindWait {
    // Most plans have no outdated board, and ask nothing.
    let finders: readonly FindWait[] | undefined;
    return (board) => {
      finders ??= readAwaitedSiblings(set).flatMap((sibling) => {
        const other = sets.cache.get(`${set.metadata.namespace}/${sibling.app}`);
        return other === undefined || other === set ? [] : followSibling(sibling, other);
      });
      const waits = finders.flatMap((find) => find(board) ?? []);
      return waits.find(isSuccessorFault) ?? waits[0];
    };
  }

  const listUpdatingDependents = ({ metadata }: ApiObject) =>
    dependents.get(`${metadata.namespace}/${metadata.labels?.[appNameLabel]}`).filter(isUpdating).map(objectKey);
  return {
    waitsOf,
    watches: [
      watch(sets, ({ object }) => listUpdatingDependents(object)),
      watch(pods, ({ object }) => listUpdatingDependents(object)),
    ],
  };
}
