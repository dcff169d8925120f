/**
 * Decides the next step of a drain (`docs/design/drains.md`). The volumes move first, one group at a time, so that each
 * application stops only for its own data. Then the other pods are evicted. Pure.
 */
import { describeDrainObstacles, planDrain } from "#api/drain-plan.ts";
import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { DataLeft, DrainOrder, DrainStatus, EvictedPod } from "#api/kinds/node-drain.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isMoveUnderWay, isStatusOf, type MoveOrder, type MoveStatus } from "#api/kinds/volume-move.ts";
import { readCopyReports } from "../../contract/copy-report.ts";
import { boardOf, type FleetState, usesClaim } from "../orders/fleet-state.ts";
import type { Facts } from "../orders/step.ts";
import { chooseMove, isTakenAlong, listVolumesOn } from "./board-volumes.ts";
import { describeVolumeLeft, listDataLeft, listPathsLeft, listPendingAsides } from "./data-left.ts";

export interface DrainFacts extends Facts {
  readonly node: Node;
  /** The data that other capabilities have on the board. */
  readonly otherDataLeft: readonly DataLeft[];
  /** The data of other capabilities about which the board has yet to answer. */
  readonly unanswered: readonly string[];
  /** The time since this leader first saw the order. */
  readonly orderedMs: number;
}

export interface MoveChange {
  readonly volume: PersistentVolume;
  /** `undefined` calls the move off. */
  readonly order: MoveOrder | undefined;
}

export interface DrainStep {
  readonly moves: readonly MoveChange[];
  readonly evict: readonly Pod[];
  readonly status: DrainStatus | undefined;
  /** Names the answer that the board owes. The status says so too. */
  readonly waitsFor?: string;
  /** The order is carried out, or void, and must be removed. */
  readonly endsOrder?: boolean;
}

interface Drain extends DrainFacts {
  readonly order: DrainOrder;
  /** With the current states of the pods and moves. */
  readonly status: DrainStatus;
  /** The board's pods, by uid. */
  readonly pods: ReadonlyMap<string, Pod>;
}

/** After these times without an answer, a drain goes on, and lists the data as possibly left. */
const silenceMsMax = { aside: 300_000, otherData: 60_000 };

export function planDrainStep(facts: DrainFacts): DrainStep {
  const { fleet, node } = facts;
  const board = node.metadata.name;
  const { drain: order, unschedulable } = node.spec;
  const known = node.status.drain;
  const ended = { moves: callOffMoves(fleet, board), evict: [], endsOrder: order !== undefined };
  if (unschedulable !== true) return { ...ended, status: undefined };
  if (order === undefined) {
    const isCalledOff = known?.phase === "Draining";
    return { ...ended, status: isCalledOff ? { ...known, phase: "Failed", message: "it was called off" } : known };
  }
  const own = fleet.pods.filter(({ spec }) => spec.nodeName === board);
  if (known?.id !== order.id) return { moves: [], evict: [], status: planStart(facts, order, own) };
  if (known.phase !== "Draining") return { ...ended, status: known };
  const pods = new Map(own.map((pod) => [pod.metadata.uid ?? "", pod]));
  const moves = followMoves(fleet, board, order, known.moves);
  const status = { ...known, moves, pods: known.pods.map((entry) => followPod(entry, pods.get(entry.uid))) };
  const drain = { ...facts, order, status, pods };
  const step = planVolumes(drain) ?? planEvictions(drain) ?? planOtherData(drain);
  if (step === undefined && listFailures(drain).length === 0) return planEnd(drain, []);
  const isLate = order.timeoutSeconds !== undefined && facts.orderedMs > order.timeoutSeconds * 1_000;
  return isLate ? planTimeout(drain) : (step ?? planEnd(drain, listFailures(drain)));
}

/** Withdraws the orders that the drain of this board has given. */
export function callOffMoves({ volumes }: FleetState, board: string): readonly MoveChange[] {
  return volumes.filter(({ spec }) => spec.move?.drain === board).map((volume) => ({ volume, order: undefined }));
}

/** Notes the pods once, because the successor of one that tolerates the cordon would be evicted again and again. */
function planStart({ fleet, node }: DrainFacts, order: DrainOrder, pods: readonly Pod[]): DrainStatus {
  const { evict, refuse } = planDrain(order.scope === "Volumes" ? [] : pods, { ...order, ignoreDaemonsets: true });
  const status = { id: order.id, moves: [], left: [...listPathsLeft(fleet, node.metadata.name)] };
  if (refuse.length > 0) return { ...status, phase: "Failed", message: describeDrainObstacles(refuse), pods: [] };
  return {
    ...status,
    phase: "Draining",
    message: "the drain has begun",
    pods: evict.map(({ metadata: { namespace = "", name, uid = "" } }) => ({ namespace, name, uid, state: "Waiting" })),
  };
}

