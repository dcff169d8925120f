/** Reads the facts of an operation, and carries out its next step. The leader does that, or a command in its place. */

import type { HoldOwner, OperationStatus } from "#api/kinds/claim-operation.ts";
import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { find, list, patch, type RequestSession } from "#api/typed-requests.ts";
import { boardLabel, holdAnnotation } from "#api/volume-names.ts";
import { unreachable } from "#lib/assert.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import type { Stopwatch } from "#lib/stopwatch.ts";
import { assignVolume, isRefusal } from "../claim-operations.ts";
import { checkPods, deletePod, listPodsUsingClaims } from "../claim-pods.ts";
import {
  beginWithAnnotation,
  restoredAnnotation,
  restoreFailureAnnotation,
  restoreFromAnnotation,
} from "../volume-names.ts";
import { writeHold } from "./claim-holds.ts";
import {
  formatOwnReason,
  isUnanswered,
  type Operation,
  type OperationAction,
  type OperationFacts,
  type OperationMember,
} from "./operation-facts.ts";
import { isChanged } from "./plan-data.ts";
import { planOperation } from "./plan-operation.ts";
import { formatRestoreReason, readHold } from "./released-holds.ts";

export interface OperationPorts {
  readonly session: RequestSession;
  readonly stopwatch: Stopwatch;
  /** Moves the directory of a volume that has left the board to its trash. Never rejects. */
  removeOld(volume: string, board: string): Promise<void>;
  /** Replaces a volume's content with that of another one on the same board. Only the leader undoes, and has this. */
  copyVolume?(source: string, target: string, board: string): Promise<void>;
}

const noRequest = { [restoreFromAnnotation]: null, [restoreFailureAnnotation]: null };

/** Returns the next status. A refusal becomes part of it; other errors are thrown, and the step can be repeated. */
export async function stepOperation(ports: OperationPorts, operation: Operation): Promise<OperationStatus> {
  const facts = await readFacts(ports, operation);
  const { actions, status } = planOperation(facts);
  for (const action of actions) {
    try {
      await carryOut(ports, facts, action);
    } catch (thrown) {
      const refused = isRefusal(thrown) ? noteRefusal(facts, action, messageOf(thrown)) : undefined;
      if (refused === undefined) throw thrown;
      return refused;
    }
  }
  return status;
}

function noteRefusal(
  { status }: OperationFacts,
  action: OperationAction,
  message: string,
): OperationStatus | undefined {
  if (status.phase === "Holding" || status.phase === "Stopping" || action.type === "assign")
    return { ...status, phase: "Cancelling", message };
  if (action.type !== "askForData" && action.type !== "askForFormerData") return undefined;
  const state = action.type === "askForData" ? "Failed" : "Done";
  const { name } = action.member.wanted;
  return { ...status, claims: status.claims.map((one) => (one.name === name ? { ...one, state, message } : one)) };
}

/** Asks the API and no cache: a pod that was created just before a hold must be among those that stop. */
async function readFacts({ session, stopwatch }: OperationPorts, operation: Operation): Promise<OperationFacts> {
  const { namespace, order, status } = operation;
  const claims = await list(session, persistentVolumeClaimResource, {}, namespace);
  const members: OperationMember[] = [];
  for (const wanted of order.claims) {
    const claim = claims.find(({ metadata }) => metadata.name === wanted.name);
    const progress = status.claims.find(({ name }) => name === wanted.name);
    if (claim === undefined || progress === undefined) continue;
    const { volumeName } = claim.spec;
    const named = volumeName === undefined ? undefined : await find(session, persistentVolumeResource, volumeName);
    members.push({ wanted, progress, claim, volume: volumeOfClaim(claim, () => named) });
  }
  const boards = members.flatMap(({ progress, volume }) => [progress.from, volume?.metadata.labels?.[boardLabel]]);
  const nodes = new Map<string, Node>();
  for (const name of new Set(boards.filter((board) => board !== undefined))) {
    const node = await find(session, nodeResource, name);
    if (node !== undefined) nodes.set(name, node);
  }
  // The pods of a claim without a volume wait already.
  const used = members.flatMap(({ claim, volume }) => (volume === undefined ? [] : [claim]));
  const needsPods = used.length > 0 && (status.phase === "Holding" || status.phase === "Stopping");
  return {
    ...operation,
    members,
    claims,
    nodes,
    pods: needsPods ? await listPodsUsingClaims(session, ...used) : [],
    unchangedMs: stopwatch.unchangedMs("status", status),
    silentMs: stopwatch.unchangedMs("command", [order.id, order.command]),
  };
}

