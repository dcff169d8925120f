/** Lets all applications of a lost board go on elsewhere, for `bramble volume promote --board` and for the dashboard. */

import { quote } from "shlex";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import {
  askEveryMs,
  describeBoardFault,
  find,
  list,
  type RequestSession,
  read,
  requireReady,
} from "#api/typed-requests.ts";
import { boardLabel } from "#api/volume-names.ts";
import { standbyResource } from "#capabilities/sites/contract/standby.ts";
import { readVolumeAndBoard } from "#capabilities/volumes/contract/claim-operations.ts";
import { deletePod } from "#capabilities/volumes/contract/claim-pods.ts";
import { joinClaimNames } from "#capabilities/volumes/contract/claim-siblings.ts";
import { writableHostPaths } from "#capabilities/volumes/contract/host-paths.ts";
import type { RecoveryChoice } from "#capabilities/volumes/contract/volume-additions.ts";
import { readOverview } from "#capabilities/volumes/contract/volume-requests.ts";
import { formatDuration } from "#lib/duration-text.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { Lazy } from "#lib/lazy.ts";
import { toOneLine } from "#lib/one-line.ts";
import { poll } from "#lib/poll.ts";
import type { Overview } from "#protocol/telemetry/overview.ts";
import { type FleetBackups, readFleetBackups } from "../fleet-backups.ts";
import {
  type DataSource,
  NoBackupError,
  prepareEmptyStart,
  prepareFromBackup,
  prepareFromCopies,
  type RecoveryContext,
} from "./choose-source.ts";
import { findLostApplications, isLostOn, type LostApplication } from "./lost-applications.ts";

export interface BoardRecovery {
  /** True if the board works, and only lacks some data. */
  readonly isOnline: boolean;
  /** One line for each application that goes on, and one for the pods that are freed. Empty if nothing can be done. */
  readonly steps: readonly string[];
  /** One line for each piece of data that stays as it is, with the reason. */
  readonly left: readonly string[];
  /** The applications among those of which neither a copy nor a backup has any data. */
  readonly lost: readonly { readonly title: string; startEmpty(): Promise<void> }[];
  readonly warnings: readonly string[];
  /** What a person does once no data is left. */
  readonly nextSteps: readonly string[];
  /** Goes on after the failure of an application. Returns one line for each failure. */
  run(): Promise<readonly string[]>;
}

interface Step extends DataSource {
  readonly application: LostApplication;
}

const settlingMsMax = 60_000;

/** Changes nothing. Throws `UsageError` for a board that works, and for one of which the fleet has no trace. */
export async function prepareBoardRecovery(
  session: RequestSession,
  board: string,
  { to, only }: RecoveryChoice = {},
): Promise<BoardRecovery> {
  const overview = await readSettledOverview(session, board);
  const nodes = await list(session, nodeResource);
  const node = nodes.find(({ metadata }) => metadata.name === board);
  const isOnline = node !== undefined && isNodeReady(node);
  if (to !== undefined) await requireReady(session, to);
  const lost = (await findLostApplications(session, board, isOnline)).filter(
    ({ namespace, claims }) =>
      only === undefined ||
      (namespace === only.namespace && claims.some(({ claim }) => claim.metadata.name === only.name)),
  );
  if (lost.length === 0 && isOnline)
    throw new UsageError(`${board} is online and has its data: \`bramble drain ${board}\` moves it, and loses nothing`);
  if (lost.length === 0 && node === undefined)
    throw new UsageError(`the fleet has no board ${board}, and no claim on it: see \`bramble get boards\``);
  const context = { nodes, overview: overview.claims ?? [], to };
  const backups = new Lazy(() => readFleetBackups(session));
  const steps: Step[] = [];
  const left = isOnline || only ? [] : listOtherData(overview, board, lost);
  const withoutData: BoardRecovery["lost"][number][] = [];
  for (const application of lost) {
    const source = await chooseSource(session, application, context, () => backups.get());
    if ("run" in source) {
      steps.push({ ...source, application });
      continue;
    }
    const title = nameWithClaims(application);
    left.push(`${title}: ${source.why}`);
    const start = source.hasNoBackup && (await prepareEmptyStart(session, application, await backups.get(), context));
    if (start) withoutData.push({ title, startEmpty: () => startIfStillLost(session, board, application, start) });
  }
  steps.sort((one, other) => Number(one.isSlow) - Number(other.isSlow));
  const stuck = only ? [] : await listStuckPods(session, board);
  const freeing = `${stuck.length === 1 ? "a pod" : `${stuck.length} pods`} without data on ${board}: started elsewhere`;
  const fault = node && steps.length > 0 ? describeBoardFault(node) : undefined;
  const repair = fault === undefined ? [] : [`${fault}. If you can repair that instead, nothing is lost`];
  return {
    isOnline,
    steps: [
      ...steps.map(({ application, text }) => `${nameWithClaims(application)}: ${text}`),
      ...(stuck.length > 0 ? [freeing] : []),
    ],
    left,
    lost: withoutData,
    warnings: [...repair, ...new Set(steps.flatMap((step) => listWarnings(step, isOnline)))],
    nextSteps: isOnline || only ? [] : listNextSteps(board, node !== undefined),
    run: () => session.io.interruptible((signal) => runSteps(session, board, steps, only === undefined, signal)),
  };
}