function followPod(entry: EvictedPod, pod: Pod | undefined): EvictedPod {
  if (pod === undefined) return { ...entry, state: "Evicted", message: undefined };
  return pod.metadata.deletionTimestamp === undefined ? entry : { ...entry, state: "Evicting", message: undefined };
}

/** Updates the drain's record of its moves. A move off the board that someone else has ordered is awaited, too. */
function followMoves(fleet: FleetState, board: string, order: DrainOrder, known: readonly MoveStatus[]): MoveStatus[] {
  const keyOf = ({ id, volumes }: MoveStatus) => `${id} ${volumes[0]?.name}`;
  const stored = fleet.volumes.flatMap(({ status: { move } }) => (move?.from === board ? [move] : []));
  const current = new Map(stored.map((move) => [keyOf(move), move]));
  const added = stored
    .filter((move) => isMoveUnderWay(move) || move.id === moveIdOf(order))
    .filter((move) => !known.some((other) => keyOf(other) === keyOf(move)));
  return [...known.flatMap((move) => current.get(keyOf(move)) ?? (isMoveUnderWay(move) ? [] : move)), ...added];
}

/** Returns undefined when every volume has moved, has failed to, or has no board to go to. */
function planVolumes(drain: Drain): DrainStep | undefined {
  const { fleet, node, order, status } = drain;
  const board = node.metadata.name;
  if (order.scope === "Pods") {
    const moves = callOffMoves(fleet, board);
    return moves.length === 0 ? undefined : { moves, evict: [], status };
  }
  const ordered = fleet.volumes.filter(
    (volume) =>
      (volume.spec.move !== undefined && boardOf(volume) === board) ||
      (isMoveUnderWay(volume.status.move) && volume.status.move?.from === board),
  );
  if (ordered.length > 0) {
    const steps = ordered.map((volume) => planPodsOfMove(drain, volume));
    return { moves: steps.flatMap(({ moves }) => moves), evict: steps.flatMap(({ evict }) => evict), status };
  }
  const waiting = planAsides(drain);
  if (waiting !== undefined) return waiting;
  const tried = status.moves.filter(({ id }) => id === moveIdOf(order)).flatMap(({ volumes }) => volumes);
  const settled = [...tried.map(({ name }) => name), ...status.left.map(({ volume }) => volume)];
  for (const member of listVolumesOn(fleet, board).filter(isTakenAlong)) {
    const { volume } = member;
    if (settled.includes(volume.metadata.name)) continue;
    const destination = chooseMove(fleet, node, volume);
    if (!("to" in destination)) {
      // Notes this before any eviction: once its pods are gone, nothing shows that they are tied to the board.
      const left = [...status.left, describeVolumeLeft(fleet, node, order, member)];
      return { moves: [], evict: [], status: { ...status, left } };
    }
    // A whole drain has checked the pods already, and evicts them itself, so that their disruption budgets count.
    const isWhole = order.scope === "All";
    const move = {
      ...destination,
      id: moveIdOf(order),
      archive: "Never" as const,
      force: isWhole,
      paused: isWhole,
      drain: board,
    };
    return { moves: [{ volume, order: move }], evict: [], status };
  }
  return undefined;
}

/** Waits for former data to be put aside: it then gets a volume, which the drain takes along. A problem is an answer too. */
function planAsides(drain: Drain): DrainStep | undefined {
  const { fleet, node, status } = drain;
  const board = node.metadata.name;
  const due = listPendingAsides(fleet, board)
    .map(({ metadata }) => metadata.name)
    .filter((name) => readCopyReports(node).get(name)?.problem === undefined)
    .filter((name) => !status.left.some(({ volume }) => volume === name));
  if (due.length === 0 || !isNodeReady(node)) return undefined;
  const message = `${board} has not said whether it has put its former data aside`;
  const unknown = due.map((volume): DataLeft => ({ type: "Directory", volume, message }));
  const goOn = { moves: [], evict: [], status: { ...status, left: [...status.left, ...unknown] } };
  return awaitBoard(drain, "aside", "put former data aside") ?? goOn;
}

/** Evicts the pods of a paused move once its data is copied, and then lets it go on. */
function planPodsOfMove(drain: Drain, volume: PersistentVolume): Pick<DrainStep, "moves" | "evict"> {
  const order = volume.spec.move;
  const move = volume.status.move;
  const isWaiting = order?.paused && order.drain === drain.node.metadata.name && isStatusOf(order, move);
  if (!isWaiting || move?.phase !== "Copied") return { moves: [], evict: [] };
  const entries = drain.status.pods.filter((entry) => isPodOfMove(drain, entry, move));
  if (entries.some(({ state }) => state === "Failed")) return { moves: [{ volume, order: undefined }], evict: [] };
  if (entries.length === 0) return { moves: [{ volume, order: { ...order, paused: false } }], evict: [] };
  return { moves: [], evict: listPodsToEvict(drain, entries) };
}

