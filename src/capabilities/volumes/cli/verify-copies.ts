/** `bramble volume verify`: each keeper compares its copy with the volume and repairs it. Prints the findings. */
import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { askEveryMs, list, read, requireReady, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { ApiClient } from "#client/api-client.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import { readVolumeAndBoard } from "../contract/claim-operations.ts";
import { type BoundClaim, findTiedClaims } from "../contract/claim-siblings.ts";
import { getCopyPlan, requireReadablePlan } from "../contract/copy-plan.ts";
import { hasUnreadableReport, readCopyReports, unreadableReportText } from "../contract/copy-report.ts";
import { verifyAnnotation } from "../contract/volume-names.ts";
import { annotateVolume } from "../contract/volume-requests.ts";
import { readClaim } from "./copy-volume.ts";

interface Result {
  readonly isSound: boolean;
  readonly text: string;
}

interface Question {
  /** The claim as command-line arguments: `NAME -n NAMESPACE`. */
  readonly claim: string;
  readonly volume: PersistentVolume;
  readonly siblings: readonly BoundClaim[];
  readonly id: string;
}

export async function verifyCopies(session: ObjectSession, name: string): Promise<void> {
  const { io } = session;
  const claim = await readClaim(session, name);
  const { volume, board } = await readVolumeAndBoard(session, claim);
  requireReadablePlan(volume);
  const keepers = getCopyPlan(volume)?.keepers ?? [];
  if (keepers.length === 0) throw new UsageError(`${name} has no copy: see \`bramble volume status\``);
  await requireReady(session, board);
  const tied = await findTiedClaims(session, claim);
  const siblings = [...tied.siblings, ...tied.companions];
  const question = { claim: `${name} -n ${claim.metadata.namespace}`, volume, siblings, id: String(io.nowMs()) };
  io.err(`comparing ${name} on ${board} with ${keepers.join(" and ")}, while its pods run\n`);
  let areSound = true;
  await io.interruptible(async (signal) => {
    await annotateVolume(session, volume, { [verifyAnnotation]: question.id });
    try {
      for (const keeper of keepers) {
        const { isSound, text } = await waitForVerification(session, question, keeper, signal);
        io.out(`${text}\n`);
        areSound &&= isSound;
      }
    } finally {
      await withdrawVerifyRequest(session, question);
    }
  });
  if (!areSound) throw new UsageError(`the check of ${name} has not passed: see above`);
}

/** Removes the verification request, unless another command has replaced it. */
async function withdrawVerifyRequest(session: ObjectSession, { volume, id }: Question): Promise<void> {
  const { metadata } = await retryUntilVoterAnswers(session, () =>
    read(session, persistentVolumeResource, volume.metadata.name),
  );
  if (metadata.annotations?.[verifyAnnotation] === id)
    await annotateVolume(session, volume, { [verifyAnnotation]: null });
}

async function waitForVerification(
  session: ObjectSession,
  question: Question,
  keeper: string,
  signal: AbortSignal,
): Promise<Result> {
  return poll(session.io, { everyMs: 2 * askEveryMs, signal }, () =>
    retryUntilVoterAnswers(session, () => readVerificationResult(session, question, keeper)),
  );
}

async function readVerificationResult(
  session: ObjectSession,
  question: Question,
  keeper: string,
): Promise<Result | undefined> {
  const { name } = question.volume.metadata;
  const volume = await read(session, persistentVolumeResource, name);
  const plan = getCopyPlan(volume);
  const nodeNamed = async (board = "") =>
    (await list(session, nodeResource, { fieldSelector: `metadata.name=${board}` }))[0];
  const source = await nodeNamed(plan?.source);
  const target = await nodeNamed(keeper);
  const notCheckedResult = (why: string) => ({
    isSound: false,
    text: `The copy on ${keeper} was not checked: ${why}.`,
  });
  if (plan?.keepers.includes(keeper) !== true) return { isSound: true, text: `${keeper} no longer keeps a copy.` };
  if (target === undefined || !isNodeReady(target)) return notCheckedResult(`${keeper} is not connected`);
  const { copy, problem } = readCopyReports(target).get(name) ?? {};
  if (copy?.verified?.includes(question.id)) {
    if (copy.damage !== undefined)
      return { isSound: false, text: `The copy on ${keeper} is damaged (${copy.damage}): check that board's disk.` };
    if (copy.sourceDamage !== undefined) {
      const remedy = `To continue with the copy on ${keeper}: bramble volume move ${question.claim} --to ${keeper}`;
      return { isSound: false, text: `The volume on ${plan.source} is damaged (${copy.sourceDamage}). ${remedy}` };
    }
    const state = copy.repaired === undefined ? "is sound" : `was damaged, and is repaired: ${copy.repaired}`;
    return { isSound: true, text: `The copy on ${keeper} ${state}.` };
  }
  if (source === undefined || !isNodeReady(source)) return notCheckedResult(`${plan.source} is not connected`);
  if (volume.metadata.annotations?.[verifyAnnotation] !== question.id)
    return notCheckedResult("another check has begun");
  if (plan.stage !== undefined) return notCheckedResult("another command holds the claim; try again when it has ended");
  const unreadable = [source, target].find((node) => hasUnreadableReport(node, name));
  if (unreadable !== undefined) return notCheckedResult(unreadableReportText(unreadable.metadata.name));
  const sent = readCopyReports(source).get(name);
  if (sent?.isMissing) return notCheckedResult(`${plan.source} no longer has the volume's directory`);
  const failure = sent?.failures?.find((one) => one.keeper === keeper)?.message ?? sent?.problem ?? problem;
  if (failure !== undefined) return notCheckedResult(failure);
  for (const sibling of plan.group?.keepers.includes(keeper) ? question.siblings : []) {
    const why = await explainBlockedGroup(session, sibling, source, keeper);
    if (why !== undefined) return notCheckedResult(`it is copied together with ${sibling.claim.metadata.name}, ${why}`);
  }
  return undefined;
}

/** Returns why another volume of the group cannot be sent, which blocks the passes of the whole group. */
async function explainBlockedGroup(
  session: ObjectSession,
  sibling: BoundClaim,
  source: Node,
  keeper: string,
): Promise<string | undefined> {
  const { name } = sibling.volume.metadata;
  const volume = await new ApiClient(session.api).find(persistentVolumeResource, { name });
  const plan = volume && getCopyPlan(volume);
  if (plan?.source !== source.metadata.name || !plan.group?.keepers.includes(keeper)) return undefined;
  if (plan.stage !== undefined) return "which another command holds; try again when it has ended";
  const { isMissing, problem } = readCopyReports(source).get(name) ?? {};
  if (isMissing) return "whose directory is missing: see the conditions of that claim";
  return problem === undefined ? undefined : `which fails: ${problem}`;
}
