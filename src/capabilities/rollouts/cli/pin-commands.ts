/** `bramble rollout pin` and `unpin`. */

import { findCause } from "#api/api-error.ts";
import { readObject } from "#api/requests/plain-objects.ts";
import { pinnedBoards, readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import type { WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { type BoardChoice, chooseBoards, compareBoardNames, formatChosenBoards } from "#cli/board-choice.ts";
import { ApiClient } from "#client/api-client.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { UsageError } from "#lib/errors.ts";
import { isProject } from "../contract/history/read-history.ts";
import {
  chooseRevisions,
  describeMissingRevision,
  findRevisionByNumber,
  isStoppedRevision,
  type PinFacts,
  versionOfRevision,
} from "../contract/pins/choose-revisions.ts";
import { listPinWarnings } from "../contract/pins/pin-warnings.ts";
import { readPinFacts, writePins } from "../contract/pins/write-pins.ts";
import type { Project } from "../contract/projects/project.ts";
import type { NamedRollout } from "./named-rollouts.ts";

export async function pinBoards(
  rollouts: readonly NamedRollout[],
  flags: BoardChoice & { readonly revision?: number },
): Promise<void> {
  const { session, pinnable, others } = await readPinnable(rollouts);
  const { io, quietRequest } = session;
  const sets = await Promise.all(
    pinnable.map(async (each) => ({ ...each, ...(await readPinFacts(quietRequest, each.set)) })),
  );
  const own = sets.flatMap(({ pods }) => pods.flatMap(({ spec }) => spec.nodeName ?? []));
  const boards = await chooseBoards(new ApiClient(session.api), flags, own);
  const plans = sets.map((read) => {
    const wanted = flags.revision === undefined ? undefined : requireRunnableRevision(read, flags.revision);
    const chosen = chooseRevisions(read, boards, wanted);
    const changes = new Map(Array.from(chosen, ([board, revision]) => [board, versionOfRevision(revision)]));
    return { ...read, chosen, changes };
  });
  const effective = plans.filter(({ chosen }) => chosen.size > 0);
  const left = boards.map(({ name }) => name).filter((name) => !plans.some(({ chosen }) => chosen.has(name)));
  const subject = sets.map(({ shown }) => shown).join(", ");
  const absence = `${flags.revision === undefined ? subject : `${subject} or its revision ${flags.revision}`} does not run on ${formatBoardNames(left)}`;
  if (effective.length === 0 || left.some((name) => flags.board?.includes(name)))
    throw new UsageError(`nothing was pinned, because ${absence}: choose other boards`);
  // A refusal must leave all workloads of a Helm release as they are.
  for (const { set, changes } of effective)
    await writePins(quietRequest, set, changes, { isDryRun: true }).catch(explainRefusal);
  for (const plan of effective) {
    await writePins(session.request, plan.set, plan.changes);
    for (const [{ revision }, names] of Map.groupBy(
      plan.chosen.keys(),
      (board) => plan.chosen.get(board) as WorkloadRevision,
    ))
      io.out(`${plan.shown} pinned to revision ${revision} on ${formatChosenBoards(names)}\n`);
    for (const warning of listPinWarnings(plan.set, plan, plan.chosen)) io.err(`Warning: ${warning}\n`);
  }
  if (others.length > 0) io.err(`Note: not pinned, because they have no pod on each board: ${others.join(", ")}\n`);
  if (left.length > 0) io.err(`Note: ${absence}\n`);
  if (flags.boards !== undefined || flags.allBoards)
    io.err("Note: boards that join, or get these labels later, are not pinned\n");
}

/** The user has not written the annotation that the refusal names. */
function explainRefusal(error: unknown): never {
  const { field, message } = findCause(error, "FieldValueForbidden") ?? {};
  if (message === undefined || !field?.includes(pinnedBoards.key)) throw error;
  throw new UsageError(`nothing was pinned: ${message.replace(/^Forbidden: /, "")}`, { cause: error });
}

/** Names are not checked against the fleet, so that the pin of a removed board can end too. */
export async function unpinBoards(
  rollouts: readonly NamedRollout[],
  { board = [], boards, allBoards = false }: BoardChoice,
): Promise<void> {
  const { session, pinnable } = await readPinnable(rollouts);
  const isPinned = (name: string) => pinnable.some(({ set }) => readBoardPins(set).has(name));
  const others = { board: board.filter((name) => !isPinned(name)), boards };
  const isKnown = allBoards || (board.length > 0 && others.board.length === 0 && boards === undefined);
  const found = isKnown ? [] : await chooseBoards(new ApiClient(session.api), others);
  const names = new Set([...board, ...found.map(({ name }) => name)]);
  for (const { set, shown } of pinnable) {
    const ending = Array.from(readBoardPins(set).keys()).filter((name) => allBoards || names.has(name));
    // `--all-boards` also removes an unreadable annotation.
    if (ending.length > 0 || allBoards)
      await writePins(session.quietRequest, set, new Map(ending.map((name) => [name, undefined])));
    const result =
      ending.length === 0
        ? "has no pin on these boards"
        : `unpinned on ${formatChosenBoards(ending.sort(compareBoardNames))}`;
    session.io.out(`${shown} ${result}\n`);
  }
}

/** Reads the DaemonSets, and the Projects that have global services. Throws `UsageError` if there are none. */
async function readPinnable(rollouts: readonly NamedRollout[]) {
  const read = await Promise.all(
    rollouts.map(async (each) => ({
      ...each,
      set: await readObject(each.session.quietRequest, each.session.pathOf(each.target)),
    })),
  );
  const pinnable = read.filter(({ set }) =>
    isProject(set)
      ? (set as unknown as Project).spec.services.some(({ kind }) => kind === "DaemonSet")
      : set.apiVersion === "apps/v1" && set.kind === "DaemonSet",
  );
  const others = read.filter((each) => !pinnable.includes(each));
  if (pinnable[0] === undefined) {
    const names = others.filter(({ isReplicatedService }) => !isReplicatedService).map(({ shown }) => shown);
    throw new UsageError(
      `${names.join(", ")} cannot be pinned: only a DaemonSet, or a Compose service with \`mode: global\`, has a pod on each board`,
    );
  }
  const names = others.map(({ isReplicatedService, target, shown }) => (isReplicatedService ? target.name : shown));
  return { session: pinnable[0].session, pinnable, others: names };
}

function requireRunnableRevision({ shown, revisions }: NamedRollout & PinFacts, number: number): WorkloadRevision {
  const revision = findRevisionByNumber(revisions, number);
  if (revision === undefined) throw new UsageError(`${shown}: ${describeMissingRevision(revisions, number)}`);
  if (isStoppedRevision(revision)) throw new UsageError(`revision ${number} only stops ${shown}: choose one that runs`);
  return revision;
}
