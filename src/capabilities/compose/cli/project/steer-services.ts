/** `bramble compose stop`, `start` and `restart`. */

import { type Pod, podStatusText } from "#api/kinds/pod.ts";
import { stoppedByOrder } from "#api/kinds/pod-disruption.ts";
import { isPodActive, isTerminating } from "#api/kinds/pod-state.ts";
import { findUnheardBoards } from "#api/requests/ending-pods.ts";
import { findReasonToRest, orderContainers, restartWorkload, startWorkload } from "#api/requests/steer-workload.ts";
import { containerOrderAnnotation, hasStopOrder } from "#api/rules/container-order.ts";
import { hasEarlierRevision } from "#api/rules/workload-revisions.ts";
import { readWorkloadState } from "#api/rules/workload-state.ts";
import { askEveryMs } from "#api/typed-requests.ts";
import { rollbackWarnings, wantsSafeRollouts } from "#capabilities/rollouts/contract/annotations.ts";
import { failedLogsCommand } from "#capabilities/rollouts/contract/failure-text.ts";
import { readRolloutStatus } from "#capabilities/rollouts/contract/history/read-history.ts";
import { type LeftBehind, summarizeLeftBehind } from "#capabilities/rollouts/contract/left-behind.ts";
import { isUnproven } from "#capabilities/rollouts/contract/rollout-state.ts";
import { RolloutError } from "#cli/objects/exit-code.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { toOneLine } from "#lib/one-line.ts";
import { poll } from "#lib/poll.ts";
import { annotationItems } from "../../contract/annotations.ts";
import { fetchLiveObjects } from "../../contract/apply/live-objects.ts";
import { repeatFailedRuns } from "../../contract/apply/run-again.ts";
import { describeState, restartsWithAnnotation } from "../../contract/lifecycle.ts";
import { stopWorkload, takesContainerOrders } from "../../contract/stop-service.ts";
import { type DataWorkload, isActive, parseWorkloads, readMainService } from "../../contract/workload-data.ts";
import type { ComposeActions } from "../compose-options.ts";
import { withStoppedDependencies } from "./dependencies.ts";
import { type EndFlags, listPodsToEnd, waitUntilEnded, waitUntilStopped } from "./end-pods.ts";
import {
  chooseWorkloads,
  findProject,
  isChosen,
  isPodOf,
  listPods,
  listServiceNames,
  type ProjectChoice,
} from "./find-project.ts";
import { type Awaited, createProjectWait } from "./project-wait.ts";
import { findRemainingBoards, findRestartObstacle } from "./remaining-boards.ts";

export interface WaitFlags {
  readonly wait?: boolean;
  readonly waitTimeout?: number;
}

const settleMs = 2_000;
/** How long `--wait` gives the boards that were left behind: the version may repair one, and a busy one may soon be free. */
const remainingMs = 10_000;

export async function stopServices(
  session: ObjectSession,
  flags: ProjectChoice & EndFlags,
  actions: ComposeActions,
): Promise<void> {
  const chosen = chooseWorkloads(await findProject(session, flags, actions), flags.names);
  const active = chosen.filter(isActive);
  const ending = chosen.filter(({ object }) => !takesContainerOrders(object));
  const pods = await listPodsToEnd(session, ending, flags);
  warnOfSharedPods(session, active, flags.names);
  await actions.warnOfSource(
    session,
    active.map(({ object }) => object),
  );
  for (const { object } of active) await stopWorkload(session.request, object, flags.timeout);
  await waitUntilEnded(session, ending, pods, flags);
  await waitUntilStopped(
    session,
    chosen.filter((workload) => !ending.includes(workload)),
    flags,
  );
  for (const workload of chosen) printOutcome(session, workload, "stopped");
}

