/** Sorts the boards of a rollout into sections by stage, and within them into groups with the same reason. Pure. */
import type { TileGroup, TileSection } from "#dashboard/parts/tile-groups.tsx";
import type { PodState, WorkloadState } from "#dashboard/state/fleet-state.ts";
import { formatAge } from "#dashboard/state/format-values.ts";
import { podTone } from "#dashboard/state/pod-health.ts";
import type { Tone } from "#dashboard/state/tone.ts";
import { compareNames } from "#lib/by-name.ts";
import { isOfVersion } from "#protocol/telemetry/describe-versions.ts";
import type { BoardProgress, RunningVersion } from "#protocol/telemetry/workload-telemetry.ts";

export interface MarkedVersion extends RunningVersion {
  /** A short text that tells the version from the others without its colour. */
  readonly mark: string;
  /** 0 for the current version. */
  readonly colour: number;
}

export interface Tile {
  readonly node: string;
  /** Undefined while the board runs none. */
  readonly version: MarkedVersion | undefined;
}

type Section = TileSection<Tile>;

/** The states in the order in which they are shown. */
const stateTones = {
  failed: "bad",
  "gone back": "bad",
  "left behind": "warning",
  busy: "warning",
  offline: "warning",
  switching: "busy",
  fetching: "busy",
  pinned: "quiet",
  waiting: "quiet",
  done: "good",
} as const satisfies Record<string, Tone>;
type State = keyof typeof stateTones;

const stateOrder: readonly string[] = Object.keys(stateTones);
const troubles: readonly State[] = ["failed", "gone back", "left behind"];
const earlierColours = 3;
const markLengthMax = 8;

/** Marks the versions by the numbers of their revisions, or by their tags if these are short and differ, and otherwise as new and old. */
export function markVersions(versions: readonly RunningVersion[]): readonly MarkedVersion[] {
  const tags = versions.map(({ name, revision }) => revision?.toString() ?? /^[^: ]+:(\S+)$/.exec(name)?.[1] ?? "");
  const hasTags = new Set(tags).size === tags.length && tags.every((tag) => tag && tag.length <= markLengthMax);
  return versions.map((version, index) => {
    const alike = versions.filter(({ current }) => current === version.current);
    const place = alike.indexOf(version);
    const age = `${version.current ? "new" : "old"}${alike.length > 1 ? ` ${place + 1}` : ""}`;
    const colour = version.current ? 0 : 1 + (place % earlierColours);
    return { ...version, mark: hasTags ? (tags[index] ?? "") : age, colour };
  });
}

/** `pods` are the workload's own. `stageNames` are those of its policy, and name the stages that have not begun. */
export function arrangeBoards(
  workload: WorkloadState,
  pods: readonly PodState[],
  stageNames: readonly string[],
  nowMs: number,
): readonly Section[] {
  const versions = markVersions(workload.versions ?? []);
  const podsOn = Map.groupBy(pods, ({ node }) => node);
  // The current version is the last, and counts on a board that has two.
  const revisionOn = new Map(workload.boards?.map(({ node, revision }) => [node, revision]));
  const findVersion = (node: string) =>
    versions.findLast((each) =>
      each.revision === undefined
        ? podsOn.get(node)?.some(({ version }) => version && isOfVersion(version, each))
        : each.revision === revisionOn.get(node),
    );
  const boards = workload.boards ?? deriveProgress(podsOn, findVersion);
  const isUndone = workload.outcome?.result === "Undone" || workload.outcome?.result === "Undoing";
  const section = (heading: string, members: readonly BoardProgress[]): Section => ({
    heading,
    // After a rollback, "done" would sound as if the update had worked there.
    groups: groupBoards(members, findVersion, nowMs).map((group) =>
      isUndone && group.state === "done" ? { ...group, state: "on the earlier version" } : group,
    ),
  });
  const isTroubled = (board: BoardProgress) => troubles.includes(findState(board));
  const others = boards.filter((board) => !isTroubled(board));
  const trouble = section("In trouble", boards.filter(isTroubled));
  const begun = workload.boards && workload.staging?.stages;
  if (begun === undefined)
    return [trouble, section(hasBoards(trouble) ? "Other boards" : "", others)].filter(hasBoards);
  const stages = begun.map(({ name, passed }) => {
    const isMember = ({ stage }: BoardProgress) => stage === name;
    const members = boards.filter(isMember);
    const updated = members.filter(({ state }) => state === "updated").length;
    const note = `${passed ? "passed, " : ""}${updated} of ${members.length} updated`;
    return { ...section(`Stage ${name}`, others.filter(isMember)), note };
  });
  const rest = Map.groupBy(
    others.filter(({ stage }) => stage === undefined),
    ({ step }) => step === "pinned",
  );
  const laterNames = stageNames.slice(stageNames.indexOf(begun.at(-1)?.name ?? "") + 1);
  // The heading says why these boards wait.
  const unstarted = (rest.get(false) ?? []).map((board) =>
    board.step === "waiting" ? { ...board, why: undefined } : board,
  );
  const later = { ...section(nameLaterStages(laterNames), unstarted), note: "not begun" };
  const pinned = section("In no stage", rest.get(true) ?? []);
  return [trouble, ...stages, later, pinned].filter((each) => hasBoards(each) || stages.some((own) => own === each));
}

