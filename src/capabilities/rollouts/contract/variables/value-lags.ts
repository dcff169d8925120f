/** Finds where a pod runs another value than the one that is set for its board, and what that value waits for. Pure. */

import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { variantOfLabel } from "#api/rules/variant-label.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { ownValue } from "#lib/own-value.ts";
import { explainUnappliedValue } from "#previous-release/contract/unapplied-value.ts";
import { valuesDifferAnnotation } from "../annotations.ts";
import type { RolloutStatus } from "../rollout-state.ts";
import { listPodUses } from "../values/added-variables.ts";
import { readOwnValuesReport, splitValueId, versionOfVariants } from "../values/own-values.ts";
import { type FindValues, formatValuesRef, podStampAnnotation, readStampedFamily } from "../values/stamped-copies.ts";
import { boardSelector } from "../values/value-change.ts";
import type { Use } from "../values/value-uses.ts";
import {
  type Board,
  listNamedBoards,
  namesBoards,
  nodesAnnotation,
  selectsBoard,
  toBoard,
  type Values,
} from "../values/variant.ts";
import type { Application } from "./list-variables.ts";
import type { NamedFamily } from "./plan-value.ts";
import type { ValueRow } from "./value-rows.ts";

export interface Running {
  /** The workload's active pods with stamped values. */
  readonly pods: readonly Pod[];
  readonly nodes: ReadonlyMap<string, Node>;
  readonly findCopy: FindValues;
  readonly status: RolloutStatus | undefined;
}

export interface Lag {
  readonly board: string;
  /** The row that is set for the board, and the one that the pod runs. One of them may be missing. */
  readonly wanted: ValueRow | undefined;
  readonly running: ValueRow | undefined;
  /** Continues "the change", as in "waits until the board is unpinned". */
  readonly why: string;
}

/** Only the board has these values. They are shown in place of the text, and name the variants that stand for them. */
const unknown = { earlier: "an earlier value", unreported: "not reported yet" };

/** `listRows` returns one board's values, both for the workload and for a pod of it. */
export function listLags(
  application: Application,
  running: Running,
  listRows: (application: Application, board: Board) => readonly ValueRow[],
): readonly Lag[] {
  const byName = (rows: readonly ValueRow[]) => new Map(rows.map((row) => [`${row.container} ${row.name}`, row]));
  return running.pods.flatMap((pod) => {
    const node = running.nodes.get(pod.spec.nodeName ?? "");
    if (node === undefined) return [];
    const board = toBoard(node);
    const families = new Map(application.families);
    for (const use of listPodUses(pod)) {
      const family = findRunningFamily(pod, board, use, application.families.get(formatValuesRef(use)), running);
      if (family !== undefined) families.set(formatValuesRef(use), family);
    }
    const wanted = byName(listRows(application, board));
    const actual = byName(listRows({ object: pod as PlainObject, families }, board).map(withoutUnknownText));
    return Array.from(new Set([...wanted.keys(), ...actual.keys()])).flatMap((name) => {
      const rows = { wanted: wanted.get(name), running: actual.get(name) };
      if (rows.wanted?.text === rows.running?.text && rows.wanted?.note === rows.running?.note) return [];
      const own = [rows.wanted, rows.running].find((row) => row && listNamedBoards(row.selector));
      const why = own === undefined ? explainRevision(application.object, node, running) : explainOwn(own, pod, node);
      return { board: board.name, ...rows, why };
    });
  });
}

