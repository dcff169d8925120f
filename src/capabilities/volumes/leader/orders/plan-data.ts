/** Plans the phase in which the claims of an operation get their data, or get their former data back. Pure. */

import type { ClaimProgress } from "#api/kinds/claim-operation.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { sameJson } from "#lib/same-json.ts";
import { formatOperationCommand, formatReleaseCommand, holdReasons, readHold } from "../../contract/claim-holds.ts";
import { beginWithAnnotation, restoredAnnotation, restoreFailureAnnotation } from "../../contract/volume-names.ts";
import { volumeReportOf } from "../../contract/volume-report.ts";
import { boardOf, findNode } from "./fleet-state.ts";
import {
  hold,
  isChanged,
  isUnanswered,
  listEarlierData,
  type Operation,
  type OperationMember,
  type OperationStep,
  withdrawDirectory,
  withProgress,
} from "./operation.ts";
import { advance, cancel, type Deed, isHeld, joinNames } from "./step.ts";

/** A board only renames directories. After this time the result is unknown, and the claims stay held. */
const answerMsMax = 180_000;

/** A board reports a directory some seconds after it has put it away. */
const reportMsMax = 60_000;

interface MemberStep {
  readonly progress: ClaimProgress;
  readonly deeds?: readonly Deed[];
  /** The claim's state if one of the deeds is refused. */
  readonly refused?: "Failed" | "Done";
}

type BoundMember = OperationMember & { readonly volume: PersistentVolume };

export function planData(operation: Operation): OperationStep {
  const { order, status, members } = operation;
  // Without its volume, nothing tells which data the claim has.
  const lost = members.find(
    ({ claim, volume, progress }) => !volume && claim.spec.volumeName !== undefined && progress.state !== "HandedOver",
  );
  if (lost !== undefined) return halt(operation, `the volume of ${lost.wanted.name} is gone`, true);
  const isUndoing = order.undo || hasBegunUndo(operation);
  const isRetry = order.attempt !== status.attempt;
  const steps = members.map((member) => ({ ...planMember(operation, member, isUndoing, isRetry), member }));
  const actions = steps.flatMap(({ deeds = [], refused: state, member }) => {
    const refusal = state && {
      ifRefused: (message: string) => withProgress(status, { ...member.progress, state, message }),
    };
    return deeds.map((deed) => ({ ...deed, ...refusal }));
  });
  const claims = steps.map(({ progress }) => progress);
  const hasAdvanced = steps.some(({ member, progress }) => progress !== member.progress);
  if (isRetry || hasAdvanced || actions.length > 0) {
    const message = `${isUndoing ? "bringing back" : "replacing"} the data of ${joinNames(claims)}`;
    return advance(operation, { phase: "Acting", message, attempt: order.attempt, claims }, actions);
  }
  return isUndoing ? judgeReturn(operation) : judgeFill(operation);
}

function planMember(operation: Operation, member: OperationMember, isUndoing: boolean, isRetry: boolean): MemberStep {
  const { claim, volume, progress } = member;
  if (progress.state === "HandedOver" || (volume === undefined && isUndoing)) return { progress };
  if (volume !== undefined) return (isUndoing ? planReturn : planFill)(operation, { ...member, volume }, isRetry);
  // Its first pod gives it a volume, and the scheduler places no pod while the other claims are held. So the request
  // outlasts the operation, and the leader releases this claim when it has its data.
  const deeds = [{ type: "setHold", claim, hold: requestBackup(member) } as const];
  return { progress: { ...progress, state: "HandedOver" }, deeds, refused: "Failed" };
}

