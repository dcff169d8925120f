/** Plans the phase in which the claims of an operation get their data, or get their former data back. Pure. */

import type { ClaimProgress } from "#api/kinds/claim-operation.ts";
import { boardLabel } from "#api/volume-names.ts";
import { beginWithAnnotation, restoredAnnotation, restoreFailureAnnotation } from "../volume-names.ts";
import { volumeReportOf } from "../volume-report.ts";
import { formatOperationCommand } from "./claim-holds.ts";
import { findFormerData } from "./former-data.ts";
import {
  isOwnHold,
  isUnanswered,
  joinNames,
  type OperationAction,
  type OperationFacts,
  type OperationMember,
  type OperationStep,
} from "./operation-facts.ts";
import { formatReleaseCommand, readHold } from "./released-holds.ts";

/** A board only renames directories. After this time the result is unknown, and the claims stay held. */
const answerMsMax = 180_000;

interface MemberStep {
  readonly progress: ClaimProgress;
  readonly action?: "askForData" | "askForFormerData" | "withdraw";
}

export function planData(facts: OperationFacts): OperationStep {
  const { order, status, members } = facts;
  const isUndoing = order.undo || hasBegunUndo(facts);
  const isRetry = order.attempt !== status.attempt;
  const steps = members.map((member) => {
    const step = isUndoing ? planReturn(facts, member, isRetry) : planFill(facts, member, isRetry);
    return { ...step, member };
  });
  const actions = steps.flatMap(({ action, member }): OperationAction[] => (action ? [{ type: action, member }] : []));
  const claims = steps.map(({ progress }) => progress);
  const hasAdvanced = steps.some(({ member, progress }) => progress !== member.progress);
  if (isRetry || hasAdvanced || actions.length > 0) {
    const message = `${isUndoing ? "bringing back" : "replacing"} the data of ${joinNames(claims)}`;
    return { actions, status: { ...status, phase: "Acting", message, attempt: order.attempt, claims } };
  }
  return isUndoing ? judgeReturn(facts) : judgeFill(facts);
}

function planFill(facts: OperationFacts, member: OperationMember, isRetry: boolean): MemberStep {
  const { progress, volume } = member;
  const { state } = progress;
  if (state === "Done" || state === "HandedOver") return withdrawAnswered(facts, member);
  if (facts.order.action === "RestoreBackup") {
    const answer = readBackupAnswer(member);
    if (answer?.state === "Done") return { progress: { ...progress, ...answer } };
    // Its first pod gives it a volume, and the scheduler places no pod while the other claims are held.
    if (volume === undefined) return { progress: { ...progress, state: "HandedOver" }, action: "askForData" };
    if (state === "Waiting") return { progress: { ...progress, state: "Asked" }, action: "askForData" };
    if (state === "Failed" && isRetry) return { progress: { ...progress, state: "Waiting" }, action: "withdraw" };
    return answer === undefined || answer.message === progress.message
      ? { progress }
      : { progress: { ...progress, ...answer } };
  }
  if (state === "Failed")
    return isRetry ? { progress: { ...progress, state: "Waiting" } } : withdrawAnswered(facts, member);
  const answer = readBoardAnswer(facts, member, member.wanted.directory);
  if (state === "Asked") return answer === undefined ? { progress } : { progress: { ...progress, ...answer } };
  // The answer to an earlier request for this directory stays until the board has seen that request's end.
  if (isOldFailure(facts, member, member.wanted.directory)) return { progress };
  return { progress: { ...progress, state: "Asked" }, action: "askForData" };
}

/** A directory's request is withdrawn after its answer is saved: without the request, a failure would look like a success. */
function withdrawAnswered(facts: OperationFacts, { progress, volume, wanted }: OperationMember): MemberStep {
  const asked = volume?.metadata.annotations?.[beginWithAnnotation];
  const isOwn = facts.order.action === "UseDirectory" && [wanted.directory, progress.former].includes(asked ?? "");
  return isOwn ? { progress, action: "withdraw" } : { progress };
}

type Answer = { readonly state: "Done" | "Failed"; readonly message: string | undefined };

/** The hold has removed earlier results, so any result is this operation's. The leader keeps trying after a failure. */
function readBackupAnswer({ claim, progress }: OperationMember): Answer | undefined {
  const { [restoredAnnotation]: restored, [restoreFailureAnnotation]: failure } = claim.metadata.annotations ?? {};
  if (restored !== undefined) return { state: "Done", message: restored };
  if (failure === undefined || progress.state === "Waiting") return undefined;
  return { state: "Failed", message: `the claim ${progress.name} is not restored: ${failure}` };
}

