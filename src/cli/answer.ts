/** The answer of a command that lists or reports, for people and for programs. `docs/guides/scripts.md` has its promises. */
import type { Verdict } from "#protocol/telemetry/verdict.ts";

/** A value that a program or a spreadsheet can use. An unknown one is undefined. */
export type Fact = string | number | boolean | undefined | readonly string[];

export interface FactTable {
  readonly columns: readonly string[];
  readonly rows: readonly Readonly<Record<string, Fact>>[];
}

export interface Answer {
  /** For people. */
  readonly text: string;
  /** For people: replaces `text` if there are no items, on standard error. */
  readonly ifEmpty?: string | undefined;
  /** The main table. Only the result of a change has none. */
  readonly items?: FactTable;
  /** Further tables, by name. */
  readonly tables?: Readonly<Record<string, FactTable>>;
  /** The facts that belong to no table. */
  readonly about?: object;
  /** The JSON of a command that had a shape of its own before `items`. Programs rely on it. */
  readonly json?: unknown;
  /** Its JSON takes one line, as it must if further answers may follow. */
  readonly isOneLine?: boolean;
  readonly omitsHeading?: boolean;
}

type FactName<Row> = string & keyof { [Key in keyof Row as Row[Key] extends Fact ? Key : never]: Key };

/** The name of a row's property, or functions that read facts from a row, by the facts' names. */
type FactColumns<Row> = FactName<Row> | Readonly<Record<string, (row: Row) => Fact>>;

/** Only the named facts are shown, so a new property of the rows does not become a promise by accident. */
export function listFacts<Row>(rows: readonly Row[], ...columns: NoInfer<FactColumns<Row>>[]): FactTable {
  const readers = columns.flatMap((each): [string, (row: Row) => Fact][] =>
    typeof each === "string" ? [[each, (row) => row[each as keyof Row] as Fact]] : Object.entries(each),
  );
  return {
    columns: readers.map(([name]) => name),
    rows: rows.map((row) => Object.fromEntries(readers.map(([name, read]) => [name, read(row)]))),
  };
}

/** As in `2027-05-01T20:00:05Z`. A board may report a time that no date can hold, which is unknown too. */
export function toIsoTime(timeMs: number | undefined): string | undefined {
  const date = new Date(timeMs ?? Number.NaN);
  return Number.isNaN(date.getTime()) ? undefined : date.toISOString().replace(/\.\d+Z$/, "Z");
}

/** For `listFacts`. */
export const verdictFacts: Readonly<Record<string, (row: { readonly verdict: Verdict }) => Fact>> = {
  state: ({ verdict }) => verdict.state,
  reason: ({ verdict }) => verdict.reason,
  unknownSince: ({ verdict }) => verdict.since,
};

/** A part of an answer, such as a section of `bramble status`. */
export type AnswerPart = Pick<Answer, "text" | "items" | "tables" | "about">;

/** Puts an empty line between the parts' texts. */
export function joinAnswers(parts: readonly (AnswerPart | undefined)[]): AnswerPart {
  const present = parts.filter((part) => part !== undefined);
  return {
    ...present.find(({ items }) => items !== undefined),
    text: present.flatMap(({ text }) => text || []).join("\n"),
    tables: Object.assign({}, ...present.map(({ tables }) => tables)),
    about: Object.assign({}, ...present.map(({ about }) => about)),
  };
}
