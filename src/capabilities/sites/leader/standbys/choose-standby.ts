/** Chooses the standby of a pod among the boards of its site by the scheduler's rules, or explains why none fits. Pure. */

import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { StorageClass } from "#api/kinds/storage/storage-class.ts";
import { boardLabel } from "#api/volume-names.ts";
import { countCopiesOn, findClaimsProblem } from "#capabilities/volumes/contract/standby-claim-rules.ts";
import type { BoardClaim } from "#capabilities/volumes/contract/standby-claims.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import type { Filter, Placement } from "#scheduler/candidate.ts";
import { fitsOnBoard, planPlacement } from "#scheduler/plan.ts";

/** The reason of a problem that an offline board causes. That board has its own alert. */
export const offlineReason = "BoardOffline";

export const noFitReason = "NoBoardFits";

export interface Problem {
  readonly reason: string;
  readonly message: string;
}

export type Choice = { readonly board: string } | Problem;

export interface ChoiceFacts {
  /** The pod, without the volumes of `claims`. */
  readonly placement: Placement;
  /** The claims that need a copy on the standby. */
  readonly claims: readonly BoardClaim[];
  readonly classes: readonly StorageClass[];
  /** Whether the workload's template has a `nodeName`. */
  readonly isPinned: boolean;
  /** All boards of the pod's site, including its own. */
  readonly site: readonly Node[];
  /** The pods that run on the board, and the other pods for which it is the standby. */
  podsOn(board: string): readonly Pod[];
}

/** Chooses the standby. The `current` one stays as long as it fits, because it has the image and the copies. */
export function chooseStandby(facts: ChoiceFacts, current: string | undefined): Choice {
  const { placement, claims, podsOn } = facts;
  const boards = listPossibleBoards(facts);
  if ("reason" in boards) return boards;
  const fleet = boards.map((node) => ({ node, pods: podsOn(node.metadata.name) }));
  const fitting = fleet.filter((one) => fitsOnBoard(placement, one, fleet)).map(({ node }) => node.metadata.name);
  if (current !== undefined && fitting.includes(current)) return { board: current };
  const copiesMax = Math.max(0, ...fitting.map((board) => countCopiesOn(claims, board)));
  const hasMostCopies: Filter = {
    name: "most-copies",
    check: (_, { node }) => countCopiesOn(claims, node.metadata.name) >= copiesMax,
    explain: () => [],
  };
  const decision = planPlacement({ ...placement, filters: [...(placement.filters ?? []), hasMostCopies] }, fleet);
  if (decision.kind === "bind") return { board: decision.nodeName };
  const message = `no other board of the site can run the pod (${decision.message.replace(/\.$/, "")}): give one the resources, devices and labels that the pod asks for`;
  return { reason: noFitReason, message };
}

/** Lists the boards that the scheduler's rules have to judge, or returns why there are none. */
function listPossibleBoards(facts: ChoiceFacts): readonly Node[] | Problem {
  const { placement, claims, classes, isPinned, site } = facts;
  const holder = placement.pod.spec.nodeName;
  if (isPinned)
    return { reason: "PinnedToBoard", message: `the template ties the pod to ${holder}: remove its nodeName` };
  const others = site.filter(({ metadata }) => metadata.name !== holder);
  if (others.length === 0) {
    const message = `${holder} is the only board of its site: add a board there, or give another one the same label bramble.io/site`;
    return { reason: "NoOtherBoard", message };
  }
  const problems = others.map((node) => findClaimsProblem(claims, classes, node));
  const allowed = others.filter((_, index) => problems[index] === undefined);
  if (allowed.length === 0 && problems[0] !== undefined) return problems[0];
  // The board that still has the volume would take the pod back with the data from before the takeover.
  const left = claims.find(({ volume }) => volume.metadata.labels?.[boardLabel] !== holder);
  if (left !== undefined) {
    const message = `the claim ${left.claim.metadata.name} has not followed the pod to ${holder} yet: see the claim's conditions`;
    return { reason: "Preparing", message };
  }
  const online = allowed.filter(isNodeReady);
  if (online.length > 0) return online;
  return { reason: offlineReason, message: `the boards that could stand by are offline: ${formatNodeNames(allowed)}` };
}

function formatNodeNames(nodes: readonly Node[]): string {
  return formatBoardNames(nodes.map(({ metadata }) => metadata.name));
}
