/** Computes all current problems that need a person's attention, anew after each change. */

import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Service } from "#api/kinds/service.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { isFromFuture } from "#lib/dates.ts";
import type { Attention } from "#protocol/telemetry/news.ts";
import { compareVerdicts, isFailingVerdict, verdictText } from "#protocol/telemetry/verdict.ts";
import type { ClaimTelemetry } from "#protocol/telemetry/workload-telemetry.ts";
import { type BoardPresence, isOfflineIn } from "../topics/fleet-view.ts";
import { type Application, formatApplication, hasFailedRevision, isOwnApplication } from "../verdicts/application.ts";
import { containerFailure } from "../verdicts/container-failure.ts";
import type { DataState } from "../verdicts/pod-obstacle.ts";
import { boardTroubles, type HeardMetrics } from "./board-troubles.ts";
import { emptyServices } from "./empty-services.ts";
import { portTrouble, portTroubleId } from "./port-trouble.ts";
import { takenPortTrouble } from "./taken-port-trouble.ts";
import { Findings, type Trouble } from "./trouble.ts";
import { type VoterOnlyView, voterOnlyTroubles } from "./voter-only-troubles.ts";
import { waitingPods } from "./waiting-pods.ts";
import {
  podTrouble,
  rolloutTrouble,
  scheduleTrouble,
  skippedRunsTrouble,
  verdictTrouble,
} from "./workload-troubles.ts";

export interface MeasuredClaim extends Pick<ClaimTelemetry, "capacityBytes" | "node"> {
  readonly namespace: string;
  readonly name: string;
  readonly usedBytes: number;
  /** The free space of the volume's file system. */
  readonly freeBytes: number;
}

export interface TroubleView {
  readonly nodes: readonly Node[];
  readonly presence: (node: string) => BoardPresence;
  readonly metrics: (node: string) => HeardMetrics | undefined;
  readonly isVoter: (node: string) => boolean;
  readonly voterOnly?: readonly VoterOnlyView[];
  readonly pods: readonly Pod[];
  readonly applications: readonly Application[];
  /** Their rollouts are those of their global services, which are among the `applications`. */
  readonly projects?: readonly Application[];
  readonly services: readonly Service[];
  readonly volumes: readonly PersistentVolume[];
  readonly claims: readonly MeasuredClaim[];
  /** All claims, including those that no board has measured. */
  readonly allClaims?: readonly PersistentVolumeClaim[];
  readonly findDataState?: (pod: Pod) => DataState | undefined;
  /** When a problem began, if this voter or the leader has found it before. */
  readonly findStartMs?: (id: string) => number | undefined;
  /** What this voter notices before this monotonic time may have happened while it could not watch. */
  readonly caughtUpMs?: number;
  readonly nowMs: number;
}

/** Finds further problems. The order of the calls is the order of the problems. */
export interface TroubleSource {
  findInBoard?(found: Findings, node: Node, view: TroubleView): void;
  findInPod?(found: Findings, pod: Pod): void;
  findInApplication?(found: Findings, application: Application): void;
  /** Called once, at the end. */
  findInFleet?(found: Findings, view: TroubleView): void;
}

export interface AttentionPlan {
  /** The problems, by the id of their topic. */
  readonly attentions: ReadonlyMap<string, Attention>;
  /** The absences that need no attention yet, but belong in the history. */
  readonly held: ReadonlyMap<string, Attention>;
  /** The delay until the next check, even if nothing changes. */
  readonly recheckMs: number | undefined;
}

const impactsMax = 5;
/** A problem's date stays while its age agrees with it this well, so that its topic does not change. */
const driftMsMax = 3_000;

/**
 * Finds all current problems. A lasting problem keeps its date, and ends only at a lower threshold, so that a
 * fluctuating value does not alarm repeatedly.
 */
