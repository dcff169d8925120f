/** Computes the status of a StatefulSet, which `kubectl rollout status` and autoscalers read. */
import type { StatefulSet } from "#api/kinds/apps/stateful-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodReady, isTerminating } from "#api/kinds/pod-state.ts";
import { withBoardsReachedCondition } from "../boards-reached.ts";
import { listFailedAway } from "../unready-pods.ts";
import { revisionLabel } from "./identity.ts";
import { type Members, type MembersSnapshot, readPodStates } from "./members.ts";
import { isOutdated, listPlaces } from "./rollout.ts";

export interface StatusSnapshot extends MembersSnapshot {
  /** The names of the current revision and of the update revision. */
  readonly current: string;
  readonly update: string;
  readonly collisions: number;
}

export function statefulSetStatus(snapshot: StatusSnapshot): StatefulSet["status"] {
  const { set, pods, current, update, collisions, nowMs } = snapshot;
  const members = readPodStates(snapshot);
  const ofRevision = (name: string) => pods.filter((pod) => !isTerminating(pod) && revisionOf(pod) === name).length;
  const available = Array.from(members.byOrdinal.values()).filter(({ availableInMs }) => availableInMs === 0);
  const status = {
    observedGeneration: set.metadata.generation ?? 0,
    replicas: pods.length,
    readyReplicas: pods.filter(isPodReady).length,
    availableReplicas: available.length,
    currentReplicas: ofRevision(current),
    updatedReplicas: ofRevision(update),
    currentRevision: current,
    updateRevision: update,
    collisionCount: Math.max(collisions, set.status.collisionCount ?? 0),
  };
  const conditions = withBoardsReachedCondition(set.status.conditions, unreachedBoards(snapshot, members), nowMs);
  const isComplete = [status.replicas, status.updatedReplicas, status.readyReplicas].every(
    (count) => count === set.spec.replicas,
  );
  return {
    ...status,
    ...(isComplete &&
      set.spec.updateStrategy.type === "RollingUpdate" && {
        currentRevision: update,
        currentReplicas: status.updatedReplicas,
      }),
    ...(conditions !== undefined && { conditions }),
  };
}

/** Boards whose pods have not been updated. */
function unreachedBoards({ set, update, nowMs }: StatusSnapshot, members: Members) {
  const { byOrdinal, timeoutMs } = members;
  const places = set.spec.updateStrategy.type === "RollingUpdate" ? listPlaces(members, () => update) : [];
  const failed = new Set(listFailedAway(places, nowMs).flatMap(({ updated }) => updated?.spec.nodeName ?? []));
  const unreached = Array.from(byOrdinal.values()).filter(
    (member) => member.isAway && (member.isAwaited || isOutdated(set, update, member)),
  );
  const boards = (isAwaited: boolean) =>
    Array.from(
      new Set(unreached.filter((each) => each.isAwaited === isAwaited).map(({ pod }) => pod.spec.nodeName ?? "")),
    );
  return { awaited: boards(true), failed: Array.from(failed), pending: boards(false), timeoutMs };
}

function revisionOf({ metadata }: Pod): string | undefined {
  return metadata.labels?.[revisionLabel];
}
