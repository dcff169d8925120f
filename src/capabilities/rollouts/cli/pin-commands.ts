/** `bramble rollout pin` and `unpin`. */
import { formatPlainName, readObject } from "#api/requests/plain-objects.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import type { WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { type BoardChoice, chooseBoards, compareBoardNames, formatChosenBoards } from "#cli/board-choice.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { parseTarget } from "#cli/objects/targets.ts";
import { ApiClient } from "#client/api-client.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { UsageError } from "#lib/errors.ts";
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

interface ReadSet extends PinFacts {
  readonly set: PlainObject;
}

export async function readNamedWorkload(session: ObjectSession, words: readonly string[]): Promise<PlainObject> {
  return readObject(session.quietRequest, session.pathOf(parseTarget(session.kinds, words)));
}

export async function pinBoards(
  session: ObjectSession,
  workloads: readonly PlainObject[],
  flags: BoardChoice & { readonly revision?: number },
): Promise<void> {
  const { io, quietRequest } = session;
  const sets = await Promise.all(
    requireDaemonSets(workloads).map(async (set) => ({ set, ...(await readPinFacts(quietRequest, set)) })),
  );
  const own = sets.flatMap(({ pods }) => pods.flatMap(({ spec }) => spec.nodeName ?? []));
  const boards = await chooseBoards(new ApiClient(session.api), flags, own);
  const plans = sets.map((read) => {
    const wanted = flags.revision === undefined ? undefined : findWantedRevision(read, sets, flags.revision);
    const chosen = chooseRevisions(read, boards, wanted);
    const changes = new Map(Array.from(chosen, ([board, revision]) => [board, versionOfRevision(revision)]));
    return { ...read, chosen, changes };
  });
  const effective = plans.filter(({ chosen }) => chosen.size > 0);
  const left = boards.map(({ name }) => name).filter((name) => !plans.some(({ chosen }) => chosen.has(name)));
  const subject = sets.map(({ set }) => formatPlainName(set)).join(", ");
  const absence = `${flags.revision === undefined ? subject : `${subject} or its revision ${flags.revision}`} does not run on ${formatBoardNames(left)}`;
  if (effective.length === 0 || left.some((name) => flags.board?.includes(name)))
    throw new UsageError(`nothing was pinned, because ${absence}: choose other boards`);
  // A refusal must leave all services of an application as they are.
  for (const { set, changes } of effective) await writePins(quietRequest, set, changes, { isDryRun: true });
  for (const plan of effective) {
    await writePins(session.request, plan.set, plan.changes);
    for (const [{ revision }, names] of Map.groupBy(
      plan.chosen.keys(),
      (board) => plan.chosen.get(board) as WorkloadRevision,
    ))
      io.out(`${formatPlainName(plan.set)} pinned to revision ${revision} on ${formatChosenBoards(names)}\n`);
    for (const warning of listPinWarnings(plan.set, plan, plan.chosen)) io.err(`Warning: ${warning}\n`);
  }
  const others = workloads.filter(({ kind }) => kind !== "DaemonSet").map(formatPlainName);
  if (others.length > 0)
    io.err(`Note: not pinned, because only a DaemonSet has a pod on each board: ${others.join(", ")}\n`);
  if (left.length > 0) io.err(`Note: ${absence}\n`);
  if (flags.boards !== undefined || flags.allBoards)
    io.err("Note: boards that join, or get these labels later, are not pinned\n");
}

/** Names are not checked against the fleet, so that the pin of a removed board can end too. */
export async function unpinBoards(
  session: ObjectSession,
  workloads: readonly PlainObject[],
  { board = [], boards, allBoards = false }: BoardChoice,
): Promise<void> {
  const sets = requireDaemonSets(workloads);
  const isPinned = (name: string) => sets.some((set) => readBoardPins(set).has(name));
  const others = { board: board.filter((name) => !isPinned(name)), boards };
  const isKnown = allBoards || (board.length > 0 && others.board.length === 0 && boards === undefined);
  const found = isKnown ? [] : await chooseBoards(new ApiClient(session.api), others);
  const names = new Set([...board, ...found.map(({ name }) => name)]);
  for (const set of sets) {
    const ending = Array.from(readBoardPins(set).keys()).filter((name) => allBoards || names.has(name));
    // `--all-boards` also removes an unreadable annotation.
    if (ending.length > 0 || allBoards)
      await writePins(session.quietRequest, set, new Map(ending.map((name) => [name, undefined])));
    const result =
      ending.length === 0
        ? "has no pin on these boards"
        : `unpinned on ${formatChosenBoards(ending.sort(compareBoardNames))}`;
    session.io.out(`${formatPlainName(set)} ${result}\n`);
  }
}

function requireDaemonSets(workloads: readonly PlainObject[]): readonly PlainObject[] {
  const sets = workloads.filter(({ apiVersion, kind }) => apiVersion === "apps/v1" && kind === "DaemonSet");
  if (sets.length > 0) return sets;
  throw new UsageError(
    `${workloads.map(formatPlainName).join(", ")} cannot be pinned: only a DaemonSet, or a Compose service with \`mode: global\`, has a pod on each board`,
  );
}

/**
 * Each DaemonSet counts its own revisions. In an application, a number is for those that have ever changed, and only
 * if they have changed equally often, or it is the first. Otherwise it would mean different times for each.
 */
function findWantedRevision(own: ReadSet, all: readonly ReadSet[], number: number): WorkloadRevision {
  const name = formatPlainName(own.set);
  const readNewest = ({ revisions }: ReadSet) => revisions.at(-1)?.revision ?? 1;
  const changed = all.filter((each) => readNewest(each) > 1);
  if (number > 1 && new Set(changed.map(readNewest)).size > 1) {
    const lists = all.map(
      ({ set, revisions }) =>
        `daemonset/${set.metadata.name} has ${revisions.map(({ revision }) => revision).join(", ")}`,
    );
    throw new UsageError(`each service counts its own revisions (${lists.join("; ")}): pin each by its name`);
  }
  const revision = findRevisionByNumber(own.revisions, changed.length > 0 && !changed.includes(own) ? 1 : number);
  if (revision === undefined) throw new UsageError(`${name}: ${describeMissingRevision(own.revisions, number)}`);
  if (isStoppedRevision(revision)) throw new UsageError(`revision ${number} only stops ${name}: choose one that runs`);
  return revision;
}