export function planAttention(
  view: TroubleView,
  sources: readonly TroubleSource[],
  before: ReadonlyMap<string, Attention>,
): AttentionPlan {
  const found = new Findings(before, view.nowMs);
  for (const find of [findBoardProblems, findPodProblems, findWorkloadProblems, findOtherObjectProblems])
    find(view, sources, found);
  const all = [...view.applications, ...(view.projects ?? [])];
  const applications = new Map(all.map((each) => [workloadKey(each.namespace, each), each]));
  const projectOf = ({ namespace, rollout: { project = "" } }: Application) =>
    applications.get(workloadKey(namespace, { resource: "projects", name: project }));
  const applicationOf = (trouble: Trouble) => {
    const { namespace, workload } = trouble;
    const named = workload ? applications.get(workloadKey(namespace, workload)) : listWithoutData(view, trouble)[0];
    return named?.rollout.owner === undefined ? named : applications.get(workloadKey(namespace, named.rollout.owner));
  };
  const listAffected = (trouble: Trouble) => [
    ...new Set([applicationOf(trouble) ?? [], listWithoutData(view, trouble)].flat()),
  ];
  const explained = new Set(found.troubles.values().flatMap((each) => (each.isPast ? [] : listAffected(each))));
  for (const project of all.filter(hasFailedRevision)) explained.add(project);
  const own = view.applications.filter(isOwnApplication);
  const failing = own.filter((each) => isFailingVerdict(each.verdict) && !explained.has(projectOf(each) ?? each));
  for (const each of failing.filter((each) => !explained.has(each) && each.offline.length === 0))
    found.add(`application.${workloadKey(each.namespace, each)}`, verdictTrouble(each));

  const describe = ([id, trouble]: [string, Trouble]): [string, Attention] => {
    const { since, workload: _, isPast: __, causedBy: ___, ...rest } = trouble;
    const application = applicationOf(trouble);
    const lost = listOfflineBoards(id, trouble);
    const isLost = lost.length > 0;
    const concerned = isLost
      ? own.filter(({ offline }) => offline.some((node) => lost.includes(node)))
      : listAffected(trouble);
    // Keep a problem's first date, even if its pods or runs are replaced. For a lost board, use the time of the loss.
    const began =
      (isLost ? since : undefined) ?? findKnownDate(id, view, before) ?? since ?? new Date(view.nowMs).toISOString();
    return [
      id,
      { ...rest, ...(application && applicationField(application)), ...describeImpact(concerned), since: began },
    ];
  };
  return {
    attentions: new Map(Array.from(found.troubles, describe)),
    held: new Map(Array.from(found.held, describe)),
    recheckMs: Number.isFinite(found.recheckMs) ? found.recheckMs : undefined,
  };
}

function findKnownDate(id: string, view: TroubleView, before: ReadonlyMap<string, Attention>): string | undefined {
  const since = before.get(id)?.since;
  const startMs = view.findStartMs?.(id);
  if (startMs === undefined || Math.abs(startMs - Date.parse(since ?? "")) <= driftMsMax) return since;
  return new Date(startMs).toISOString();
}

/** Lists the applications that do not run for want of the data of the claim that has this problem. */
function listWithoutData({ applications, findDataState }: TroubleView, trouble: Trouble): Application[] {
  if (trouble.kind !== "PersistentVolumeClaim" || trouble.severity !== "critical") return [];
  const lacksData = (pod: Pod) =>
    claimsOfPod(pod).some(({ name }) => name === trouble.name) && (findDataState?.(pod) ?? "restoring") !== "restoring";
  return applications.filter(({ namespace, pods }) => namespace === trouble.namespace && pods.some(lacksData));
}

function findBoardProblems(view: TroubleView, sources: readonly TroubleSource[], found: Findings): void {
  for (const node of view.nodes) {
    const { name } = node.metadata;
    const { troubles, recheckMs } = boardTroubles({
      node,
      presence: view.presence(name),
      metrics: view.metrics(name),
      isVoter: view.isVoter(name),
      nowMs: view.nowMs,
    });
    for (const [kind, trouble] of troubles) found.add(boardTroubleId(name, kind), trouble);
    for (const source of sources) source.findInBoard?.(found, node, view);
    found.scheduleRecheck(recheckMs);
  }
  for (const voter of view.voterOnly ?? []) {
    const { troubles, recheckMs } = voterOnlyTroubles(voter, view.nowMs);
    for (const [kind, trouble] of troubles) found.add(`voter.${voter.node}.${kind}`, trouble);
    found.scheduleRecheck(recheckMs);
  }
}

