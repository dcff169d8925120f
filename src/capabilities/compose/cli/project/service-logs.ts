/** `bramble compose logs`: the logs of a project's containers, each line after its board and its service. */

import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import type { BoardChoice } from "#cli/board-choice.ts";
import { BoardColumn } from "#cli/objects/board-column.ts";
import { findLogBoards } from "#cli/objects/log-filter-options.ts";
import { findStoredLogs, printStoredLogs } from "#cli/objects/log-history.ts";
import type { LogsFlags } from "#cli/objects/logs-command.ts";
import { printMergedLogs } from "#cli/objects/merged-logs.ts";
import { ObjectSession } from "#cli/objects/object-session.ts";
import { toAgeMs } from "#cli/option-values.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { type LogListing, type LogSource, listLogSources } from "#protocol/merged-logs/log-source.ts";
import { type DataWorkload, isActive, parseWorkloads } from "../../contract/workload-data.ts";
import type { ComposeActions } from "../compose-options.ts";
import {
  chooseWorkloads,
  findProject,
  isChosen,
  isPodOf,
  type LiveProject,
  listPods,
  listProjects,
  listServiceNames,
  type ProjectChoice,
} from "./find-project.ts";

interface ServiceLogsFlags extends ProjectChoice {
  readonly search?: string;
  readonly follow?: boolean;
  readonly tail?: number | "all";
  /** A time, or the milliseconds before now. */
  readonly since?: Date | number;
  readonly timestamps?: boolean;
  readonly logPrefix?: boolean;
}

export async function printServiceLogs(
  session: ObjectSession,
  flags: ServiceLogsFlags,
  actions: ComposeActions,
  boards: BoardChoice,
): Promise<void> {
  const project = await findProject(session, flags, actions);
  const workloads = chooseWorkloads(project, flags.names);
  const options = { ...toLogsFlags(flags, session.io.nowMs()), ...(await findLogBoards(session, boards)) };
  const column = new BoardColumn(options.onBoards !== undefined);
  const width = Math.max(...workloads.flatMap(listServiceNames).map(({ length }) => length));
  const formatPrefix = ({ board, container }: Pick<LogSource, "board" | "container">) =>
    flags.logPrefix === false ? "" : `${column.format(board)}${container.padEnd(width)} | `;
  const toListing = (pods: readonly Pod[], isOver: boolean) => {
    const sources = pods
      .flatMap((pod) =>
        listLogSources(pod).filter(({ container }) => pod.spec.containers.some(({ name }) => name === container)),
      )
      .filter(({ container }) => isChosen(container, flags.names))
      .filter(({ board }) => options.onBoards?.(board) ?? true);
    column.add(sources.map(({ board }) => board));
    return { sources, isOver };
  };
  const pods = await listPods(session, workloads);
  let unused: LogListing | undefined = toListing(pods, !workloads.some(isActive) && pods.every(hasEnded));
  if (
    options.onBoards !== undefined &&
    pods.length > 0 &&
    !pods.some(({ spec }) => options.onBoards?.(spec.nodeName ?? ""))
  )
    throw new UsageError(`the project ${project.name} has no pod on the chosen boards: see \`bramble compose ps\``);
  const list = async () => {
    const listing = unused ?? toListing(...(await listAgain(session, project, workloads)));
    unused = undefined;
    return listing;
  };
  // Asking all boards for their kept logs waits for those that are off, so the pods' logs do not wait for it.
  const withoutPods = workloads.filter((workload) => !pods.some((pod) => isPodOf(pod, workload)));
  const [{ failed }, areStoredWhole] = await Promise.all([
    printMergedLogs(session, { list, formatPrefix }, options),
    printStored(session, withoutPods, flags.names, options, formatPrefix),
  ]);
  if ((failed > 0 || !areStoredWhole) && !session.io.signal.aborted)
    throw new UsageError("some logs are missing: see the warnings above");
}

function toLogsFlags(
  { follow = false, timestamps = false, tail, since, search }: ServiceLogsFlags,
  nowMs: number,
): LogsFlags {
  return {
    follow,
    timestamps,
    search,
    allContainers: false,
    previous: false,
    ...(typeof tail === "number" && { tail }),
    ...(since !== undefined && { sinceMs: toAgeMs(since, nowMs) }),
  };
}

/** Returns the pods, and whether all chosen services have stopped. As with Docker Compose, following ends then. */
async function listAgain(session: ObjectSession, project: LiveProject, workloads: readonly DataWorkload[]) {
  const now = (await listProjects(session, project.namespace)).find(({ key }) => key === project.key);
  const chosen = parseWorkloads(now?.objects ?? []).filter(({ service }) =>
    workloads.some((each) => each.service === service),
  );
  const pods = await listPods(session, chosen);
  return [pods, !chosen.some(isActive) && pods.every(hasEnded)] as const;
}

/** Prints the last logs of workloads without pods, which the boards still have. Returns false if one cannot be read. */
async function printStored(
  session: ObjectSession,
  workloads: readonly DataWorkload[],
  names: readonly string[],
  options: LogsFlags,
  formatPrefix: (source: Pick<LogSource, "board" | "container">) => string,
): Promise<boolean> {
  const flags = { ...options, history: false };
  let isWhole = true;
  for (const { kind, metadata } of workloads.map(({ object }) => object)) {
    try {
      const own = await ObjectSession.open(session.fleet, session.io, { namespace: metadata.namespace ?? "" });
      const runs = await findStoredLogs(own, `${kind.toLowerCase()}/${metadata.name}`, flags);
      const chosen = runs.filter(({ container }) => isChosen(container, names));
      await printStoredLogs(own, chosen, flags, ({ node, container }) => formatPrefix({ board: node, container }));
    } catch (error) {
      if (session.io.signal.aborted) break;
      isWhole = false;
      session.io.err(`warning: the log of ${metadata.name} cannot be read: ${messageOf(error)}\n`);
    }
  }
  return isWhole;
}

function hasEnded(pod: Pod): boolean {
  const isRunning = pod.status.containerStatuses?.some(({ state }) => state.running !== undefined);
  return isPodFinished(pod) || (hasStopOrder(pod) && !isRunning);
}