/** Returns undefined when no pod is left to wait for. The pods of a failed move stay: they could start nowhere else. */
function planEvictions(drain: Drain): DrainStep | undefined {
  const { status } = drain;
  const entries = status.pods
    .filter(({ state }) => state !== "Evicted" && state !== "Failed")
    .filter((entry) => !listFailedMoves(drain).some((move) => isPodOfMove(drain, entry, move)));
  return entries.length === 0 ? undefined : { moves: [], evict: listPodsToEvict(drain, entries), status };
}

function planOtherData(drain: Drain): DrainStep | undefined {
  const { node, unanswered } = drain;
  if (unanswered.length === 0 || !isNodeReady(node) || listFailures(drain).length > 0) return undefined;
  return awaitBoard(drain, "otherData", `report ${unanswered.join(" and ")}`);
}

/** Returns undefined once the board has been silent for too long. */
function awaitBoard(drain: Drain, waitsFor: keyof typeof silenceMsMax, deed: string): DrainStep | undefined {
  if (drain.waitedMs(waitsFor) >= silenceMsMax[waitsFor]) return undefined;
  const message = `waiting for ${drain.node.metadata.name} to ${deed}`;
  return { moves: [], evict: [], status: { ...drain.status, message }, waitsFor };
}

/** Ends only after the moves have released their claims. */
function planTimeout(drain: Drain): DrainStep {
  const { fleet, node, order, status } = drain;
  const moves = callOffMoves(fleet, node.metadata.name);
  if (moves.length > 0 || status.moves.some((move) => move.id === moveIdOf(order) && isMoveUnderWay(move)))
    return { moves, evict: [], status };
  const pods = status.pods.flatMap(({ namespace, name, state, message }) => {
    if (state === "Evicting") return `${namespace}/${name} is still stopping: run drain again`;
    return state === "Blocked" ? `${namespace}/${name} cannot be evicted yet: ${message}` : [];
  });
  return planEnd(drain, [...(pods.length > 0 ? pods : ["the timeout has expired"]), ...listFailures(drain)]);
}

function planEnd({ fleet, node, otherDataLeft, order, status }: Drain, failures: readonly string[]): DrainStep {
  const current = [...listDataLeft(fleet, node, order), ...otherDataLeft];
  const keyOf = ({ volume, message }: DataLeft) => volume ?? message;
  // An earlier entry was written while the pods were there, so it has the better reason. A user may have moved a volume since.
  const earlier = status.left.filter(
    ({ volume }) => volume === undefined || current.some((one) => one.volume === volume),
  );
  const left = [...earlier, ...current.filter((entry) => !earlier.some((one) => keyOf(one) === keyOf(entry)))];
  const phase = failures.length > 0 ? "Failed" : "Drained";
  const message = (failures.length > 0 ? failures : left.map((entry) => entry.message)).join("; ");
  return { moves: [], evict: [], status: { ...status, phase, message: message || "no data is left on it", left } };
}

function listFailures(drain: Drain): readonly string[] {
  const remedy = drain.order.scope === "All" ? " (--leave-claims drains without moving claims)" : "";
  const pods = drain.status.pods.filter(({ state }) => state === "Failed");
  return [
    ...listFailedMoves(drain).map(({ message }) => `${message}${remedy}`),
    ...pods.map(({ namespace, name, message }) => `${namespace}/${name} cannot be evicted: ${message}`),
  ];
}

function listFailedMoves({ order, status }: Drain): readonly MoveStatus[] {
  return status.moves.filter(({ id, phase }) => id === moveIdOf(order) && phase === "Failed");
}

function isPodOfMove({ pods }: Drain, { uid }: EvictedPod, { namespace, volumes }: MoveStatus): boolean {
  const pod = pods.get(uid);
  return pod !== undefined && volumes.some(({ claim }) => usesClaim(pod, namespace, claim));
}

/** A board may write its Node's status, so only pods that really are on the board are looked up. */
function listPodsToEvict({ pods }: Drain, entries: readonly EvictedPod[]): readonly Pod[] {
  return entries.filter(({ state }) => state !== "Evicting").flatMap(({ uid }) => pods.get(uid) ?? []);
}

function moveIdOf({ id }: DrainOrder): string {
  return `drain-${id}`;
}

/** Says what a drain that is under way does or waits for, with the remedy. */
export function describeDrainProgress(node: Node, { pods, moves }: DrainStatus): string {
  const blocked = pods.find(({ state }) => state === "Blocked");
  if (blocked !== undefined) {
    const { namespace, name, message } = blocked;
    return `${namespace}/${name} cannot be evicted yet: ${message}. Make room for a replacement, or change the budget: see \`bramble get pdb -n ${namespace}\``;
  }
  const stopping = pods
    .filter(({ state }) => state === "Evicting")
    .map(({ namespace, name }) => `${namespace}/${name}`);
  if (stopping.length === 0) return moves.find(isMoveUnderWay)?.message ?? "the drain has begun";
  const remedy = isNodeReady(node) ? "" : `, which ${node.metadata.name} must confirm: start it, or remove the board`;
  return `waiting for the end of ${stopping.join(", ")}${remedy}`;
}