function findPodProblems(view: TroubleView, sources: readonly TroubleSource[], found: Findings): void {
  // A restore needs nobody, and a claim that lacks its data has a problem of its own.
  const waiting = waitingPods(
    view.pods.filter((pod) => view.findDataState?.(pod) === undefined),
    isOfflineIn(view),
    view.nowMs,
    view.applications,
  );
  for (const [id, trouble] of waiting.troubles) found.add(id, trouble);
  found.scheduleRecheck(waiting.recheckMs);
  for (const pod of view.pods) {
    for (const source of sources) source.findInPod?.(found, pod);
    const failure = containerFailure(pod, view.nowMs);
    if (failure === undefined) continue;
    found.add(`pod.${pod.metadata.namespace ?? ""}.${pod.metadata.name}`, podTrouble(pod, failure));
    found.scheduleRecheck(failure.untilMs && failure.untilMs - view.nowMs);
  }
}

function findWorkloadProblems(view: TroubleView, sources: readonly TroubleSource[], found: Findings): void {
  const findInRollout = (each: Application) =>
    found.add(`rollout.${workloadKey(each.namespace, each)}`, rolloutTrouble(each, isOfflineIn(view)));
  for (const project of view.projects ?? []) if (!hasFailedRevision(project)) findInRollout(project);
  for (const application of view.applications) {
    const { namespace, name, untilMs } = application;
    if (application.rollout.project === undefined) findInRollout(application);
    found.add(portTroubleId(application), portTrouble(application));
    for (const source of sources) source.findInApplication?.(found, application);
    found.add(`schedule.${namespace}.${name}`, scheduleTrouble(application));
    found.add(`skipped.${namespace}.${name}`, skippedRunsTrouble(application));
    found.scheduleRecheck(untilMs && untilMs - view.nowMs);
  }
}

function findOtherObjectProblems(view: TroubleView, sources: readonly TroubleSource[], found: Findings): void {
  for (const { trouble, fromMs } of emptyServices(view.services, view.pods, view.applications))
    found.addFrom(
      `service.${trouble.namespace}.${trouble.name}`,
      trouble,
      isFromFuture(fromMs, view.nowMs) ? 0 : fromMs,
    );
  for (const service of view.services)
    found.add(`taken.${service.metadata.namespace}.${service.metadata.name}`, takenPortTrouble(service));
  for (const source of sources) source.findInFleet?.(found, view);
}

function applicationField({ resource, name, verdict }: Application): Pick<Attention, "application"> {
  return { application: { resource, name, verdict } };
}

function describeImpact(applications: readonly Application[]): Pick<Attention, "impact"> {
  const lines = applications
    .filter(({ verdict }) => isFailingVerdict(verdict) || verdict.state === "Unknown")
    .sort((one, other) => compareVerdicts(one.verdict, other.verdict))
    .map((each) => `${formatApplication(each)} is ${verdictText(each.verdict)}`);
  const more = lines.length > impactsMax ? [`${lines.length - impactsMax} more applications are concerned`] : [];
  return lines.length === 0 ? {} : { impact: [...lines.slice(0, impactsMax), ...more].join("; ") };
}

function workloadKey(
  namespace: string | undefined,
  { resource, name }: Pick<Application, "resource" | "name">,
): string {
  return `${namespace}.${resource}.${name}`;
}

/** Lists the boards that a problem reports as offline: one board, those of a site, or none. */
export function listOfflineBoards(id: string, { node = "", nodes = [] }: Pick<Attention, "node" | "nodes">): string[] {
  return id === offlineTroubleId(node) ? [node] : nodes;
}

export function offlineTroubleId(node: string): string {
  return boardTroubleId(node, "offline");
}

export function boardTroubleId(node: string, kind: string): string {
  return `node.${node}.${kind}`;
}
