/**
 * Tracks how long problems last. All `attention` entries about one application form one problem. An application that is
 * degraded only by an offline board belongs to that board's problem. Pure.
 */

import type { Pod } from "#api/kinds/pod.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { Attention } from "#protocol/telemetry/news.ts";
import { isFailingVerdict } from "#protocol/telemetry/verdict.ts";
import type { Sighting } from "../topics/fleet-view.ts";
import { type Application, hasFailedRevision } from "../verdicts/application.ts";
import { podObstacle } from "../verdicts/pod-obstacle.ts";
import type { Attentions } from "./attention-watch.ts";
import { listOfflineBoards, type TroubleView } from "./plan.ts";
import { findProblemPage } from "./problem-page.ts";

type Subject = "boards" | "applications" | "storage" | "monitoring";

export interface Problem {
  /** The fields that the problem's alert takes over. */
  readonly details: Pick<Attention, "severity" | "title" | "advice" | "impact" | "log" | "namespace" | "node"> & {
    readonly page?: string;
    readonly subject?: string;
    readonly boards?: string | undefined;
  };
  /** The first of its `attention` entries; absent for a summary of problems. */
  readonly attention?: Attention;
  /** The workloads that have the problem, or have lost pods with its offline boards. */
  readonly workloads?: readonly Application[];
  readonly about: readonly Subject[];
  /** The pods that fail or are not ready, if the problem is that of an application or a pod. */
  readonly failingPods: readonly Pod[];
  /** When the problem began according to the fleet's objects. Like all times here, it is by the monotonic clock. */
  readonly sinceMs: number;
  /** When it began as far as this voter has seen. */
  readonly began: Sighting;
  /** The namespaces of the affected objects. */
  readonly namespaces: readonly string[];
  /** The affected boards; empty if the problem belongs to no board. */
  readonly nodes: readonly string[];
  /** When the problem was first seen. */
  readonly firstSeenMs: number;
  /** Set if a rollout was testing the failing pods: when the problem begins to count for an alert of its own. */
  readonly heldUntilMs?: number;
  /** When the problem disappeared. Set while it is absent, and for a while after its end. */
  readonly goneMs?: number;
}

/** The current and recent problems, keyed by the `problem` field of their alerts. */
export type Problems = ReadonlyMap<string, Problem>;

/** How long a problem must last to be told. This ignores a change of voter, or a single pod restart. */
export const lastsMs = 15_000;
/** A problem counts as ended after it has been absent for this long. */
export const endMs = 10_000;
/** A failed rollout has an alert of its own. So the problem of a pod under test waits this long for the result. */
const heldMsMax = 300_000;
/** A site must be back for longer, so that an uplink that keeps dropping raises only one alert. */
const siteEndMs = 45_000;
/** An ended problem is remembered for this long, because a busy receiver's alert may need its end minutes later. */
const rememberedMs = 10 * 60_000;

/** Whether the problem is that of a site of boards. The keys of web sites' problems begin with `site.`, too. */
export function isSiteAway(key: string): boolean {
  return key.startsWith("site.") && key.endsWith(".away");
}

export function siteAwayId(site: string): string {
  return `site.${site.replace("/", "_")}.away`;
}

/** Whether the problem is that a board, a voter or a site is offline. */
export function isAbsence(key: string): boolean {
  return isSiteAway(key) || /^(node|voter)\..*\.offline$/.test(key);
}

/** Returns when the first of these boards came back, if this voter saw that. */
export function findReturn(boards: readonly string[], presence: TroubleView["presence"]): Sighting | undefined {
  const returns = boards.map(presence).flatMap(({ state, change }) => (state === "online" && change) || []);
  return returns.sort((one, other) => one.ms - other.ms)[0];
}

/** Returns how long the problem with this key must be absent to count as ended. */
export function findEndMs(key: string): number {
  return isSiteAway(key) ? siteEndMs : endMs;
}

