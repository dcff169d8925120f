/** Turns the planner's decision about a board's copy into changes of the board's pods (`docs/design/projects.md`). Pure. */

import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive, isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import type { BoardView } from "#controllers/daemon-set/board-view.ts";
import { findTurn, projectVersionOf, serviceOfPod } from "../../contract/projects/board-copies.ts";
import type { PlacedService, ProjectGroup, ServiceTarget } from "./project-group.ts";

export interface BoardFacts {
  /** Its `pods` are copies. */
  readonly board: BoardView;
  /** The real pods on the board. */
  readonly parts: readonly Pod[];
  /** What the planner does with the board's copy. */
  readonly decision: "remove" | "create" | undefined;
  /** Whether a pod that has failed has waited long enough to be replaced. */
  readonly mayRetry: boolean;
}

/** The changes are made in this order. */
export interface BoardChanges {
  /** The pod that gets the mark of the turn, and the pods that the mark lists. */
  readonly turn?: { readonly holder: Pod; readonly ends: readonly Pod[] };
  readonly remove?: readonly Pod[];
  readonly copy?: CopyChanges;
}

export interface CopyChanges {
  readonly version: string;
  readonly services: readonly ServiceTarget[];
  /** The pods that belong to this version from now on. The one with the mark of a turn is last. */
  readonly staying: readonly Pod[];
  /** Whether that ends the board's turn, or takes it back. */
  readonly endsTurn: boolean;
  readonly create: readonly ServiceTarget[];
}

export function planBoard(group: ProjectGroup, facts: BoardFacts): BoardChanges {
  const { board, parts, decision } = facts;
  if (decision === "remove") return beginTurn(group, facts);
  const turn = findTurn(parts);
  const [copy] = board.live;
  if (copy !== undefined) return mendCopy(group, facts, projectVersionOf(turn?.holder ?? copy) ?? "");
  // The last leader may have written only the mark.
  if (board.pods.length > 0) return { remove: turn?.ending.filter((pod) => !isTerminating(pod)) ?? [] };
  if (board.away || parts.some(isTerminating)) return {};
  const wanted = group.listServicesOn(board.target.hash, board.node) ?? [];
  if (decision === "create" && parts.every((pod) => isWanted(pod, wanted)))
    return { copy: completeCopy(board.target.hash, wanted, parts, true) };
  if (turn === undefined) return {};
  // Another version is wanted by now, for which nobody has fetched or asked. The board first returns to its old one.
  const version = projectVersionOf(turn.holder) ?? "";
  return {
    copy: { ...completeCopy(version, group.listServicesOn(version, board.node) ?? [], parts, true), create: [] },
  };
}

/** Returns the change of labels that gives the board its wanted version, if that has the same pods as the board. */
export function planJoin(
  group: ProjectGroup,
  { board, parts }: Pick<BoardFacts, "board" | "parts">,
): CopyChanges | undefined {
  if (board.updated !== undefined || board.live.length === 0 || findTurn(parts) !== undefined) return undefined;
  const wanted = group.listServicesOn(board.target.hash, board.node);
  if (wanted === undefined || !parts.every((pod) => isWanted(pod, wanted))) return undefined;
  const copy = completeCopy(board.target.hash, wanted, parts, true);
  return copy.create.length === 0 ? copy : undefined;
}

/** Lists the pods that the board's turn ends, and the services that it starts. */
export function describeTurn(
  group: ProjectGroup,
  node: Node,
  version: string,
  parts: readonly Pod[],
): { readonly ends: readonly Pod[]; readonly starts: readonly ServiceTarget[] } {
  const wanted = group.listServicesOn(version, node) ?? [];
  const staying = parts.filter((pod) => isWanted(pod, wanted));
  return {
    ends: parts.filter((pod) => !staying.includes(pod)),
    starts: completeCopy("", wanted, staying, false).create,
  };
}

function beginTurn(group: ProjectGroup, { board, parts }: BoardFacts): BoardChanges {
  const { ends } = describeTurn(group, board.node, board.target.hash, parts);
  const remove = ends.filter((pod) => !isTerminating(pod));
  // The mark must outlast the pods that end, if any pod does.
  const holder = parts.find((pod) => !ends.includes(pod)) ?? parts[0];
  const needsMark = board.placement !== "evict" && (parts.length > 1 || ends.length === 0);
  return needsMark && holder !== undefined ? { turn: { holder, ends }, remove } : { remove };
}

/** Makes a lost pod again from the version of its neighbours, and ends the pods that this version does not have. */
function mendCopy(group: ProjectGroup, { board, parts, mayRetry }: BoardFacts, version: string): BoardChanges {
  const wanted = group.listServicesOn(version, board.node);
  // Unknown is not absent: without the revision, the pods stay as they are.
  if (wanted === undefined) return {};
  const active = parts.filter(isPodActive);
  const staying = active.filter(
    (pod) =>
      isWanted(pod, wanted) &&
      active.find((other) => isWanted(other, wanted) && serviceOfPod(other) === serviceOfPod(pod)) === pod,
  );
  const failed = mayRetry ? parts.filter((pod) => isPodFinished(pod) && !isTerminating(pod)) : [];
  const copy = completeCopy(version, wanted, staying, false);
  const hasForeign = parts.some((pod) => !hasVersion(pod, wanted));
  const create =
    board.away || hasForeign ? [] : copy.create.filter(({ name }) => !parts.some((pod) => serviceOfPod(pod) === name));
  return { remove: [...active.filter((pod) => !staying.includes(pod)), ...failed], copy: { ...copy, create } };
}

function completeCopy(
  version: string,
  wanted: readonly PlacedService[],
  staying: readonly Pod[],
  endsTurn: boolean,
): CopyChanges {
  const present = new Set(staying.map(serviceOfPod));
  const services = wanted.flatMap(({ service, placement }) =>
    present.has(service.name) || (placement === "run" && service.hasTemplate) ? service : [],
  );
  const holder = findTurn(staying)?.holder;
  return {
    version,
    services,
    staying: holder === undefined ? staying : [...staying.filter((pod) => pod !== holder), holder],
    endsTurn,
    create: services.filter(({ name }) => !present.has(name)),
  };
}

function hasVersion(pod: Pod, wanted: readonly PlacedService[]): boolean {
  return wanted.some(({ service, isSameAs }) => service.name === serviceOfPod(pod) && isSameAs(versionOfPod(pod)));
}

function isWanted(pod: Pod, wanted: readonly PlacedService[]): boolean {
  return isPodActive(pod) && hasVersion(pod, wanted);
}