/** The alert that names this command comes some seconds before the board's Node stops being Ready. */
function readSettledOverview(session: RequestSession, board: string): Promise<Overview> {
  return poll(session.io, { everyMs: askEveryMs, timeoutMs: settlingMsMax }, async (isLate) => {
    const overview = await readOverview(session);
    const node = await find(session, nodeResource, board);
    const isSilent = overview.claims?.some((claim) => claim.node === board && claim.offlineMs !== undefined) === true;
    return isSilent && node !== undefined && isNodeReady(node) && !isLate() ? undefined : overview;
  });
}

interface NoSource {
  readonly why: string;
  readonly hasNoBackup?: boolean;
}

/** Takes the newer of the copies and the last backup. At the same age, copies are quicker. */
async function chooseSource(
  session: RequestSession,
  application: LostApplication,
  context: RecoveryContext,
  readBackups: () => Promise<FleetBackups>,
): Promise<DataSource | NoSource> {
  const [{ claim, board }] = application.claims;
  // A board's own data has no copies, and goes on only on a board of the same name.
  const isOwn = ownBoardOf(claim) !== undefined;
  if (isOwn && !context.nodes.some((node) => node.metadata.name === board && isNodeReady(node)))
    return {
      why: `each board has its own data, so this waits for a new ${board}. Run this command again once that has joined`,
    };
  const backup = await readBackups()
    .then((backups) => prepareFromBackup(session, application, backups, isOwn ? { ...context, to: board } : context))
    .catch((thrown: unknown): NoSource => ({ why: messageOf(thrown), hasNoBackup: thrown instanceof NoBackupError }));
  if (isOwn) return backup;
  const copies = await prepareFromCopies(session, application, context).catch(messageOf);
  if (!("run" in backup)) {
    if (typeof copies === "string") return { ...backup, why: `${copies}; ${backup.why}` };
    return backup.hasNoBackup
      ? copies
      : { ...copies, warnings: [...copies.warnings, `not from a backup: ${backup.why}`] };
  }
  if (typeof copies === "string") return { ...backup, text: `${backup.text}. Not from copies, because ${copies}` };
  const backupAge = formatDuration(backup.ageMs ?? 0);
  if (copies.ageMs === undefined || copies.ageMs <= (backup.ageMs ?? 0))
    return { ...copies, text: `${copies.text}. The last backup is ${backupAge} old` };
  return { ...backup, text: `${backup.text}. The copies are older (${formatDuration(copies.ageMs)})` };
}

function nameWithClaims({ title, claims }: LostApplication): string {
  return `${title} (${joinClaimNames(claims)})`;
}

function listWarnings(
  { application: { title, namespace, claims, others }, warnings }: Step,
  isOnline: boolean,
): string[] {
  const restore = `bramble backup restore claim ${claims[0].claim.metadata.name} -n ${namespace}`;
  const remedy = isOnline ? `, or take all of it from one backup instead: \`${restore}\`` : "";
  const mixture = `the newer data of ${joinClaimNames(others)} stays, so check that the data fits together${remedy}`;
  return [...warnings, ...(others.length > 0 ? [mixture] : [])].map((warning) => `${title}: ${warning}`);
}

