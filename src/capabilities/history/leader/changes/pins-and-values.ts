/** Describes the changes that are meant for certain boards: pins, and the keys of ConfigMaps and Secrets. Pure. */

import type { ConfigMap } from "#api/kinds/config-map.ts";
import type { Secret } from "#api/kinds/secret.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import type { WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { findRevisionOfVersion } from "#capabilities/rollouts/contract/pins/choose-revisions.ts";
import { dataEntries } from "#capabilities/rollouts/contract/values/resolve.ts";
import { variantSelection, variantSelectorText } from "#capabilities/rollouts/contract/values/variant.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { isProject } from "./differences.ts";

interface BoardChanges {
  readonly differences: readonly string[];
  /** The same with the values of a ConfigMap. */
  readonly fullDifferences?: readonly string[];
  readonly boards: readonly string[];
}

/** Longer values are files, whose start says nothing about the change. */
const valueLengthMax = 60;

export function describePins(
  before: ApiObject,
  after: ApiObject,
  revisions: readonly WorkloadRevision[],
): BoardChanges {
  // On other kinds, the annotation pins nothing.
  if (after.kind !== "DaemonSet" && !isProject(after)) return { differences: [], boards: [] };
  const old = readBoardPins(before);
  const next = readBoardPins(after);
  const boards = [...new Set([...next.keys(), ...old.keys()])].filter(
    (board) => old.get(board)?.version !== next.get(board)?.version,
  );
  const byVersion = Map.groupBy(boards, (board) => next.get(board)?.version);
  const differences = Array.from(byVersion, ([version, own]) => {
    if (version === undefined) return `${formatBoardNames(own)} unpinned`;
    const number = findRevisionOfVersion(revisions, version)?.revision;
    return `${formatBoardNames(own)} pinned${number === undefined ? "" : ` to revision ${number}`}`;
  });
  return { differences, boards };
}

type Values = ConfigMap | Secret;

/** A variant comes and goes with its keys, so its creation and deletion list them too. A Secret's values are never read. */
export function describeValues(before: Values | undefined, after: Values | undefined, object: Values): BoardChanges {
  const selection = variantSelection(object);
  if (selection === undefined && (before === undefined || after === undefined)) return { differences: [], boards: [] };
  const { names } = selection ?? {};
  const scope = selection === undefined ? "" : ` for ${names ? formatBoardNames(names) : variantSelectorText(object)}`;
  const old = before && dataEntries(before);
  const next = after && dataEntries(after);
  const keys = [...new Set([...(old?.keys() ?? []), ...(next?.keys() ?? [])])].filter(
    (key) => old?.get(key)?.value !== next?.get(key)?.value,
  );
  const describe = (key: string) =>
    `key ${key} ${!old?.has(key) ? "added" : next?.has(key) ? "changed" : "removed"}${scope}`;
  const describeFully = (key: string) => {
    const texts = [old, next].map((entries) => entries?.get(key));
    if (texts.some((text) => text && (text.field !== "data" || text.value.length > valueLengthMax)))
      return describe(key);
    return `key ${key}${scope}: ${texts.map((text) => (text ? JSON.stringify(text.value) : "none")).join(" -> ")}`;
  };
  return {
    differences: keys.map(describe),
    ...(object.kind === "ConfigMap" && { fullDifferences: keys.map(describeFully) }),
    boards: names ?? [],
  };
}
