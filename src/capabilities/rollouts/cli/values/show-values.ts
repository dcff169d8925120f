/** `bramble values show`: lists all variants with their keys, or one board's values with their sources. */

import type { PlaceFlags } from "#cli/objects/object-options.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { type OutputFormat, textTable } from "#cli/output.ts";
import { toOneLine } from "#lib/one-line.ts";
import {
  describeSelectedBoards,
  listVariantProblems,
  sortLeastSpecificFirst,
  valuesOnBoard,
  valuesStoredIn,
} from "../../contract/values/family.ts";
import { boardSelector } from "../../contract/values/value-change.ts";
import { variantBaseName } from "../../contract/values/variant.ts";
import { describePinnedValues } from "../../contract/variables/describe-pinned-values.ts";
import {
  type Application,
  listVariableRows,
  listVariableRowsOnBoard,
} from "../../contract/variables/list-variables.ts";
import { allBoards } from "../../contract/variables/plan-value.ts";
import { formatKindAndName, readAllWithVariants, readBoard, readBoards } from "./read-families.ts";
import { findValuesOwner, type NamedWorkloads, readVariableSources } from "./read-variables.ts";

export interface ShowFlags extends PlaceFlags {
  readonly board?: string;
  readonly showSecrets: boolean;
  readonly output: OutputFormat;
}

const valueLengthMax = 60;

export async function showValues(session: ObjectSession, word: string | undefined, flags: ShowFlags): Promise<void> {
  const { io, namespace } = session;
  const owner = word === undefined ? undefined : await findValuesOwner(session, word, flags);
  if (owner !== undefined && "workloads" in owner) return showVariables(owner, flags);
  const board = flags.board === undefined ? undefined : await readBoard(session, flags.board);
  const families =
    owner === undefined ? (await readAllWithVariants(session)).filter(({ variants }) => variants.length > 0) : [owner];
  const rows = families.flatMap((family) => {
    const { kind, name, base, variants } = family;
    const values = board
      ? valuesOnBoard(family, board)
      : [...(base ? [base] : []), ...sortLeastSpecificFirst(variants)].flatMap(valuesStoredIn);
    const isHidden = kind === "Secret" && !flags.showSecrets;
    return values.map(({ key, text, from }) => ({
      object: formatKindAndName(kind, name),
      key,
      ...(isHidden ? { hidden: true } : text === undefined ? { binary: true } : { value: text }),
      from: from.metadata.name,
      boards: variantBaseName(from) === undefined ? "all boards" : describeSelectedBoards(from),
    }));
  });
  if (flags.output === "json") io.out(`${JSON.stringify(rows, null, 2)}\n`);
  else if (rows.length > 0) {
    const cells = rows.map((row) => {
      const value =
        "value" in row ? toOneLine(row.value, valueLengthMax) || '""' : "hidden" in row ? "<hidden>" : "<binary>";
      return [row.object, row.key, value, row.from, toOneLine(row.boards)];
    });
    io.out(textTable([["OBJECT", "KEY", "VALUE", "FROM", "FOR"], ...cells]));
  } else if (families.length > 0) io.err("There are no values.\n");
  else io.err(`No ConfigMap or Secret in the namespace ${namespace} has variants: \`bramble values set\` makes one.\n`);
  const boards = board === undefined ? await readBoards(session) : [board];
  if (boards === undefined) return;
  for (const family of families)
    for (const fault of listVariantProblems(family, boards, board)) io.err(`Warning: ${toOneLine(fault)}\n`);
}

async function showVariables({ session, workloads }: NamedWorkloads, flags: ShowFlags): Promise<void> {
  const { io } = session;
  const board = flags.board === undefined ? undefined : await readBoard(session, flags.board);
  const families = await readVariableSources(session);
  const selector = board === undefined ? allBoards : boardSelector(board.name);
  for (const warning of new Set(workloads.flatMap((each) => describePinnedValues(each, selector) ?? [])))
    io.err(`Warning: ${warning}\n`);
  const rows = workloads
    .map((object): Application => ({ object, families }))
    .flatMap((each) => (board === undefined ? listVariableRows(each) : listVariableRowsOnBoard(each, board)))
    .map(({ container, name: key, text, note, isSecret, from, boards }) => ({
      container,
      key,
      ...(text === undefined ? { note } : isSecret && !flags.showSecrets ? { hidden: true } : { value: text }),
      from: from?.name,
      boards,
    }));
  if (flags.output === "json") return io.out(`${JSON.stringify(rows, null, 2)}\n`);
  if (rows.length === 0) return io.err("There are no variables.\n");
  const cells = rows.map((row) => {
    const value =
      "value" in row ? toOneLine(row.value, valueLengthMax) || '""' : `<${"note" in row ? row.note : "hidden"}>`;
    return [row.container, row.key, value, row.from ?? "-", toOneLine(row.boards)];
  });
  io.out(textTable([["CONTAINER", "KEY", "VALUE", "FROM", "FOR"], ...cells]));
}
