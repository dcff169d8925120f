/** Finds out whether an evicted pod would be replaced on another board. */
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { jobResource } from "#api/kinds/batch/job.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { indexByClaimKey, indexByNodeName } from "#controllers/indexes.ts";
import type { Candidate, Placement } from "#scheduler/candidate.ts";
import { planPlacement } from "#scheduler/plan.ts";
import { planPreemption } from "#scheduler/preemption.ts";
import type { SchedulerPlugin } from "#scheduler/scheduler-plugin.ts";

/** How long room is set aside for the replacement of an evicted pod. By then the scheduler has bound it. */
const reservedMs = 10_000;

interface Reservation {
  readonly pod: Pod;
  readonly board: string;
  readonly untilMs: number;
}

/**
 * Returns a function that gives the reason why a pod would not be replaced outside the `excluded` boards. If it would
 * be, the function returns undefined and counts its room as taken, so that one free place does not evict many pods.
 */
export function createReplacementCheck(
  { informers, clock }: ControllerContext,
  plugins: () => readonly SchedulerPlugin[],
): (pod: Pod, excluded: readonly Node[]) => string | undefined {
  const nodes = informers.for(nodeResource).cache;
  const claims = informers.for(persistentVolumeClaimResource).cache;
  const volumes = informers.for(persistentVolumeResource).cache;
  const namespaces = informers.for(namespaceResource).cache;
  const replicaSets = informers.for(replicaSetResource).cache;
  const jobs = informers.for(jobResource).cache;
  const podsByBoard = informers.for(podResource).cache.indexBy(indexByNodeName);
  let reservations: readonly Reservation[] = [];

  function findOwnerObstacle(pod: Pod): string | undefined {
    const owner = controllerOf(pod);
    if (owner === undefined) return "no controller would create it again";
    if (owner.kind === "StatefulSet") return "its StatefulSet replaces it only after its board has stopped it";
    const owners = owner.kind === "Job" ? jobs : replicaSets;
    const template = owners.get(`${pod.metadata.namespace}/${owner.name}`)?.spec.template;
    return template?.spec.nodeName === undefined ? undefined : "its template names this board";
  }

  function buildPlacement(pod: Pod): Placement {
    return {
      pod,
      volumes: indexByClaimKey(pod).flatMap((key) => volumeOfClaim(claims.get(key), (name) => volumes.get(name)) ?? []),
      namespaceLabels: (name) => namespaces.get(name)?.metadata.labels,
      filters: plugins().flatMap((plugin) => plugin.filterFor?.(pod) ?? []),
    };
  }

  function buildCandidate(node: Node): Candidate {
    const { name } = node.metadata;
    const expected = reservations.filter(({ board }) => board === name).map(({ pod }) => pod);
    return { node, pods: [...podsByBoard.get(name).filter((pod) => !isPodFinished(pod)), ...expected] };
  }

  return (pod, excluded) => {
    const obstacle = findOwnerObstacle(pod);
    if (obstacle !== undefined) return obstacle;
    const nowMs = clock.monotonicMs();
    reservations = reservations.filter((each) => each.untilMs > nowMs && each.pod.metadata.uid !== pod.metadata.uid);
    const placement = buildPlacement(pod);
    const fleet = nodes
      .list()
      .filter((node) => !excluded.includes(node))
      .map(buildCandidate);
    const decision = planPlacement(placement, fleet);
    const board = decision.kind === "bind" ? decision.nodeName : planPreemption(placement, fleet, [])?.nodeName;
    if (board === undefined) return "no other board could run it";
    reservations = [...reservations, { pod, board, untilMs: nowMs + reservedMs }];
    return undefined;
  };
}
