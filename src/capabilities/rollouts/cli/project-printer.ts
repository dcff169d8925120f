/** Prints the news of an application for `bramble rollout status`: its revision, its boards and its replicated services. */

import { readObject } from "#api/requests/plain-objects.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import { revisionsOf } from "#api/rules/workload-revisions.ts";
import { RolloutError } from "#cli/objects/exit-code.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { toOneLine } from "#lib/one-line.ts";
import { poll } from "#lib/poll.ts";
import { rollbackWarnings, valuesWarnings } from "../contract/annotations.ts";
import { compareServices, describeServiceChanges, findReplacedRevision } from "../contract/history/project-history.ts";
import {
  createProjectReader,
  describeIncompleteApply,
  findDeadService,
  type ProjectView,
} from "../contract/history/project-reader.ts";
import { readSelectedPods } from "../contract/history/read-history.ts";
import type { ProjectRevision } from "../contract/projects/revisions.ts";
import { type NamedRollout, nameApplication, nameRollout } from "./named-rollouts.ts";
import { createProgressPrinter, type Progress, type ProgressPrinter, withLastLine } from "./progress-printer.ts";

/** Nothing shows a change of values until the fleet has copied them. */
const valuesMs = 1_000;
/** A change becomes a revision within this time. So `--watch=false` shows the new one too. */
const revisionMs = 8_000;
/** An apply that makes no progress for this long was interrupted. */
const applyMsMax = 60_000;

export function createProjectPrinter(rollout: NamedRollout, watch: boolean): ProgressPrinter {
  const { session, target } = rollout;
  const { io } = session;
  const readView = createProjectReader(session.request);
  const printReplicated = createReplicatedPrinter(rollout, watch);
  const warned = new Set<string>();
  let printBoards: ProgressPrinter | undefined;
  let shownRevision: number | undefined;
  let shownBroken = "";
  let incomplete = { names: "", sinceMs: 0 };

  async function readSettled(): Promise<readonly [PlainObject, ProjectView]> {
    await io.pause(valuesMs);
    return poll(io, { everyMs: 500, timeoutMs: revisionMs - valuesMs }, async (isLate) => {
      const project = await readObject(session.quietRequest, session.pathOf(target));
      const view = await readView(project);
      return (!view.isPending || isLate()) && ([project, view] as const);
    });
  }

  function explainWait(subject: string, { unapplied, isMade, workloads }: ProjectView): Progress {
    const stopped = isMade ? workloads.filter(hasStopOrder).map(({ metadata }) => metadata.name) : [];
    if (stopped.length > 0)
      return { isDone: false, line: `Waiting for ${subject}: its rollout rests until you start ${stopped.join(", ")}` };
    if (unapplied.length === 0)
      return { isDone: false, line: `Waiting for the fleet to take up the last change of ${subject}...` };
    if (incomplete.names !== `${unapplied}`) incomplete = { names: `${unapplied}`, sinceMs: io.nowMs() };
    const words = describeIncompleteApply(unapplied);
    if (io.nowMs() - incomplete.sinceMs >= applyMsMax) throw new RolloutError(`${words}: apply the project again`);
    return { isDone: false, line: `Waiting for ${subject}: ${words} until it is applied again` };
  }

  return async (given) => {
    const [project, view] = printBoards === undefined ? await readSettled() : [given, await readView(given)];
    const subject = `application "${nameApplication(project)}"`;
    printBoards ??= createProgressPrinter(rollout, watch, subject);
    // After an undo, the values of the failed revision are still stored, and are not what went wrong.
    for (const workload of rollbackWarnings(project).length > 0 ? [] : view.workloads)
      for (const warning of valuesWarnings(workload).filter((each) => !warned.has(each))) {
        warned.add(warning);
        io.err(`Warning: ${workload.metadata.name}: ${warning}\n`);
      }
    if (view.isPending || view.current === undefined) return explainWait(subject, view);
    incomplete = { names: "", sinceMs: 0 };
    if (view.current.number !== shownRevision) io.out(formatHeading(project, view.current, view.revisions));
    shownRevision = view.current.number;
    const broken = formatBrokenServices(view);
    if (broken !== shownBroken) io.out(broken);
    shownBroken = broken;
    const boards = view.set ? await printBoards(project) : { isDone: true, line: `${subject} successfully rolled out` };
    const isReplicatedDone = await printReplicated(view.workloads.filter(({ kind }) => kind === "Deployment"));
    if (!boards.isDone) return boards;
    const copies = view.broken.size > 0 ? await readSelectedPods(session.request, project) : undefined;
    const dead = findDeadService(view, copies ?? []);
    if (dead?.isCrashing)
      throw new RolloutError(
        `the service ${dead.name} crashes on every board: see \`bramble compose logs ${dead.name}\``,
      );
    if (dead !== undefined)
      return { isDone: false, line: `Waiting for ${subject}: ${dead.name} works on no board yet` };
    return isReplicatedDone ? boards : { isDone: false };
  };
}

/** The result tells whether all these Deployments have rolled out. */
function createReplicatedPrinter({ session }: NamedRollout, watch: boolean) {
  const printers = new Map<string | undefined, (workload: PlainObject) => Promise<boolean>>();
  const done = new Set<string>();
  return async (workloads: readonly PlainObject[]): Promise<boolean> => {
    const keyOf = ({ metadata }: PlainObject) => `${metadata.uid} ${metadata.generation}`;
    for (const workload of workloads.filter((each) => !done.has(keyOf(each)))) {
      const { name } = workload.metadata;
      const print =
        printers.get(name) ??
        withLastLine(session, createProgressPrinter(nameRollout(session, workload), watch, `service "${name}"`));
      printers.set(name, print);
      if (await print(workload)) done.add(keyOf(workload));
    }
    return workloads.every((each) => done.has(keyOf(each)));
  };
}

/** Returns a line such as `Revision 3 of shop (Add tips) by ada: changed db, till; removed legacy`. */
function formatHeading(project: PlainObject, current: ProjectRevision, all: readonly ProjectRevision[]): string {
  const { description } = current.applied;
  const author = revisionsOf("controllerrevisions", [current.object], project.metadata.uid ?? "")[0]?.author;
  const origin = `${description ? ` (${toOneLine(description)})` : ""}${author ? ` by ${author}` : ""}`;
  const changes = describeServiceChanges(compareServices(findReplacedRevision(all, current), current));
  return `Revision ${current.number} of ${nameApplication(project)}${origin}: ${changes}\n`;
}

function formatBrokenServices({ broken }: ProjectView): string {
  const pairs = Array.from(broken).flatMap(([board, services]) => services.map((service) => ({ board, service })));
  const lines = Array.from(
    Map.groupBy(pairs, ({ service }) => service),
    ([service, own]) =>
      `The service ${service} is broken on ${formatBoardNames(own.map(({ board }) => board))}, through no fault of an update.\n`,
  );
  return lines.join("");
}