async function carryOut(ports: OperationPorts, facts: OperationFacts, action: OperationAction): Promise<void> {
  const { session } = ports;
  const { order } = facts;
  if ("pods" in action)
    return action.type === "checkPods" ? checkPods(session, action.pods, order) : stopPods(session, action.pods, order);
  const { member } = action;
  const { claim, volume, wanted, progress } = member;
  const owner = buildOwner(facts, member);
  switch (action.type) {
    case "hold": {
      const results = order.action === "RestoreBackup" ? { [restoredAnnotation]: null } : {};
      return writeHold(session, claim, owner, { ...noRequest, ...results });
    }
    case "mark":
      return writeHold(session, claim, {
        ...owner,
        text: readHold(claim)?.text ?? owner.text,
        problem: action.problem,
      });
    case "release":
      return writeHold(session, claim, undefined);
    case "giveBack":
      // A claim that has got the chosen data no longer waits for any other.
      if (isChanged(member)) return writeHold(session, claim, undefined);
      return writeHold(session, claim, progress.earlierOwner, progress.earlierAnnotations);
    case "assign":
      return volume && wanted.board ? assignVolume(session, volume, wanted.board) : undefined;
    case "assignBack":
      return volume && progress.from ? assignVolume(session, volume, progress.from) : undefined;
    case "removeOld":
      return volume && progress.from ? ports.removeOld(volume.metadata.name, progress.from) : undefined;
    case "askForData":
      return askForData(session, member, owner);
    case "askForFormerData":
      return askForFormerData(ports, facts, member);
    case "withdraw":
      if (order.action === "RestoreBackup") return writeHold(session, claim, owner, noRequest);
      return withdrawDirectory(session, member);
    default:
      return unreachable(action);
  }
}

function buildOwner(facts: OperationFacts, member: OperationMember): HoldOwner {
  const { id, by, since, claims } = facts.order;
  const group = facts.isStored ? claims.map(({ name }) => name) : undefined;
  const aside = isUnanswered(facts, member) ? member.claim.spec.hold?.aside : undefined;
  return { id, by, since, text: formatOwnReason(facts, member.wanted), claims: group, aside };
}

async function stopPods(session: RequestSession, pods: readonly Pod[], { force }: { readonly force: boolean }) {
  for (const pod of pods) {
    const { nodeName } = pod.spec;
    const node = force && nodeName !== undefined ? await find(session, nodeResource, nodeName) : undefined;
    const isAway = node !== undefined && !isNodeReady(node);
    const isStopping = isAway ? pod.metadata.deletionGracePeriodSeconds === 0 : pod.metadata.deletionTimestamp;
    if (!isStopping) await deletePod(session, pod, isAway);
  }
}

async function askForData(session: RequestSession, { claim, volume, wanted }: OperationMember, owner: HoldOwner) {
  const { directory, schedule = "", backup = "" } = wanted;
  const text = formatRestoreReason({ schedule, backup });
  // The request outlasts the operation, and the leader releases this claim when it has its data.
  if (volume === undefined) return writeHold(session, claim, undefined, { [holdAnnotation]: text });
  const board = wanted.board ?? volume.metadata.labels?.[boardLabel] ?? "";
  if (directory !== undefined) return assignVolume(session, volume, board, { [beginWithAnnotation]: directory });
  if (wanted.board !== undefined) await assignVolume(session, volume, board);
  return writeHold(session, claim, { ...owner, text }, noRequest);
}

async function askForFormerData(ports: OperationPorts, { order, namespace }: OperationFacts, member: OperationMember) {
  const { volume, progress } = member;
  const { from = "", former = "" } = progress;
  if (volume === undefined) throw new UsageError(`${progress.name} has no volume`);
  if (order.action === "UseDirectory")
    return assignVolume(ports.session, volume, from, { [beginWithAnnotation]: former });
  const aside = await find(ports.session, persistentVolumeResource, former);
  if (aside?.spec.claimRef?.namespace !== namespace)
    throw new UsageError(`the volume with the former data of ${progress.name} is gone`);
  return ports.copyVolume?.(former, volume.metadata.name, volume.metadata.labels?.[boardLabel] ?? from);
}

async function withdrawDirectory(session: RequestSession, { volume, wanted, progress }: OperationMember) {
  const asked = volume?.metadata.annotations?.[beginWithAnnotation];
  if (volume === undefined || asked === undefined || ![wanted.directory, progress.former].includes(asked)) return;
  const body = { metadata: { annotations: { [beginWithAnnotation]: null } } };
  await patch(session, persistentVolumeResource, volume.metadata, body);
}