function readBoardAnswer(facts: OperationFacts, member: OperationMember, id: string | undefined): Answer | undefined {
  if (member.volume === undefined) return { state: "Failed", message: `the volume of ${member.wanted.name} is gone` };
  const { labels, annotations } = member.volume.metadata;
  // The leader removes the request once the board is done.
  if (annotations?.[beginWithAnnotation] === undefined) return { state: "Done", message: undefined };
  const answer = findBegun(facts, member, id);
  if (answer?.problem === undefined) return answer && { state: "Done", message: undefined };
  return {
    state: "Failed",
    message: `${labels?.[boardLabel]} cannot do that for ${member.wanted.name}: ${answer.problem}`,
  };
}

function findBegun({ nodes }: OperationFacts, { volume }: OperationMember, id: string | undefined) {
  const node = nodes.get(volume?.metadata.labels?.[boardLabel] ?? "");
  return node && volumeReportOf(node)?.begun.find((each) => each.volume === volume?.metadata.name && each.id === id);
}

function isOldFailure(facts: OperationFacts, member: OperationMember, id: string | undefined): boolean {
  const isAsked = member.volume?.metadata.annotations?.[beginWithAnnotation] === id;
  return !isAsked && findBegun(facts, member, id)?.problem !== undefined;
}

function judgeFill(facts: OperationFacts): OperationStep {
  const { order, status, members } = facts;
  const pending = status.claims.filter(({ state }) => state === "Waiting" || state === "Asked");
  if (pending.length > 0) return awaitAnswers(facts, pending);
  const failure = status.claims.find(({ state }) => state === "Failed")?.message;
  if (failure === undefined) {
    const message = `${joinNames(order.claims)} ${order.claims.length === 1 ? "has its" : "have their"} data`;
    return { actions: [], status: { ...status, phase: "Releasing", message } };
  }
  const changed = members.filter(isChanged).map(({ wanted }) => wanted);
  if (changed.length > 0) return halt(facts, `${failure}; but ${joinNames(changed)} has got its data already`);
  const unanswered = members.filter((member) => isUnanswered(facts, member)).map(({ wanted }) => wanted);
  if (unanswered.length > 0)
    return halt(facts, `${failure}; but ${joinNames(unanswered)} may have got its data already`);
  if (order.command !== undefined)
    return halt(facts, `${failure}; but other data of the same pods is restored already`);
  if (isOfLostBoard(facts)) return halt(facts, failure);
  // The leader keeps trying a backup. If a board is allowed to put it in place just now, the withdrawal is a conflict.
  const actions = members.filter(asksForBackup).map((member) => ({ type: "withdraw", member }) as const);
  return { ...cancel(facts, failure), actions };
}

function asksForBackup({ claim }: OperationMember): boolean {
  return readHold(claim)?.purpose.type === "restoreBackup";
}

/** Such a claim has no data to go on with. */
function isOfLostBoard({ order }: OperationFacts): boolean {
  return order.action === "RestoreBackup" && order.claims.some(({ board }) => board !== undefined);
}

function awaitAnswers(facts: OperationFacts, pending: readonly ClaimProgress[]): OperationStep {
  const { order, status, unchangedMs } = facts;
  const isLate = status.phase === "Halted" || unchangedMs > answerMsMax;
  // A backup takes as long as its data needs.
  if (!isLate || (order.action === "RestoreBackup" && !order.undo)) return mark(facts, undefined);
  const cause = `the board of ${joinNames(pending)} has not finished, but may have changed its data already`;
  return halt(facts, `${cause}: check that it is online`);
}

function planReturn(facts: OperationFacts, member: OperationMember, isRetry: boolean): MemberStep {
  const { progress } = member;
  const { state, former } = progress;
  const isBackup = facts.order.action === "RestoreBackup";
  if (state === "Returned" || state === "HandedOver") return withdrawAnswered(facts, member);
  if (state === "Returning") {
    // A backup's former data is copied within the step that asks for it.
    const answer = isBackup ? undefined : readBoardAnswer(facts, member, former);
    if (answer === undefined) return { progress };
    return { progress: { ...progress, state: answer.state === "Done" ? "Returned" : "Done", message: answer.message } };
  }
  if (state === "Done") {
    const withdrawal = withdrawAnswered(facts, member);
    if (withdrawal.action !== undefined) return withdrawal;
    const found = former ?? findFormerData(facts, member);
    // With `former`, an attempt has failed, and only a person repeats it.
    if (found === undefined || (former !== undefined && progress.message !== undefined && !isRetry))
      return { progress };
    if (former === undefined || progress.message !== undefined)
      return { progress: { ...progress, former: found, message: undefined } };
    if (isOldFailure(facts, member, found)) return { progress };
    return { progress: { ...progress, state: isBackup ? "Returned" : "Returning" }, action: "askForFormerData" };
  }
  if (!isBackup) return state === "Waiting" ? { progress } : planFill(facts, member, false);
  const answer = readBackupAnswer(member);
  if (answer?.state === "Done") return { progress: { ...progress, ...answer } };
  // Only the board's answer tells whether there is something to undo.
  if (isUnanswered(facts, member)) return asksForBackup(member) ? { progress } : { progress, action: "askForData" };
  return asksForBackup(member) ? { progress, action: "withdraw" } : { progress };
}