/** Returns undefined if the pod gets the object as it is. */
function findRunningFamily(
  pod: Pod,
  board: Board,
  use: Use,
  present: NamedFamily | undefined,
  { findCopy }: Running,
): NamedFamily | undefined {
  const { kind, name } = use;
  const { namespace = "", annotations } = pod.metadata;
  const stamped = readStampedFamily(annotations?.[podStampAnnotation] ?? "", use, findCopy);
  if (stamped === undefined) return undefined;
  const { base = use.isAdded && { kind, metadata: { name, namespace } }, variants } = stamped;
  const report = readOwnValuesReport(pod);
  if (report === undefined) return { kind, name, namespace, base, variants };
  const own = present?.variants.filter((variant) => namesBoards(variant) && selectsBoard(variant, board)) ?? [];
  const standIn = (note: string, keys: readonly string[]): Values => ({
    kind,
    metadata: {
      name: note,
      labels: { [variantOfLabel]: name },
      annotations: { [nodesAnnotation]: boardSelector(board.name) },
    },
    data: Object.fromEntries(keys.map((key) => [key, ""])),
  });
  const omitBehind = (texts: Values["data"] = {}) =>
    Object.fromEntries(Object.entries(texts).filter(([key]) => !behind.includes(key)));
  const selectKeys = (ids: readonly string[]) =>
    ids.map(splitValueId).flatMap(({ object, key }) => (object === formatValuesRef(use) ? key : []));
  const behind = selectKeys(Object.keys(report.behind));
  const inForce = selectKeys(report.inForce);
  const reported =
    (ownValue(report.seen, formatValuesRef(use)) ?? "") === versionOfVariants(own)
      ? [
          ...own.map((variant) => ({
            ...variant,
            data: omitBehind(variant.data),
            binaryData: omitBehind(variant.binaryData),
          })),
          standIn(
            unknown.earlier,
            inForce.filter((key) => behind.includes(key)),
          ),
        ]
      : [standIn(unknown.unreported, inForce)];
  return {
    kind,
    name,
    namespace,
    base,
    variants: [...variants.filter((variant) => !namesBoards(variant)), ...reported],
  };
}

function withoutUnknownText(row: ValueRow): ValueRow {
  const note = Object.values(unknown).find((each) => each === row.from?.name);
  return note === undefined ? row : { ...row, text: undefined, note, from: undefined };
}

const offline = "waits until the board is online";

function explainOwn({ name }: ValueRow, pod: Pod, node: Node): string {
  const behind = Object.entries(readOwnValuesReport(pod)?.behind ?? {});
  const [, reported] = behind.find(([id]) => name.endsWith(splitValueId(id).key)) ?? [];
  if (reported !== undefined) return reported;
  return explainUnappliedValue(node) ?? (isNodeReady(node) ? "is on its way to the board" : offline);
}

function explainRevision(workload: PlainObject, node: Node, { status }: Running): string {
  if (readBoardPins(workload).has(node.metadata.name)) return "waits until the board is unpinned";
  if (status?.phase === "Progressing" || status?.phase === "Stopped")
    return `waits for the rollout that is under way${status.message ? `: ${status.message}` : ""}`;
  const difference = workload.metadata.annotations?.[valuesDifferAnnotation];
  if (difference !== undefined) return `is not rolled out: ${difference}`;
  return isNodeReady(node) ? "waits for its rollout" : offline;
}

/** Returns one sentence for each variable and reason, such as `On b1, b2, the change of MODE waits …`. */
export function describeLags(lags: readonly Lag[]): readonly string[] {
  const subjectOf = ({ wanted, running, why }: Lag) => `the change of ${(wanted ?? running)?.name} ${why}`;
  return Array.from(Map.groupBy(lags, subjectOf), ([subject, own]) => {
    const boards = formatBoardNames([...new Set(own.map(({ board }) => board))]);
    return `On ${boards}, ${subject.replace(/\.$/, "")}.`;
  });
}

/** Replaces the rows that are set for one board by those that it runs. */
export function withRunningRows(rows: readonly ValueRow[], lags: readonly Lag[]): readonly ValueRow[] {
  const isAbout = (row: ValueRow, { wanted }: Lag) =>
    wanted?.name === row.name && (row.container === "" || wanted.container === row.container);
  const kept = rows.flatMap((row) => {
    const lag = lags.find((each) => isAbout(row, each));
    const missing = { ...row, text: undefined, note: "not set", from: undefined };
    return lag === undefined ? row : { ...(lag.running ?? missing), container: row.container };
  });
  return [...kept, ...lags.flatMap(({ wanted, running }) => (wanted === undefined && running) || [])];
}