export async function startServices(
  session: ObjectSession,
  flags: ProjectChoice & WaitFlags,
  actions: ComposeActions,
): Promise<void> {
  const project = await findProject(session, flags, actions);
  const named = chooseWorkloads(project, flags.names);
  const chosen = withStoppedDependencies(named, parseWorkloads(project.objects));
  const lasting = chosen.map(({ object }) => object).filter(({ kind }) => kind !== "Job");
  await repeatFailedRuns(session, project.namespace, lasting, false);
  // After an apply, a pod stays stopped until it is replaced, which may never happen.
  const held = (await listPods(session, chosen)).filter((pod) => isPodActive(pod) && hasStopOrder(pod));
  for (const workload of chosen)
    if (!isActive(workload) || held.some((pod) => isPodOf(pod, workload)))
      await startService(session, workload, flags.names.length > 0 && named.includes(workload));
  await waitUntilReady(session, chosen, flags);
}

export async function restartServices(
  session: ObjectSession,
  flags: ProjectChoice & EndFlags & { readonly deps?: boolean },
  actions: ComposeActions,
): Promise<void> {
  const project = await findProject(session, flags, actions);
  const chosen = new Set(chooseWorkloads(project, flags.names));
  warnOfSharedPods(session, [...chosen], flags.names);
  const others = parseWorkloads(project.objects).filter(
    ({ object }) => !chosen.values().some((each) => each.object === object),
  );
  // The loop also visits the workloads that it adds.
  for (const { service } of flags.deps === false ? [] : chosen)
    for (const other of others)
      if (isActive(other) && annotationItems(other.object.metadata, restartsWithAnnotation).includes(service))
        chosen.add(other);
  const lasting = [...chosen].filter((workload) => isActive(workload) && takesContainerOrders(workload.object));
  const before = await listPods(session, lasting);
  const order = { action: "restart", graceSeconds: flags.timeout } as const;
  for (const { object } of lasting) await orderContainers(session.request, object, order);
  await restartWorkloads(session, [...chosen.difference(new Set(lasting))], flags);
  const staying = new StayingPods();
  const drop = (running: readonly Pod[]) => staying.drop(running, lasting);
  await waitUntilStopped(session, lasting, flags, drop(before), drop);
  for (const workload of lasting) printOutcome(session, workload, "restarted");
  staying.warn(session);
}

/** Replaces the pods of the workloads that run, and starts the others. */
export async function restartWorkloads(
  session: ObjectSession,
  workloads: readonly DataWorkload[],
  flags: Pick<ProjectChoice, "names"> & EndFlags,
): Promise<void> {
  const active = workloads.filter(isActive);
  const pods = await listPodsToEnd(session, active, flags);
  for (const workload of workloads) {
    if (!isActive(workload)) await startService(session, workload, flags.names.length > 0);
    else await restartWorkload(session.request, workload.object, session.io.nowMs());
  }
  const staying = new StayingPods();
  await waitUntilEnded(session, active, pods, flags, async (running) =>
    staying.drop(running, await fetchWorkloads(session, active)),
  );
  for (const workload of active) printOutcome(session, workload, "restarted");
  staying.warn(session);
}

/** Collects the pods that a restart leaves running for now. */
class StayingPods {
  /** By service, and then by pod name. */
  readonly #obstacles = new Map<string, Map<string, LeftBehind>>();

  /** Returns the pods that will end. */
  drop(running: readonly Pod[], workloads: readonly DataWorkload[]): readonly Pod[] {
    return running.filter((pod) => {
      const workload = workloads.find((each) => isPodOf(pod, each));
      if (workload === undefined) return true;
      const known = this.#obstacles.get(workload.service) ?? new Map<string, LeftBehind>();
      const obstacle = findRestartObstacle(workload, pod);
      if (obstacle !== undefined) this.#obstacles.set(workload.service, known.set(pod.metadata.name, obstacle));
      return !known.has(pod.metadata.name);
    });
  }

