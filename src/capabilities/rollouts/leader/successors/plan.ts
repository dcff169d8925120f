/** Decides whether an old pod must wait for its successor: for a board that takes it, or for its images. Pure. */
import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { PodSpec } from "#api/kinds/pod-spec.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { hashLabel } from "#api/rules/daemon-set/template-hash.ts";
import { imageUsesOf } from "#api/rules/images/pod-images.ts";
import { matchesNodeSelectorAndAffinity } from "#api/rules/scheduling/node-affinity.ts";
import { findShortages } from "#api/rules/scheduling/shortages.ts";
import { isCordonedFor, untoleratedTaints } from "#api/rules/scheduling/taints.ts";
import type { SuccessorWait } from "#api/rules/successor-wait.ts";
import { isVolumeReachable } from "#api/rules/volumes/volume-board.ts";
import type { NextVersion } from "#capabilities/images/contract/announced-version.ts";
import { acceptsAnyArchitecture } from "#capabilities/images/contract/architectures.ts";
import type { Replacement } from "#controllers/replacement.ts";
import { readNextVersionReadiness } from "../../contract/next-version.ts";
import { boardAcceptsPod, isTiedToBoard } from "../stages/on-boards.ts";

export interface FetchPlan {
  /** The announcement that the old pod should have. */
  readonly announcement?: NextVersion;
  /** Absent if the old pod may end. */
  readonly wait?: SuccessorWait;
}

/**
 * Decides which board is asked to fetch the images, and what its answer means for the old pod. `next` is the successor
 * as admission has returned it, with its defaults and its service account's pull Secrets.
 */
export function planFetch({ old, next, version }: Replacement, nodes: readonly Node[]): FetchPlan {
  const board = old.spec.nodeName;
  const node = nodes.find(({ metadata }) => metadata.name === board);
  if (node === undefined || !boardAcceptsPod(node, next.spec)) return {};
  const announcement = buildAnnouncement(next, version);
  const answer = readNextVersionReadiness(old, version);
  if (answer?.reason === "Ready") return { announcement };
  if (!isNodeReady(node)) {
    const canMove =
      !isTiedToBoard(next.spec) && nodes.some((one) => isNodeReady(one) && boardAcceptsPod(one, next.spec));
    const message = `${board} is offline, and fetches the new images when it returns`;
    return canMove ? {} : { wait: { reason: "BoardOffline", message } };
  }
  if (answer?.reason === "FetchFailed" || answer?.reason === "FetchDelayed") {
    const message = `${board} cannot fetch the new images: ${answer.message}`;
    return { announcement, wait: { reason: answer.reason, message } };
  }
  return { announcement, wait: { reason: "Fetching", message: `${board} has yet to fetch the new images` } };
}

function buildAnnouncement(next: Pod, version: string): NextVersion {
  return {
    version,
    images: imageUsesOf(next),
    pullSecrets: (next.spec.imagePullSecrets ?? []).flatMap(({ name }) => name ?? []),
    ...(acceptsAnyArchitecture(next) && { anyArchitecture: true }),
    successor: { controllerUID: controllerOf(next)?.uid ?? "", revision: next.metadata.labels?.[hashLabel] ?? "" },
  };
}

/**
 * Explains why the scheduler could not place a pod, whatever the boards' load. Returns the cause and the remedy; undefined
 * if a board takes the pod. `volumes` are those of its bound claims.
 */
export function explainNoBoard(
  spec: PodSpec,
  volumes: readonly PersistentVolume[],
  nodes: readonly Node[],
): string | undefined {
  const chosen = nodes.filter((node) =>
    spec.nodeName === undefined ? matchesNodeSelectorAndAffinity(spec, node) : spec.nodeName === node.metadata.name,
  );
  const withData = chosen.filter((node) => volumes.every((volume) => isVolumeReachable(volume, node)));
  // A template that leaves the board of its data is the first step of a move.
  const candidates = withData.length > 0 ? withData : chosen;
  if (candidates.some((node) => boardAcceptsPod(node, spec))) return undefined;
  const [first] = candidates.toSorted((one, other) => one.metadata.name.localeCompare(other.metadata.name));
  if (first === undefined)
    return "no board has the name or the labels that the new pod asks for: correct its template, or label a board";
  const { name } = first.metadata;
  if (isCordonedFor(spec.tolerations, first))
    return `no board takes the new pod, and ${name} is cordoned: run \`bramble uncordon ${name}\``;
  const keys = untoleratedTaints(spec.tolerations, first.spec.taints).map(({ key }) => key);
  return `no board takes the new pod, and ${name} has the taint ${keys.join(", ")}: see \`bramble describe node ${name}\`, or add a toleration`;
}

/**
 * Explains why a DaemonSet's next pod would not fit on its board; undefined if it would. `pods` are the board's. The
 * DaemonSet's own make room, and so do those that the scheduler would preempt.
 */
export function explainNoRoom(old: Pod, next: Pod, node: Node, pods: readonly Pod[]): string | undefined {
  const { name } = node.metadata;
  const { priority = 0, preemptionPolicy } = next.spec;
  const stays = (pod: Pod) =>
    isPodActive(pod) &&
    controllerOf(pod)?.uid !== controllerOf(old)?.uid &&
    (preemptionPolicy === "Never" || (pod.spec.priority ?? 0) >= priority);
  const [shortage] = findShortages(next, node, pods.filter(stays));
  if (shortage === undefined) return undefined;
  if (shortage.capacity === 0)
    return `${name} has no ${shortage.name}: add it to the board, or give the template a nodeSelector that leaves the board out`;
  return shortage.requested > shortage.capacity
    ? `${name} has less ${shortage.name} than the new pod requests: request less, or give the template a nodeSelector that leaves the board out`
    : `other pods leave too little ${shortage.name} on ${name} for the new pod: request less, or move one of them`;
}
