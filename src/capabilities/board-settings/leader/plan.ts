/** Computes the statuses of all BoardSettings together, so that no two voters try a change at once. Pure. */
import type { Node } from "#api/kinds/node.ts";
import { policyAnnotation, rolloutPolicyName } from "#capabilities/rollouts/contract/annotations.ts";
import { gradualPolicyName } from "#capabilities/rollouts/contract/gradual-policy.ts";
import type { RolloutPolicy } from "#capabilities/rollouts/contract/rollout-policy.ts";
import {
  planBoardStages,
  type StagedBoard,
  type StagesPlan,
} from "#capabilities/rollouts/contract/stages/plan-board-stages.ts";
import { createHoursCheck } from "#capabilities/rollouts/contract/stages/switch-hours.ts";
import { readRolloutSettings } from "#capabilities/rollouts/contract/stages/terms.ts";
import {
  type FleetState,
  findVoter,
  formatNames,
  restartRank,
  unhealthyVoters,
} from "#capabilities/upgrades/contract/fleet-state.ts";
import { anotherTryCommand } from "../contract/another-try.ts";
import { type BoardSettings, defaultTrialSeconds } from "../contract/board-settings.ts";
import type { BoardSettingsStatus } from "../contract/board-settings-status.ts";
import { settingsReportOf } from "../contract/order.ts";
import { mayInterruptLink } from "../contract/settings.ts";
import { isConnected, judgeBoard, type Standing, selectsBoard } from "./judge-board.ts";
import { type FindSecret, resolveSettings } from "./resolve-settings.ts";
import { buildConditions, describeProgress, groupBoards, type Progress } from "./summarize.ts";

export interface SettingsView extends Pick<FleetState, "nodes" | "voters" | "timeMs"> {
  readonly objects: readonly BoardSettings[];
  readonly findSecret: FindSecret;
  readonly findPolicy: (name: string) => RolloutPolicy | undefined;
  /** The boards that an upgrade or a Reboot is restarting. */
  readonly restarting: readonly string[];
  /** Why the board's reboot has not happened yet. */
  readonly explainReboot: (board: string) => string | undefined;
  /** How long this leader has seen the board's answers and its connection unchanged. */
  readonly steadyMs: (board: string) => number;
  /** How long this leader has seen the status of the object with its present version. */
  readonly orderedMs: (object: BoardSettings) => number;
  /** The date for conditions. */
  readonly now: string;
}

export interface SettingsPlan {
  readonly object: BoardSettings;
  readonly status: BoardSettingsStatus;
}

interface JudgedBoard {
  readonly name: string;
  readonly node: Node;
  readonly standing: Standing;
  /** Whether it is ready, but must not begin because of a restart or of the other voters. */
  readonly isHindered: boolean;
  /** Whether it has the change on trial, and is connected or can still be expected back. */
  readonly isTrying: boolean;
}

/** A board that is away needs one limit to give up, and another to tell an outage from a bad change. */
const awaitedLimits = 3;
/** How long the stages wait for all boards to answer a new version. Otherwise the quickest, perhaps a voter, would be the first. */
const answerMsMax = 30_000;

const lostInTrial: Standing = {
  state: "Owed",
  message: "it has not returned from its trial: check its power and its link",
};

/** A voter gets a turn only if no other had one in the previous state either. So the statuses may be written in any order. */
export function planSettings(view: SettingsView): readonly SettingsPlan[] {
  const occupied = new Set([
    ...view.objects.flatMap(({ status }) => status.turns ?? []),
    ...Array.from(view.nodes).flatMap(([name, node]) => (hasTrial(node) ? name : [])),
  ]);
  return view.objects.map((object) => ({ object, status: planStatus(object, view, occupied) }));
}

function hasTrial(node: Node): boolean {
  const { answers } = settingsReportOf(node);
  return isConnected(node) && answers.some(({ state }) => state === "OnTrial" || state === "AwaitingReboot");
}

/** Adds the boards that get a turn to `occupied`. */
function planStatus(object: BoardSettings, view: SettingsView, occupied: Set<string>): BoardSettingsStatus {
  const { version, obstacle } = resolveSettings(object.spec, view.findSecret);
  const boards = judgeBoards(object, version, view);
  const groups = groupBoards(boards);
  const summarize = (progress: Progress) => ({
    observedGeneration: object.metadata.generation,
    ...progress,
    conditions: buildConditions(object, progress, view.now),
    boards: groups,
  });
  if (version === undefined) return summarize({ phase: "Blocked", message: obstacle });
  const { staging, isInHours } = stageBoards(object, version, boards, view);
  const admitted = new Set(staging.stages.flatMap((stage) => stage.boards));
  const isOtherVoterBusy = (board: string) =>
    findVoter(view, board) !== undefined && view.voters.some(({ node }) => node !== board && occupied.has(node));
  const turns: string[] = [];
  for (const { name, node, standing, isHindered, isTrying } of boards) {
    const isDue = standing.readiness === "ready" && !isHindered && admitted.has(name) && !staging.isHalted;
    if (!isTrying && !(isDue && isInHours(node) && !isOtherVoterBusy(name))) continue;
    turns.push(name);
    occupied.add(name);
  }
  return {
    ...summarize(describeProgress(object.metadata.name, groups, staging)),
    version,
    stages: staging.stages,
    approval: staging.approval,
    turns: turns.length === 0 ? undefined : turns,
    // Its trial may be that of an earlier version.
    attendedVoter: boards.find(
      ({ name, node }) => (turns.includes(name) || hasTrial(node)) && isAttendedVoter(name, view),
    )?.name,
  };
}