function hasBoards({ groups }: Section): boolean {
  return groups.length > 0;
}

function nameLaterStages(names: readonly string[]): string {
  return names.length === 0 ? "Later stages" : `${names.length === 1 ? "Stage" : "Stages"} ${names.join(", ")}`;
}

/** Only the topic of a DaemonSet lists its boards. Those of other workloads follow from their pods. */
function deriveProgress(
  podsOn: ReadonlyMap<string | undefined, readonly PodState[]>,
  findVersion: (node: string) => MarkedVersion | undefined,
): readonly BoardProgress[] {
  return Array.from(podsOn).flatMap(([node, all]): BoardProgress | [] => {
    const pods = all.filter(({ phase }) => phase !== "Succeeded" && phase !== "Failed");
    if (node === undefined || pods.length === 0) return [];
    const failed = pods.find((pod) => podTone(pod) === "bad");
    if (failed !== undefined) return { node, state: "failed", why: failed.message ?? failed.status };
    if (pods.some((pod) => podTone(pod) !== "good")) return { node, state: "updating", step: "switching" };
    const version = findVersion(node);
    const isDone = version?.current && pods.every((pod) => pod.version && isOfVersion(pod.version, version));
    return isDone ? { node, state: "updated", step: "done" } : { node, state: "outdated", step: "waiting" };
  });
}

function groupBoards(
  boards: readonly BoardProgress[],
  findVersion: (node: string) => MarkedVersion | undefined,
  nowMs: number,
): readonly TileGroup<Tile>[] {
  const groups = new Map<string, TileGroup<Tile> & { readonly tiles: Tile[] }>();
  for (const board of boards.toSorted((one, other) => compareNames(one.node, other.node))) {
    const state = findState(board);
    const why = explain(board, state, nowMs);
    const group = groups.get(`${state} ${why}`) ?? {
      state,
      why,
      isWhyJoined: state === "pinned",
      tone: stateTones[state],
      tiles: [],
    };
    group.tiles.push({ node: board.node, version: findVersion(board.node) });
    groups.set(`${state} ${why}`, group);
  }
  return [...groups.values()].sort((one, other) => stateOrder.indexOf(one.state) - stateOrder.indexOf(other.state));
}

function findState({ state, step, leftBehind }: BoardProgress): State {
  if (step === "gone back") return step;
  if (leftBehind === "Busy") return "busy";
  if (leftBehind === "FailedHere" || (state === "failed" && leftBehind !== "DidNotWork")) return "failed";
  if (leftBehind !== undefined && leftBehind !== "Pinned" && leftBehind !== "Offline") return "left behind";
  if (step !== undefined) return step === "owed" ? "offline" : step;
  return (
    { updated: "done", updating: "switching", outdated: "waiting", offline: "offline", failed: "failed" } as const
  )[state];
}

function explain({ why, step, pinnedSince }: BoardProgress, state: State, nowMs: number): string | undefined {
  if (pinnedSince !== undefined) {
    const age = `${state === "pinned" ? "" : "pinned "}for ${formatAge(nowMs - Date.parse(pinnedSince))}`;
    return why === undefined ? age : `${age}; ${why}`;
  }
  if (state === "offline") return why ?? "updated when back";
  if (step === "owed") return why ?? "it is offline";
  return why;
}