function planFill(operation: Operation, member: BoundMember, isRetry: boolean): MemberStep {
  const { progress, wanted } = member;
  const { state } = progress;
  // A directory's request is withdrawn after its answer is saved: without the request, a failure would look like a success.
  if (state === "Done") return { progress, deeds: withdrawDirectory(member) };
  const ask = askForData(operation, member, { ...progress, state: "Asked" });
  if (operation.order.action === "RestoreBackup") {
    const answer = readBackupAnswer(member);
    if (answer?.state === "Done") return { progress: { ...progress, ...answer } };
    if (state === "Waiting") return ask;
    if (state === "Failed" && isRetry)
      return { progress: { ...progress, state: "Waiting" }, deeds: [hold(operation, member)] };
    const answered = { ...progress, ...answer };
    return { progress: sameJson(answered, progress) ? progress : answered };
  }
  if (state === "Failed")
    return isRetry ? { progress: { ...progress, state: "Waiting" } } : { progress, deeds: withdrawDirectory(member) };
  const answer = readBoardAnswer(operation, member, wanted.directory);
  if (state === "Asked") return answer === undefined ? { progress } : { progress: { ...progress, ...answer } };
  // The answer to an earlier request for this directory stays until the board has seen that request's end.
  return isOldFailure(operation, member, wanted.directory) ? { progress } : ask;
}

function requestBackup({ wanted: { schedule = "", backup = "" } }: OperationMember) {
  return holdReasons.restoreBackup({ schedule, backup });
}

function askForData(operation: Operation, member: BoundMember, progress: ClaimProgress): MemberStep {
  const { volume, wanted } = member;
  const assign = { type: "assign", volume, board: wanted.board ?? boardOf(volume) ?? "" } as const;
  const deeds =
    wanted.directory === undefined
      ? [...(wanted.board === undefined ? [] : [assign]), hold(operation, member, requestBackup(member))]
      : [{ ...assign, annotations: { [beginWithAnnotation]: wanted.directory } }];
  return { progress, deeds, refused: "Failed" };
}

type Answer = { readonly state: "Done" | "Failed"; readonly message: string | undefined };

/** The hold has removed earlier results, so any result is this operation's. The leader keeps trying after a failure. */
function readBackupAnswer({ claim, progress }: OperationMember): Answer | undefined {
  const { [restoredAnnotation]: restored, [restoreFailureAnnotation]: failure } = claim.metadata.annotations ?? {};
  if (restored !== undefined) return { state: "Done", message: restored };
  if (failure === undefined || progress.state === "Waiting") return undefined;
  return { state: "Failed", message: `the claim ${progress.name} is not restored: ${failure}` };
}

function readBoardAnswer(operation: Operation, member: BoundMember, id: string | undefined): Answer | undefined {
  const { volume, wanted } = member;
  // The leader removes the request once the board is done.
  if (volume.metadata.annotations?.[beginWithAnnotation] === undefined) return { state: "Done", message: undefined };
  const answer = findBegun(operation, member, id);
  if (answer?.problem === undefined) return answer && { state: "Done", message: undefined };
  return { state: "Failed", message: `${boardOf(volume)} cannot do that for ${wanted.name}: ${answer.problem}` };
}

function findBegun({ fleet }: Operation, { volume }: BoundMember, id: string | undefined) {
  const node = findNode(fleet, boardOf(volume) ?? "");
  return node && volumeReportOf(node)?.begun.find((each) => each.volume === volume.metadata.name && each.id === id);
}

function isOldFailure(operation: Operation, member: BoundMember, id: string | undefined): boolean {
  const isAsked = member.volume.metadata.annotations?.[beginWithAnnotation] === id;
  return !isAsked && findBegun(operation, member, id)?.problem !== undefined;
}