/** Returns the selected boards in the order of their turns: voters come last, and the leader after them. */
function judgeBoards(object: BoardSettings, version: string | undefined, view: SettingsView): readonly JudgedBoard[] {
  const awaitedMs = awaitedLimits * (object.spec.trialSeconds ?? defaultTrialSeconds) * 1_000;
  const judge = (node: Node): JudgedBoard => {
    const { name } = node.metadata;
    const standing = judgeBoard(object, version, node, view.objects);
    const hasBegun = standing.state === "OnTrial" || standing.state === "AwaitingReboot";
    const isTrying = hasBegun && (isConnected(node) || view.steadyMs(name) < awaitedMs);
    const hindrance = standing.readiness === "ready" ? findHindrance(object, name, view) : undefined;
    if (hasBegun && !isTrying) return { name, node, standing: lostInTrial, isHindered: false, isTrying };
    const reboot = standing.state === "AwaitingReboot" ? view.explainReboot(name) : undefined;
    const message = hindrance ?? reboot ?? standing.message;
    return { name, node, standing: { ...standing, message }, isHindered: hindrance !== undefined, isTrying };
  };
  return Array.from(view.nodes.values())
    .filter((node) => selectsBoard(object, node))
    .map(judge)
    .sort(
      (one, other) => restartRank(one.name, view) - restartRank(other.name, view) || (one.name < other.name ? -1 : 1),
    );
}

function findHindrance({ spec }: BoardSettings, board: string, view: SettingsView): string | undefined {
  if (view.restarting.includes(board)) return "it waits for the end of its restart";
  if (findVoter(view, board) === undefined) return undefined;
  const restarting = view.restarting.find((other) => findVoter(view, other) !== undefined);
  if (restarting !== undefined) return `it waits for the restart of the voter ${restarting}`;
  const unwell = mayInterruptLink(spec) ? unhealthyVoters(view).filter((voter) => voter !== board) : [];
  return unwell.length === 0 ? undefined : `the other voters must be Ready and caught up first: ${formatNames(unwell)}`;
}

function stageBoards(object: BoardSettings, version: string, boards: readonly JudgedBoard[], view: SettingsView) {
  const { metadata, status } = object;
  const annotations = { ...metadata.annotations, [policyAnnotation]: rolloutPolicyName(object) ?? gradualPolicyName };
  const settings = readRolloutSettings({ metadata: { ...metadata, annotations }, spec: {} }, view.findPolicy);
  const closedFor = createHoursCheck(settings.hours, view.timeMs);
  const isInHours = (node: Node) => closedFor(node) === undefined;
  const isNew = status.version !== version || view.orderedMs(object) < answerMsMax;
  const awaitsAnswers = isNew && boards.some(({ standing }) => standing.readiness === "unaware");
  const staged = boards
    .filter(({ standing }) => standing.state !== "Unable" && standing.state !== "Conflict")
    .map((board) => ({
      name: board.name,
      node: board.node,
      state: toStagedState(board),
      isOnline: board.isTrying || isConnected(board.node),
      isInHours: isInHours(board.node) && !awaitsAnswers,
      succeededMs: view.steadyMs(board.name),
    }));
  const begun = (status.version === version ? status.stages : undefined) ?? [];
  const remedy = `correct the settings, or try again with \`${anotherTryCommand(object)}\``;
  const staging: StagesPlan = planBoardStages(settings, begun, staged, { version, subject: "the change", remedy });
  return { staging, isInHours };
}

function toStagedState({ standing: { state, readiness }, isHindered }: JudgedBoard): StagedBoard["state"] {
  if (state === "GoneBack") return "failed";
  if (state === "Applied" || state === "Prepared") return "succeeded";
  if (state === "Changed" || readiness === "busy" || isHindered) return "hindered";
  return readiness === "unaware" ? "unaware" : "due";
}

function isAttendedVoter(board: string, { voters, nodes }: SettingsView): boolean {
  const isOnlyVoter = voters.every(({ node }) => node === board);
  return isOnlyVoter && Array.from(nodes).some(([name, node]) => name !== board && isConnected(node));
}