const subjects: ReadonlyMap<string | undefined, Subject> = new Map([
  ["node", "boards"],
  ["device", "boards"],
  ["upgrade", "boards"],
  ["reboot", "boards"],
  ["settings", "boards"],
  ["claim", "storage"],
  ["copy", "storage"],
  ["volume", "storage"],
  ["backup", "storage"],
  ["receiver", "monitoring"],
  ["export", "monitoring"],
]);

/**
 * Updates the tracked problems from the current findings. On a new leader's first call (`before` is undefined), a
 * problem's age comes from its own timestamp, but is at most `endMs`, in case the old leader's clock was wrong.
 */
export function trackProblems(
  before: Problems | undefined,
  attentions: Attentions,
  view: TroubleView,
  monotonicMs: number,
): Problems {
  const { applications, projects = [], nowMs } = view;
  const problems = new Map<string, Problem>();
  for (const [key, problem] of before ?? []) {
    const returned = isAbsence(key) ? findReturn(problem.nodes, view.presence) : undefined;
    const { goneMs = returned?.ms ?? monotonicMs } = problem;
    if (monotonicMs - goneMs < rememberedMs) problems.set(key, { ...problem, goneMs });
  }
  const byKey = new Map([...applications, ...projects].map((each) => [applicationKey(each.namespace, each), each]));
  const stranded = applications.filter(({ offline }) => offline.length > 0);
  const explained = new Set(
    byKey
      .entries()
      .filter(
        ([, { offline, verdict }]) => offline.length > 0 && (isFailingVerdict(verdict) || verdict.state === "Unknown"),
      )
      .map(([key]) => key),
  );
  for (const [key, entries] of Map.groupBy(attentions, ([id, entry]) => problemKey(id, entry, byKey))) {
    const all = entries
      .toSorted(([one], [other]) => Number(other === key) - Number(one === key))
      .map(([, entry]) => entry);
    const [first] = all;
    if (first === undefined || explained.has(key)) continue;
    const lost = listOfflineBoards(key, first);
    const concerned = stranded.filter(({ offline }) => offline.some((node) => lost.includes(node)));
    const ageMs = Math.max(nowMs - Date.parse(first.since), 0);
    const firstSeenMs = monotonicMs - (before === undefined ? Math.min(ageMs, endMs) : 0);
    const known = problems.get(key);
    const times =
      known !== undefined && monotonicMs - (known.goneMs ?? monotonicMs) < findEndMs(key) && !wasMirage(key, known)
        ? { sinceMs: known.sinceMs, began: known.began, firstSeenMs: known.firstSeenMs }
        : findTimes(key, lost, { sinceMs: monotonicMs - ageMs, firstSeenMs }, view);
    const nodes = [...new Set(all.flatMap(({ node, nodes = [] }) => node ?? nodes))];
    const failingPods = listFailingPods(key, first, view, byKey.get(key));
    const boards = nodes.length > 0 ? nodes : listBoardsOfPods(failingPods);
    const isHeld = failingPods.length > 0 && isUnderTest(byKey.get(key), boards);
    const heldUntilMs = isHeld
      ? times.firstSeenMs + heldMsMax
      : known?.heldUntilMs && Math.min(known.heldUntilMs, monotonicMs);
    problems.set(key, {
      details: describeProblem(all, first, boards),
      about: [
        isSiteAway(key) ? "boards" : (subjects.get(key.split(".")[0]) ?? "applications"),
        ...(concerned.length > 0 ? (["applications"] as const) : []),
      ],
      namespaces: [first, ...concerned].flatMap(({ namespace }) => namespace ?? []),
      attention: first,
      workloads: first.application
        ? [byKey.get(applicationKey(first.namespace, first.application)) ?? []].flat()
        : concerned,
      failingPods,
      nodes,
      ...times,
      ...(heldUntilMs !== undefined && { heldUntilMs }),
    });
  }
  return problems;
}

/** A voter that was cut off itself takes boards for absent until it has caught up. */
function wasMirage(key: string, { began, firstSeenMs, goneMs }: Problem): boolean {
  return isAbsence(key) && began.mayBeEarlier && goneMs !== undefined && goneMs - firstSeenMs < lastsMs;
}