/** Folders that no claim goes with are restored by name, because only a person knows the board that needs them. */
function listOtherData({ paths = [] }: Overview, board: string, lost: readonly LostApplication[]): string[] {
  return paths
    .filter(({ node, path }) => node === board && !lost.some(({ folders }) => folders.includes(path)))
    .map(({ path, backupAgeMs }) => {
      const restore = `restore it with \`bramble backup restore path ${quote(path)} --board ${board} --to BOARD\``;
      return `the folder ${toOneLine(path)}: ${backupAgeMs === undefined ? "no backup has it" : restore}`;
    });
}

function listNextSteps(board: string, isMember: boolean): string[] {
  if (isMember) return [`bramble boards add USER@HOST --replaces ${board}`];
  return [`bramble boards add USER@${board}.local`, `bramble voters add ${board}      # if it was a voter`];
}

async function runSteps(
  session: RequestSession,
  board: string,
  steps: readonly Step[],
  freesPods: boolean,
  signal: AbortSignal,
) {
  const failures: string[] = [];
  const attempt = async (title: string, action: () => Promise<void>) => {
    signal.throwIfAborted();
    await action().catch((thrown: unknown) => {
      signal.throwIfAborted();
      failures.push(`${title}: ${messageOf(thrown)}`);
    });
  };
  const freePods = async () => {
    for (const pod of freesPods ? await listStuckPods(session, board) : [])
      await attempt(`the pod ${pod.metadata.namespace}/${pod.metadata.name}`, () => deletePod(session, pod, true));
  };
  // A restore may take hours, and these pods need not wait for it.
  await freePods();
  for (const { application, run } of steps) {
    await attempt(application.title, async () => {
      if (!(await isStillLost(session, board, application)))
        return session.io.out(`${application.title} no longer waits for ${board}, and is left as it is.\n`);
      await run();
      session.io.out(`${application.title} has its data again.\n`);
    });
  }
  await freePods();
  return [...new Set(failures)];
}

async function startIfStillLost(
  session: RequestSession,
  board: string,
  application: LostApplication,
  start: () => Promise<void>,
): Promise<void> {
  if (!(await isStillLost(session, board, application)))
    throw new UsageError(`${application.title} no longer waits for ${board}, and is left as it is`);
  await start();
}

/** The board may have returned, or another command may have run, while a person thought about the plan. */
async function isStillLost(session: RequestSession, board: string, { namespace, claims }: LostApplication) {
  const node = await find(session, nodeResource, board);
  const isOnline = node !== undefined && isNodeReady(node);
  let lostCount = 0;
  for (const planned of claims) {
    const claim = await read(session, persistentVolumeClaimResource, planned.claim.metadata.name, namespace);
    if (isLostOn(board, isOnline, { claim, ...(await readVolumeAndBoard(session, claim)) })) lostCount += 1;
  }
  if (lostCount > 0 && lostCount < claims.length)
    throw new UsageError("some of its claims have got other data meanwhile, so the plan is out of date");
  return lostCount > 0;
}

/** Lists the pods of an offline board that their controllers replace once they are gone, and that leave no data there. */
async function listStuckPods(session: RequestSession, board: string): Promise<readonly Pod[]> {
  const node = await find(session, nodeResource, board);
  if (node !== undefined && isNodeReady(node)) return [];
  const volumes = await list(session, persistentVolumeResource);
  const standbys = await list(session, standbyResource);
  const isOnBoard = (pod: Pod, claim: string) =>
    volumes.some(
      ({ metadata, spec }) =>
        spec.claimRef?.namespace === pod.metadata.namespace &&
        spec.claimRef?.name === claim &&
        spec.nfs === undefined &&
        (metadata.labels?.[boardLabel] ?? board) === board,
    );
  // Its standby may be running it already, at a site that is away.
  const hasStandby = ({ metadata: { namespace, name } }: Pod) =>
    standbys.some(({ metadata }) => metadata.namespace === namespace && metadata.name === name);
  return (await list(session, podResource, { fieldSelector: `spec.nodeName=${board}` })).filter(
    (pod) =>
      !["DaemonSet", "Node", undefined].includes(controllerOf(pod)?.kind) &&
      !isPodFinished(pod) &&
      !hasStandby(pod) &&
      writableHostPaths(pod).length === 0 &&
      claimsOfPod(pod).every(({ name, isEphemeral }) => isEphemeral || !isOnBoard(pod, name)),
  );
}
