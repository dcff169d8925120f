/** `bramble boards list`: the dashboard's page of boards, with the same filters. */

import { formatTime } from "#api/meta/time.ts";
import { formatAge } from "#api/printing.ts";
import { versionOfKubelet } from "#api/release-version.ts";
import { listObjects } from "#api/requests/plain-objects.ts";
import { matchesRequirements } from "#api/selectors/label-selector.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { UsageError } from "#lib/errors.ts";
import { isSignalWeak } from "#protocol/telemetry/board-connection.ts";
import {
  type BoardMark,
  boardMarks,
  findSite,
  type ListedBoard,
  listMarks,
  listOwnLabels,
} from "#protocol/telemetry/board-list.ts";
import { sortNotableFirst } from "#protocol/telemetry/board-versions.ts";
import { createBoardSearch } from "#protocol/telemetry/search-boards.ts";
import { listFacts, toIsoTime } from "./answer.ts";
import { type BoardChoice, compareBoardNames, parseBoardSelector } from "./board-choice.ts";
import {
  formatLink,
  formatTemperature,
  formatUsedShare,
  measurementFacts,
  readBoardList,
  toPercent,
} from "./board-measurements.ts";
import { getObjects } from "./objects/get-command.ts";
import type { PlaceFlags } from "./objects/object-options.ts";
import type { ObjectSession } from "./objects/object-session.ts";
import { toObjectDocument } from "./objects/output-form.ts";
import { textTable } from "./output.ts";

export interface BoardsListFlags extends PlaceFlags, BoardChoice, Partial<Record<BoardMark, boolean>> {
  readonly output?: string;
  readonly selector?: string;
  readonly search?: string;
}

const unanswered = "versions and measurements need the role view for the whole fleet";

const tableFlags = { showLabels: false, headers: true, watch: false, ignoreNotFound: false };

export async function showBoards(session: ObjectSession, flags: BoardsListFlags): Promise<void> {
  const { io } = session;
  const { output } = flags;
  const hasFilter = [...boardMarks, "search", "board", "boards"].some((name) => name in flags);
  const showNodes = () => getObjects(session, ["nodes"], { ...tableFlags, ...flags });
  if ((output === "name" || output === "yaml") && !hasFilter) return showNodes();
  const answer = await readBoardList(session);
  if (answer === undefined) {
    if (hasFilter) throw new UsageError(`${unanswered}: leave out the filters, apart from -l`);
    await showNodes();
    return io.err(`Note: ${unanswered}\n`);
  }
  const boards = filterBoards(answer, flags);
  if (boards.length === 0) io.err("No board matches.\n");
  if (output === "name") return io.out(boards.map(({ node }) => `node/${node}\n`).join(""));
  const { items, versions } = listBoardFacts(boards);
  const text = boards.length === 0 ? "" : formatBoards(boards, output === "wide", io.nowMs());
  if (output !== "json" && output !== "yaml") return io.show({ text, items, tables: { versions } });
  const nodes = await listObjects(session.request, { resource: "nodes" });
  const chosen = nodes.filter(({ metadata }) => boards.some(({ node }) => node === metadata.name));
  // The facts stand beside the Nodes, so that those can still be applied.
  const facts = output === "json" && { boards: items.rows, versions: versions.rows };
  await io.show({ text, json: { ...toObjectDocument(chosen, false), ...facts } });
}

function listBoardFacts(boards: readonly ListedBoard[]) {
  const hasMark = (mark: BoardMark) => (board: ListedBoard) => listMarks(board).includes(mark);
  const items = listFacts(boards, {
    name: ({ node }) => node,
    status: describeStatus,
    isReady: ({ status }) => status?.ready,
    isOffline: hasMark("offline"),
    site: findSite,
    lastSeen: ({ seenMs }) => toIsoTime(seenMs),
    ...measurementFacts,
    memoryPercent: ({ metrics }) => toPercent(metrics?.memory.usedBytes, metrics?.memory.totalBytes),
    role: findRole,
    address: ({ status }) => status?.address,
    link: ({ metrics }) => metrics?.connection?.kind,
    network: ({ metrics }) => metrics?.connection?.network,
    signalDbm: ({ metrics }) => metrics?.connection?.signalDbm,
    bramble: ({ status }) => status && versionOfKubelet(status.version),
    labels: listOwnLabels,
    versions: ({ versions }) => sortNotableFirst(versions).map(({ name }) => name),
    isBehind: hasMark("behind"),
    isPinned: hasMark("pinned"),
    isTroubled: hasMark("troubled"),
  });
  const versions = listFacts(
    boards.flatMap(({ node, versions }) => versions.map((version) => ({ ...version, board: node }))),
    "board",
    {
      namespace: ({ workload }) => workload?.namespace,
      version: ({ name }) => name,
      isFailing: ({ isFailing }) => isFailing === true,
    },
    "isBehind",
    "pinnedSince",
  );
  return { items, versions };
}