function judgeFill(operation: Operation): OperationStep {
  const { order, status, members } = operation;
  const pending = status.claims.filter(({ state }) => state === "Waiting" || state === "Asked");
  if (pending.length > 0) return awaitAnswers(operation, pending);
  const failure = status.claims.find(({ state }) => state === "Failed")?.message;
  if (failure === undefined) {
    const message = `${joinNames(order.claims)} ${order.claims.length === 1 ? "has its" : "have their"} data`;
    return advance(operation, { phase: "Releasing", message });
  }
  const changed = members.filter(isChanged).map(({ wanted }) => wanted);
  if (changed.length > 0) return halt(operation, `${failure}; but ${joinNames(changed)} has got its data already`);
  const unanswered = members.filter((member) => isUnanswered(operation, member)).map(({ wanted }) => wanted);
  if (unanswered.length > 0)
    return halt(operation, `${failure}; but ${joinNames(unanswered)} may have got its data already`);
  if (order.command !== undefined)
    return halt(operation, `${failure}; but other data of the same pods is restored already`);
  if (isOfLostBoard(operation)) return halt(operation, failure);
  // The leader keeps trying a backup. If a board is allowed to put it in place just now, the withdrawal is a conflict.
  const actions = members.filter(asksForBackup).map((member) => hold(operation, member));
  return { ...cancel(operation, failure), actions };
}

function asksForBackup({ claim }: OperationMember): boolean {
  return readHold(claim)?.purpose?.type === "restoreBackup";
}

/** Such a claim has no data to go on with. */
function isOfLostBoard({ order }: Operation): boolean {
  return order.action === "RestoreBackup" && order.claims.some(({ board }) => board !== undefined);
}

function awaitAnswers(operation: Operation, pending: readonly ClaimProgress[]): OperationStep {
  const { order, status } = operation;
  const isLate = status.phase === "Halted" || operation.waitedMs("boards") > answerMsMax;
  // A backup takes as long as its data needs.
  if (!isLate || (order.action === "RestoreBackup" && !order.undo))
    return { ...mark(operation, undefined), waitsFor: "boards" };
  const cause = `the board of ${joinNames(pending)} has not finished, but may have changed its data already`;
  return halt(operation, `${cause}: check that it is online`);
}

function planReturn(operation: Operation, member: BoundMember, isRetry: boolean): MemberStep {
  const { progress } = member;
  const { state, former } = progress;
  const isBackup = operation.order.action === "RestoreBackup";
  if (state === "Returned") return { progress, deeds: withdrawDirectory(member) };
  if (state === "Returning") {
    // A backup's former data is copied within the step that asks for it.
    const answer = isBackup ? undefined : readBoardAnswer(operation, member, former);
    if (answer === undefined) return { progress };
    return { progress: { ...progress, state: answer.state === "Done" ? "Returned" : "Done", message: answer.message } };
  }
  if (state === "Done") return planFormerData(operation, member, isRetry);
  if (!isBackup) return state === "Waiting" ? { progress } : planFill(operation, member, false);
  const answer = readBackupAnswer(member);
  if (answer?.state === "Done") return { progress: { ...progress, ...answer } };
  // Only the board's answer tells whether there is something to undo.
  if (isUnanswered(operation, member))
    return asksForBackup(member) ? { progress } : askForData(operation, member, progress);
  return { progress, deeds: asksForBackup(member) ? [hold(operation, member)] : [] };
}

/** Notes which data the operation has replaced, and then brings that back. */
function planFormerData(operation: Operation, member: BoundMember, isRetry: boolean): MemberStep {
  const { progress, volume } = member;
  const { former, from = "", known = [], message } = progress;
  const withdrawal = withdrawDirectory(member);
  if (withdrawal.length > 0) return { progress, deeds: withdrawal };
  if (former === undefined) {
    // There is none until the board has reported it, and with several it cannot be told from other data.
    const [found, ...others] = listEarlierData(operation, member).filter((id) => !known.includes(id));
    return {
      progress:
        found === undefined || others.length > 0 ? progress : { ...progress, former: found, message: undefined },
    };
  }
  // An attempt has failed, and only a person repeats it.
  if (message !== undefined) return { progress: isRetry ? { ...progress, message: undefined } : progress };
  if (isOldFailure(operation, member, former)) return { progress };
  if (operation.order.action === "RestoreBackup")
    return {
      progress: { ...progress, state: "Returned" },
      deeds: [{ type: "copyBack", volume, source: former }],
      refused: "Done",
    };
  const deed = { type: "assign", volume, board: from, annotations: { [beginWithAnnotation]: former } } as const;
  return { progress: { ...progress, state: "Returning" }, deeds: [deed], refused: "Done" };
}