/** Dates a new problem. The absence of the `lost` boards began when the last of them left. */
function findTimes(
  key: string,
  lost: readonly string[],
  seen: Pick<Problem, "sinceMs" | "firstSeenMs">,
  { presence, caughtUpMs = Number.NEGATIVE_INFINITY }: TroubleView,
): Pick<Problem, "sinceMs" | "firstSeenMs" | "began"> {
  const [loss] = lost.flatMap((node) => presence(node).change ?? []).sort((one, other) => other.ms - one.ms);
  if (loss !== undefined) return { ...seen, began: loss, ...(!loss.mayBeEarlier && { sinceMs: loss.ms }) };
  // A machine that only votes has no presence, so its problem has the date of its last message.
  const ms = key.startsWith("voter.") ? seen.sinceMs : seen.firstSeenMs;
  // This voter has started after the boards had left.
  const isOlder = lost.length > 0 && Number.isFinite(caughtUpMs);
  return { ...seen, began: { ms, mayBeEarlier: isOlder || ms < caughtUpMs } };
}

function isUnderTest(application: Application | undefined, boards: readonly string[]): boolean {
  const { staging, boards: steps } = application?.rollout ?? {};
  const isInStage = (board: string) => steps?.some(({ node, stage }) => node === board && stage !== undefined) ?? true;
  return staging?.phase === "Progressing" && staging.stages !== undefined && boards.every(isInStage);
}

function describeProblem(all: readonly Attention[], first: Attention, boards: readonly string[]): Problem["details"] {
  const { title, advice, impact, log, namespace, application, name, node } = first;
  const object = application?.name ?? name ?? node;
  return {
    severity: all.some(({ severity }) => severity === "critical") ? "critical" : "warning",
    title: toOneLine(title, 300) + (all.length > 1 ? ` (and ${all.length - 1} more of this application)` : ""),
    advice: toOneLine(advice, 600),
    page: findProblemPage(first),
    ...(impact !== undefined && { impact: toOneLine(impact, 600) }),
    ...(log && { log: shortenLog(log) }),
    ...(namespace !== undefined && { namespace }),
    ...(object !== undefined && { subject: namespace === undefined ? object : `${namespace}/${object}` }),
    ...(boards.length === 1 && { node: boards[0] }),
    ...(boards.length > 0 && { boards: formatBoardNames(boards) }),
  };
}

function shortenLog(log: string): string {
  const lines = log.split("\n").slice(-10);
  return lines.map((line) => toOneLine(line, 200)).join("\n");
}

function listFailingPods(
  key: string,
  { namespace, name }: Attention,
  view: TroubleView,
  application: Application | undefined,
): readonly Pod[] {
  const isOffline = (node: string) => view.presence(node).state === "offline";
  const isFailing = (pod: Pod) => ["failure", "unready"].includes(podObstacle(pod, isOffline, view.nowMs)?.kind ?? "");
  if (key.startsWith("pod."))
    return view.pods.filter(({ metadata }) => metadata.namespace === namespace && metadata.name === name);
  return application?.pods.filter(isFailing) ?? [];
}

function listBoardsOfPods(pods: readonly Pod[]): readonly string[] {
  return [...new Set(pods.flatMap(({ spec }) => spec.nodeName ?? []))].sort();
}

/**
 * Returns the key that groups entries into one problem: their workload, or the Project of a global service. A failed version
 * and an approval stay apart, but a Project's failed revision takes the entries of the pods that it has broken.
 */
function problemKey(id: string, { namespace, application }: Attention, all: ReadonlyMap<string, Application>): string {
  if (application === undefined || /^(version|approval)\./.test(id)) return id;
  const key = applicationKey(namespace, application);
  const name = all.get(key)?.rollout.project;
  if (name === undefined) return key;
  const whole = applicationKey(namespace, { resource: "projects", name });
  return hasFailedRevision(all.get(whole)) ? `version.${namespace}.projects.${name}` : whole;
}

function applicationKey(
  namespace: string | undefined,
  { resource, name }: Pick<Application, "resource" | "name">,
): string {
  return `application.${namespace}.${resource}.${name}`;
}