function findRole({ status }: ListedBoard): string | undefined {
  return status?.leader ? "leader" : status?.voter ? "voter" : undefined;
}

/** Throws `UsageError` for a name that no board has. */
function filterBoards(all: readonly ListedBoard[], flags: BoardsListFlags): readonly ListedBoard[] {
  const { board: names, boards: group, selector, search = "" } = flags;
  const unknown = names?.filter((name) => !all.some(({ node }) => node === name)) ?? [];
  if (unknown.length > 0)
    throw new UsageError(`there is no board ${formatBoardNames(unknown)}: see \`bramble get boards\``);
  const required = selector ? parseBoardSelector("--selector", selector) : [];
  const isChosen = ({ node, status }: ListedBoard) =>
    (names === undefined && group === undefined) ||
    names?.includes(node) ||
    (group !== undefined && matchesRequirements(group, status?.labels));
  return all
    .filter((board) => isChosen(board) && matchesRequirements(required, board.status?.labels))
    .filter((board) => boardMarks.every((mark) => !flags[mark] || listMarks(board).includes(mark)))
    .filter(createBoardSearch(search))
    .sort((one, other) => compareBoardNames(one.node, other.node));
}

function formatBoards(boards: readonly ListedBoard[], isWide: boolean, nowMs: number): string {
  type Column = readonly [string, (board: ListedBoard) => string | undefined];
  const wide: readonly Column[] = [
    ["MEMORY", ({ metrics }) => formatUsedShare(metrics?.memory)],
    ["ROLE", findRole],
    ["ADDRESS", ({ status }) => status?.address],
    ["LINK", ({ metrics }) => formatLink(metrics)],
    ["BRAMBLE", ({ status }) => versionOfKubelet(status?.version ?? "")],
  ];
  const columns: readonly Column[] = [
    ["NAME", ({ node }) => node],
    ["STATUS", describeStatus],
    ["SITE", findSite],
    [
      "SEEN",
      ({ seenMs }) => (seenMs === undefined ? undefined : formatAge(formatTime(Math.min(seenMs, nowMs)), nowMs)),
    ],
    ["TEMP", ({ metrics }) => formatTemperature(metrics)],
    ["DISK", ({ metrics }) => formatUsedShare(metrics?.disk)],
    ...(isWide ? wide : []),
    ["LABELS", (board) => listOwnLabels(board).join(",")],
    ["VERSIONS", (board) => describeVersions(board, nowMs)],
  ];
  const rows = boards.map((board) => columns.map(([, cell]) => cell(board) || "-"));
  return textTable([columns.map(([head]) => head), ...rows]);
}

/** Begins with the words of `kubectl get nodes`. */
function describeStatus({ status, metrics }: ListedBoard): string {
  return [
    status?.ready ? "Ready" : "NotReady",
    ...(status?.state === "offline" ? ["Offline"] : []),
    ...(status?.ready && status.health !== undefined ? ["Degraded"] : []),
    ...(status?.cordoned ? ["SchedulingDisabled"] : []),
    ...(isSignalWeak(metrics?.connection) ? ["WeakSignal"] : []),
  ].join(",");
}

function describeVersions({ status, versions }: ListedBoard, nowMs: number): string {
  const texts = sortNotableFirst(versions).map(({ name, isFailing, isBehind, pinnedSince }) => {
    const notes = [
      ...(isFailing ? ["failing"] : []),
      ...(isBehind ? ["behind"] : []),
      ...(pinnedSince === undefined ? [] : [`pinned for ${formatAge(pinnedSince, nowMs)}`]),
    ];
    return notes.length === 0 ? name : `${name} (${notes.join(", ")})`;
  });
  return `${status?.state === "offline" && texts.length > 0 ? "last known: " : ""}${texts.join(", ")}`;
}