function judgeReturn(facts: OperationFacts): OperationStep {
  const { order, status, members } = facts;
  const isAwaited = ({ state }: ClaimProgress) =>
    state === "Returning" || (state === "Asked" && order.action === "UseDirectory");
  const unanswered = members.filter((member) => isUnanswered(facts, member)).map(({ progress }) => progress);
  const pending = [...status.claims.filter(isAwaited), ...unanswered];
  if (pending.length > 0) return awaitAnswers(facts, pending);
  const left = status.claims.find(({ state }) => state === "Done" || state === "HandedOver");
  if (left === undefined && order.command === undefined) {
    const data = isOfLostBoard(facts) ? "may lack the data of its lost board" : "has its former data";
    return cancel(facts, `the operation was undone, and ${joinNames(order.claims)} ${data}`);
  }
  if (left === undefined)
    return halt(facts, "the claims have their former data, but other data of the same pods has not");
  if (left.former !== undefined && left.message !== undefined) return halt(facts, left.message);
  // A board reports a directory some seconds after it has put it away.
  if (status.phase !== "Halted" && facts.unchangedMs <= 60_000) return mark(facts, undefined);
  return halt(facts, `the former data of ${left.name} is not found: see \`bramble volume trash list\``);
}

/** Whether the claim has other data than before the operation. */
export function isChanged({ progress: { state } }: OperationMember): boolean {
  return state === "Done" || state === "HandedOver" || state === "Returning";
}

/** Ends the operation, and gives the claims back. */
export function cancel({ status }: OperationFacts, message: string): OperationStep {
  return { actions: [], status: { ...status, phase: "Cancelling", message } };
}

/** Keeps the holds of the whole group, so that no pod starts on a mixture. */
export function halt(facts: OperationFacts, cause: string, hasLostClaim = false): OperationStep {
  const message = `${cause}. The pods wait until all of their data is back. ${adviseOnHalt(facts, hasLostClaim)}`;
  const { actions, status } = mark(facts, message);
  return { actions, status: { ...status, phase: "Halted", message, attempt: facts.order.attempt } };
}

function adviseOnHalt(facts: OperationFacts, hasLostClaim: boolean): string {
  const { order, namespace, isStored, members } = facts;
  const { name = "", schedule, backup } = order.claims[0] ?? {};
  const operation = formatOperationCommand(name, namespace);
  const release = (claim: string) => `\`${formatReleaseCommand(claim, namespace)}\``;
  const again = `bramble backup restore claim ${name} -n ${namespace} --schedule ${schedule} --backup ${backup}`;
  const goOn = `To go on: \`${operation} --continue\``;
  const goBack = `To go back to the former data: \`${operation} --undo\``;
  const isSteerable = isStored && !hasLostClaim && (order.command?.state ?? "Done") === "Done";
  if (isSteerable && !order.undo && !hasBegunUndo(facts)) return `${goOn}. ${goBack}`;
  const releases = isStored
    ? release(members.find((member) => isOwnHold(facts, member))?.wanted.name ?? name)
    : order.claims.map((one) => release(one.name)).join(", ");
  const asItIs = `To start the pods on the data as it is: ${releases}`;
  if (order.action === "RestoreBackup") return `To go on: \`${again}\`. ${asItIs}`;
  return isSteerable ? `${hasBegunUndo(facts) ? goBack : goOn}. ${asItIs}` : asItIs;
}

/** From then on, the operation only goes back. */
function hasBegunUndo({ members }: OperationFacts): boolean {
  return members.some(({ progress }) => progress.former !== undefined);
}

/** Each claim of the group shows the problem, or stops showing it. */
function mark(facts: OperationFacts, problem: string | undefined): OperationStep {
  const marked = facts.members.filter(
    (member) => facts.isStored && isOwnHold(facts, member) && readHold(member.claim)?.owner?.problem !== problem,
  );
  return { actions: marked.map((member) => ({ type: "mark", member, problem })), status: facts.status };
}