  warn(session: ObjectSession): void {
    for (const [service, boards] of this.#obstacles)
      warnOfRemainingBoards(session, `${service} has not restarted`, [...boards.values()]);
  }
}

function warnOfRemainingBoards({ io }: ObjectSession, subject: string, boards: readonly LeftBehind[]): void {
  io.err(`Warning: ${subject} on some boards (${summarizeLeftBehind(boards)}): see \`bramble rollout status\`\n`);
}

export async function fetchWorkloads(session: ObjectSession, workloads: readonly DataWorkload[]) {
  const objects = workloads.map(({ object }) => object);
  return parseWorkloads(await fetchLiveObjects(session, objects));
}

/** Starts a workload that is stopped or has ended. One that has completed, or has no replicas, must be named for that. */
async function startService(session: ObjectSession, workload: DataWorkload, isNamed: boolean): Promise<void> {
  const { object } = workload;
  const hasPods = isActive(workload) || hasStopOrder(object);
  const reason = isNamed || hasPods ? undefined : findReasonToRest(object);
  if (hasPods) await orderContainers(session.request, object, { action: "start", ...(isNamed && { repeats: true }) });
  else if (reason === undefined) await startWorkload(session.request, object);
  printOutcome(session, workload, reason === undefined ? "started" : `${reason}: name it to start it`);
}

/**
 * With `--wait`, waits until each workload is ready or has completed, except on boards that were left behind. Throws
 * `RolloutError` if one fails, or is undone.
 */
export async function waitUntilReady(
  session: ObjectSession,
  workloads: readonly DataWorkload[],
  { wait, waitTimeout }: WaitFlags,
): Promise<void> {
  if (!wait) return;
  const { io } = session;
  const earlierUndos = (await fetchWorkloads(session, workloads)).flatMap(({ object }) => rollbackWarnings(object));
  const lookAtProject = workloads[0] && (await createProjectWait(session, workloads[0].object));
  // The first pause lets the fleet replace the pods that failed before this command.
  await io.pause(settleMs);
  let awaitedMs = io.nowMs();
  const said = new Set<string>();
  const polling = { everyMs: askEveryMs, ...(waitTimeout && { timeoutMs: waitTimeout * 1_000 }) };
  const remaining = await poll(io, polling, async (isLate) => {
    const live = await fetchWorkloads(session, workloads);
    for (const workload of live) requireNoFailure(workload, earlierUndos);
    const stopped = await readStoppedServices(session, live);
    const alone = live.filter(({ object }) => lookAtProject === undefined || object.kind !== "DaemonSet");
    const starting: readonly Awaited[] = [
      ...(await readStartingServices(session, alone)),
      ...stopped,
      ...(await readUnprovenServices(session, alone)),
      ...((await lookAtProject?.()) ?? []),
    ];
    for (const line of [
      ...(await listWaitsForPerson(session, alone)),
      ...starting.flatMap(({ waits = [] }) => waits),
    ]) {
      if (!said.has(line)) io.err(line);
      said.add(line);
    }
    const awaited = starting.find(({ restIsDone }) => !restIsDone);
    if (awaited !== undefined && isLate())
      throw new RolloutError(`${awaited.service} is not ready after ${waitTimeout} s: see \`bramble compose ps\``);
    if (awaited !== undefined) awaitedMs = io.nowMs();
    return (
      awaited === undefined && (starting.length === 0 || isLate() || io.nowMs() - awaitedMs >= remainingMs) && starting
    );
  });
  for (const { service, excused } of remaining) warnOfRemainingBoards(session, `${service} is not up to date`, excused);
}

/** Returns a line for each rollout that goes on only when a person acts. */
async function listWaitsForPerson(session: ObjectSession, live: readonly DataWorkload[]): Promise<readonly string[]> {
  const describe = async ({ object, service }: DataWorkload) => {
    const status = await readRolloutStatus(session.request, object);
    if (status?.message === undefined || (status.approval === undefined && !status.needsAttention)) return [];
    const target = `-n ${object.metadata.namespace} ${object.kind.toLowerCase()}/${object.metadata.name}`;
    return `Waiting for ${service}: ${toOneLine(status.message)}; see \`bramble rollout status ${target}\`\n`;
  };
  const starting = live.filter(({ object }) => readWorkloadState(object) === "starting");
  return (await Promise.all(starting.map(describe))).flat();
}

function requireNoFailure(workload: DataWorkload, earlierUndos: readonly string[]): void {
  const undo = rollbackWarnings(workload.object).find((text) => !earlierUndos.includes(text));
  if (undo !== undefined)
    throw new RolloutError(`${workload.service} has failed: ${undo}; see \`${findLogsCommand(workload, true)}\``);
  if (readWorkloadState(workload.object) === "failed") throw serviceFailedError(workload);
}

/** Throws `RolloutError` if a pod keeps crashing on a board that is not excused. */
async function readStartingServices(session: ObjectSession, live: readonly DataWorkload[]) {
  const starting = live.filter(({ object }) => readWorkloadState(object) === "starting");
  const pods = await listPods(session, starting);
  const read = async (workload: DataWorkload) => {
    const own = pods.filter((pod) => isPodOf(pod, workload));
    const remaining = await findRemainingBoards(session, workload, own);
    const isExcused = ({ spec }: Pod) => remaining.excused.some(({ board }) => board === spec.nodeName);
    if (own.some((pod) => !isTerminating(pod) && podStatusText(pod) === "CrashLoopBackOff" && !isExcused(pod)))
      throw serviceFailedError(workload);
    return { service: workload.service, ...remaining };
  };
  return Promise.all(starting.map(read));
}

/** A new version may still be undone although its pods are Ready. */
async function readUnprovenServices(session: ObjectSession, live: readonly DataWorkload[]) {
  const read = async ({ object, service }: DataWorkload) => {
    const status = await readRolloutStatus(session.request, object);
    if (status === undefined || !(isUnproven(status) || status.undoing !== undefined)) return [];
    const waits = [`Waiting for ${service}: its new version must run for a while before it counts as good\n`];
    return { service, excused: [], restIsDone: false, waits };
  };
  const watched = live.filter((workload) => isActive(workload) && wantsSafeRollouts(workload.object));
  return (await Promise.all(watched.map(read))).flat();
}

/** A stopped pod counts as Ready, so its workload does not show that a start has yet to reach it. */
async function readStoppedServices(session: ObjectSession, live: readonly DataWorkload[]) {
  const ordered = live.filter(({ object }) => containerOrderAnnotation.read(object).value?.action === "start");
  const stopped = (await listPods(session, ordered)).filter(
    (pod) => isPodActive(pod) && (hasStopOrder(pod) || podStatusText(pod) === stoppedByOrder),
  );
  const away = await findUnheardBoards(session, stopped);
  const awaited = stopped.filter(({ spec }) => !away.includes(spec.nodeName ?? ""));
  return ordered
    .filter((workload) => awaited.some((pod) => isPodOf(pod, workload)))
    .map((workload) => ({ service: workload.service, excused: [], restIsDone: false, waits: describeWaits(workload) }));
}

function describeWaits(workload: DataWorkload): readonly string[] {
  const states = workload.dependencies.map(({ app, state }) => describeState(app, state));
  return states.length === 0 ? [] : [`Waiting for ${workload.service}: it starts once ${states.join(", and ")}\n`];
}

function serviceFailedError(workload: DataWorkload): RolloutError {
  const command = findLogsCommand(workload, wantsSafeRollouts(workload.object));
  return new RolloutError(`${workload.service} has failed: see \`${command}\``);
}

/** After an undo, `compose logs` would show the good pods. */
function findLogsCommand(workload: DataWorkload, mayBeUndone: boolean): string {
  const { kind, metadata } = workload.object;
  return mayBeUndone && hasEarlierRevision(`${kind.toLowerCase()}s`, metadata)
    ? failedLogsCommand(metadata.namespace, `${kind.toLowerCase()}/${metadata.name}`)
    : `bramble compose logs ${readMainService(workload)}`;
}

export function warnOfSharedPods({ io }: ObjectSession, workloads: readonly DataWorkload[], names: readonly string[]) {
  for (const services of workloads.map(listServiceNames))
    if (!services.every((service) => isChosen(service, names)))
      io.err(`Warning: this affects all of ${services.join(", ")}, because they share a network and so a pod\n`);
}

function printOutcome({ io }: ObjectSession, workload: DataWorkload, outcome: string): void {
  for (const service of listServiceNames(workload)) io.out(`${service} ${outcome}\n`);
}