function judgeReturn(operation: Operation): OperationStep {
  const { order, status, members } = operation;
  const isAwaited = ({ state }: ClaimProgress) =>
    state === "Returning" || (state === "Asked" && order.action === "UseDirectory");
  const unanswered = members.filter((member) => isUnanswered(operation, member)).map(({ progress }) => progress);
  const pending = [...status.claims.filter(isAwaited), ...unanswered];
  if (pending.length > 0) return awaitAnswers(operation, pending);
  const left = status.claims.find(({ state }) => state === "Done" || state === "HandedOver");
  if (left === undefined && order.command === undefined) {
    const data = isOfLostBoard(operation) ? "may lack the data of its lost board" : "has its former data";
    return cancel(operation, `the operation was undone, and ${joinNames(order.claims)} ${data}`);
  }
  if (left === undefined)
    return halt(operation, "the claims have their former data, but other data of the same pods has not");
  if (left.former !== undefined && left.message !== undefined) return halt(operation, left.message);
  if (status.phase !== "Halted" && operation.waitedMs("formerData") <= reportMsMax)
    return { ...mark(operation, undefined), waitsFor: "formerData" };
  return halt(operation, `the former data of ${left.name} is not found: see \`bramble volume trash list\``);
}

/** Keeps the holds of the whole group, so that no pod starts on a mixture. */
export function halt(operation: Operation, cause: string, hasLostClaim = false): OperationStep {
  const message = `${cause}. The pods wait until all of their data is back. ${adviseOnHalt(operation, hasLostClaim)}`;
  const { actions, status } = mark(operation, message);
  return { actions, status: { ...status, phase: "Halted", message, attempt: operation.order.attempt } };
}

function adviseOnHalt(operation: Operation, hasLostClaim: boolean): string {
  const { order, namespace, members } = operation;
  const { name = "", schedule, backup } = order.claims[0] ?? {};
  const command = formatOperationCommand(name, namespace);
  const again = `bramble backup restore claim ${name} -n ${namespace} --schedule ${schedule} --backup ${backup}`;
  const goOn = `To go on: \`${command} --continue\``;
  const goBack = `To go back to the former data: \`${command} --undo\``;
  const isSteerable = !hasLostClaim && (order.command?.state ?? "Done") === "Done";
  if (isSteerable && !order.undo && !hasBegunUndo(operation)) return `${goOn}. ${goBack}`;
  const held = members.find(({ claim }) => isHeld(operation, claim))?.wanted.name ?? name;
  const asItIs = `To start the pods on the data as it is: \`${formatReleaseCommand(held, namespace)}\``;
  if (order.action === "RestoreBackup") return `To go on: \`${again}\`. ${asItIs}`;
  return isSteerable ? `${hasBegunUndo(operation) ? goBack : goOn}. ${asItIs}` : asItIs;
}

/** From then on, the operation only goes back. */
function hasBegunUndo({ members }: Operation): boolean {
  return members.some(({ progress }) => progress.former !== undefined);
}

/** Each claim of the group shows the problem, or stops showing it. */
function mark(operation: Operation, problem: string | undefined): OperationStep {
  const actions = operation.members.flatMap(({ claim }): Deed[] => {
    const present = readHold(claim);
    if (!isHeld(operation, claim) || present?.owner === undefined || present.owner.problem === problem) return [];
    return [{ type: "setHold", claim, hold: { ...present, owner: { ...present.owner, problem } } }];
  });
  return advance(operation, {}, actions);
}
