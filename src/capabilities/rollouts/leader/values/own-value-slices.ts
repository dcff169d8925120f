/** Builds what a board needs to lay its own values over the stamped ones. */

import type { Pod } from "#api/kinds/pod.ts";
import { contentVersion } from "#lib/content-version.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { listPodUses } from "../../contract/values/added-variables.ts";
import type { ListStolen } from "../../contract/values/own-values.ts";
import {
  hiddenValues,
  nameSentValues,
  type OwnValue,
  type OwnValues,
  type SentValues,
  splitValueId,
  versionOfVariants,
} from "../../contract/values/own-values.ts";
import { type Entry, type Resolved, resolveValues } from "../../contract/values/resolve.ts";
import { formatValuesRef, type ValuesRef } from "../../contract/values/stamped-copies.ts";
import { type Board, namesBoards, type Values } from "../../contract/values/variant.ts";
import type { FleetValues } from "./fleet-values.ts";

const toOwnValue = ({ value, field }: Entry): OwnValue => ({ value, field });

/** Returns one object for each workload with stamped values, also if it is empty: a board keeps what it has without one. */
export function buildSentValues(
  values: FleetValues,
  name: string,
  pods: readonly Pod[],
  listStolen: ListStolen,
): readonly SliceObject[] {
  const board = values.board(name);
  const byWorkload = Map.groupBy(
    pods,
    (pod) => nameSentValues(pod) && `${pod.metadata.namespace}/${nameSentValues(pod)}`,
  );
  byWorkload.delete(undefined);
  return Array.from(byWorkload, ([key = "", own]) => {
    const [namespace = "", name = ""] = key.split("/");
    const ownValues = collectOwnValues(values, board, own, listStolen);
    const metadata = {
      name,
      namespace,
      resourceVersion: contentVersion([
        ownValues.objects,
        Object.keys(ownValues.wanted),
        Object.keys(ownValues.stamped),
        ...(ownValues.stolen ?? []),
      ]),
    };
    return { apiVersion: "v1", kind: "Secret", metadata, ownValues };
  });
}

function collectOwnValues(values: FleetValues, board: Board, pods: readonly Pod[], listStolen: ListStolen): SentValues {
  const sent: SentValues = { objects: {}, wanted: {}, stamped: {} };
  const createdAt = ({ metadata }: Pod) => metadata.creationTimestamp ?? "";
  const oldestFirst = pods.toSorted((one, other) => createdAt(one).localeCompare(createdAt(other)));
  const uses = oldestFirst.flatMap((pod) => listPodUses(pod).map((use) => ({ ...use, pod })));
  for (const [object, own] of Map.groupBy(uses, formatValuesRef)) {
    const [use] = own;
    if (use === undefined) continue;
    const present = values
      .variantsOn(board.name, use.kind, use.pod.metadata.namespace ?? "", use.name)
      .filter(namesBoards);
    // A new variable is stored before it is added. The board must not take it for proven meanwhile.
    const isSent = ([id]: [string, unknown]) =>
      !own.some(({ isAdded }) => isAdded) || own.some(({ keys }) => keys?.includes(splitValueId(id).key) ?? true);
    const merge = (variants: readonly Values[]) =>
      Object.fromEntries(Object.entries(mergeVariants(use, variants, board)).filter(isSent));
    sent.objects[object] = versionOfVariants(present);
    Object.assign(sent.wanted, merge(present));
    Object.assign(sent.stamped, merge(values.findStampedFamily(use.pod, use).variants.filter(namesBoards)));
    for (const [key, digest] of use.kind === "Secret" ? present.flatMap(listStolen) : [])
      sent.stolen = [...(sent.stolen ?? []), { id: `${object} ${key}`, digest }];
  }
  return sent;
}

function mergeVariants(ref: ValuesRef, variants: readonly Values[], board: Board): OwnValues {
  if (variants.length === 0) return {};
  const { entries } = resolveValues({ kind: ref.kind, metadata: { name: ref.name } }, variants, board);
  return Object.fromEntries(
    Array.from(entries, ([key, entry]) => [`${formatValuesRef(ref)} ${key}`, toOwnValue(entry)]),
  );
}

/** Returns the annotations with which the board can take its own values out of a stamped copy. */
export function listHiddenValues({ base, variants, entries }: Resolved, board: Board): Record<string, string> {
  const own = Array.from(entries).flatMap(([key, { from }]) => (from !== base && namesBoards(from) ? key : []));
  if (own.length === 0) return {};
  const below = resolveValues(
    base,
    variants.filter((variant) => !namesBoards(variant)),
    board,
  ).entries;
  const findHidden = (key: string) => {
    const entry = below.get(key);
    return entry === undefined ? null : toOwnValue(entry);
  };
  return hiddenValues.entry(Object.fromEntries(own.map((key) => [key, findHidden(key)])));
}
