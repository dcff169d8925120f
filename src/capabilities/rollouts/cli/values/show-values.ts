/** `bramble values show`: lists the values that are set, or those that one board runs, and says which changes wait for what. */

import { type Answer, listFacts } from "#cli/answer.ts";
import type { PlaceFlags } from "#cli/objects/object-options.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { textTable } from "#cli/output.ts";
import { isForbidden } from "#client/refusal.ts";
import { toOneLine } from "#lib/one-line.ts";
import {
  listVariantProblems,
  sortLeastSpecificFirst,
  valuesOnBoard,
  valuesStoredIn,
} from "../../contract/values/family.ts";
import type { Board } from "../../contract/values/variant.ts";
import {
  type Application,
  listVariableRows,
  listVariableRowsOnBoard,
} from "../../contract/variables/list-variables.ts";
import { readObjectLags, readVariableLags } from "../../contract/variables/read-lags.ts";
import { describeLags, type Lag, withRunningRows } from "../../contract/variables/value-lags.ts";
import { buildValueRow, type ValueRow } from "../../contract/variables/value-rows.ts";
import { formatKindAndName, readAllWithVariants, readBoard, readBoards, sendOf } from "./read-families.ts";
import { findValuesOwner, type NamedWorkloads, readVariableSources } from "./read-variables.ts";

export interface ShowFlags extends PlaceFlags {
  readonly board?: string;
  readonly showSecrets: boolean;
}

const valueLengthMax = 60;

export async function showValues(session: ObjectSession, word: string | undefined, flags: ShowFlags): Promise<void> {
  const { io, namespace } = session;
  const owner = word === undefined ? undefined : await findValuesOwner(session, word, flags);
  if (owner !== undefined && "workloads" in owner) return showVariables(owner, flags);
  const board = flags.board === undefined ? undefined : await readBoard(session, flags.board);
  const families =
    owner === undefined ? (await readAllWithVariants(session)).filter(({ variants }) => variants.length > 0) : [owner];
  const read = await unlessForbidden(
    session,
    families.map((family) => readObjectLags(sendOf(session), family, board?.name)),
  );
  const rows = families.flatMap((family, index) => {
    const values = board
      ? valuesOnBoard(family, board)
      : [...(family.base ? [family.base] : []), ...sortLeastSpecificFirst(family.variants)].flatMap(valuesStoredIn);
    const set = values.map((value) => buildValueRow(family, value));
    const lags = read[index] ?? [];
    return (board ? withRunningRows(set, lags) : set).map((row) => ({
      object: formatKindAndName(family.kind, family.name),
      key: row.name,
      ...(row.from === undefined
        ? { note: row.note }
        : row.isSecret && !flags.showSecrets
          ? { hidden: true }
          : row.text === undefined
            ? { binary: true }
            : { value: row.text }),
      from: row.from?.name,
      boards: row.boards,
      ...listWaiting(row, lags, board),
    }));
  });
  const none = `No ConfigMap or Secret in the namespace ${namespace} has variants: \`bramble values set\` makes one.\n`;
  await io.show({ ...describeValues(rows, "object"), ifEmpty: families.length > 0 ? "There are no values.\n" : none });
  printLags(session, read.flat());
  const boards = board === undefined ? await readBoards(session) : [board];
  if (boards === undefined) return;
  for (const family of families)
    for (const fault of listVariantProblems(family, boards, board)) io.err(`Warning: ${toOneLine(fault)}\n`);
}

async function showVariables({ session, workloads }: NamedWorkloads, flags: ShowFlags): Promise<void> {
  const { io } = session;
  const board = flags.board === undefined ? undefined : await readBoard(session, flags.board);
  const families = await readVariableSources(session);
  const applications = workloads.map((object): Application => ({ object, families }));
  const read = await unlessForbidden(
    session,
    applications.map((each) => readVariableLags(sendOf(session), each, board?.name)),
  );
  const rows = applications.flatMap((each, index) => {
    const lags = read[index] ?? [];
    const shown =
      board === undefined ? listVariableRows(each) : withRunningRows(listVariableRowsOnBoard(each, board), lags);
    return shown.map((row) => ({
      container: row.container,
      key: row.name,
      ...(row.text === undefined
        ? { note: row.note }
        : row.isSecret && !flags.showSecrets
          ? { hidden: true }
          : { value: row.text }),
      from: row.from?.name,
      boards: row.boards,
      ...listWaiting(row, lags, board),
    }));
  });
  await io.show({ ...describeValues(rows, "container"), ifEmpty: "There are no variables.\n" });
  printLags(session, read.flat());
}

interface ShownValue extends Partial<Record<"object" | "container" | "value" | "note" | "from", string | undefined>> {
  readonly key: string;
  readonly hidden?: boolean;
  readonly binary?: boolean;
  readonly boards: string;
  readonly waiting?: readonly Pick<Lag, "board" | "why">[];
}

function describeValues(rows: readonly ShownValue[], owner: "object" | "container"): Answer {
  const formatValue = ({ value, note, hidden }: ShownValue) =>
    value === undefined ? `<${note ?? (hidden ? "hidden" : "binary")}>` : toOneLine(value, valueLengthMax) || '""';
  const cells = rows.map((row) => [row[owner] ?? "", row.key, formatValue(row), row.from ?? "-", row.boards]);
  return {
    text: textTable([[owner.toUpperCase(), "KEY", "VALUE", "FROM", "FOR"], ...cells]),
    items: listFacts(rows, owner, "key", "value", "note", "from", "boards", {
      hidden: ({ hidden = false }) => hidden,
      binary: ({ binary = false }) => binary,
      waitingBoards: ({ waiting = [] }) => waiting.map(({ board }) => board),
    }),
    json: rows,
  };
}

/** For JSON: the boards on which a change of the row's value waits. */
function listWaiting(row: ValueRow, lags: readonly Lag[], board: Board | undefined) {
  const isAboutRow = ({ wanted, running }: Lag) => {
    const { name, container, selector } = wanted ?? running ?? row;
    return (
      name === row.name && [container, ""].includes(row.container) && (board !== undefined || selector === row.selector)
    );
  };
  const waiting = lags.filter(isAboutRow).map(({ board, why }) => ({ board, why }));
  return waiting.length === 0 ? {} : { waiting };
}

function printLags({ io }: ObjectSession, lags: readonly Lag[]): void {
  if (lags.length > 0)
    io.out(
      `\n${describeLags(lags)
        .map((line) => toOneLine(line))
        .join("\n")}\n`,
    );
}

async function unlessForbidden({ io }: ObjectSession, reads: readonly Promise<readonly Lag[]>[]) {
  try {
    return await Promise.all(reads);
  } catch (error) {
    if (!isForbidden(error)) throw error;
    io.err("Warning: these values are set, but your roles do not allow reading which of them the boards run\n");
    return [];
  }
}
