/** The input of the form that sets or removes one value. Pure. */
import { UsageError } from "#lib/errors.ts";
import { boardSelector, isSameSelector } from "../../contract/values/value-change.ts";
import { parseSelection } from "../../contract/values/variant.ts";
import { allBoards } from "../../contract/variables/plan-value.ts";
import type { VariableEdit } from "../../contract/variables/plan-variable.ts";
import type { ValueRow } from "../../contract/variables/value-rows.ts";

export interface ValueDraft {
  readonly mode: "closed" | "add" | "change" | "remove";
  readonly container: string;
  readonly name: string;
  /** The choice in the field "For": `allBoards`, `someGroup`, or the selector of one board. */
  readonly reach: string;
  /** The selector that the user types for `someGroup`. */
  readonly group: string;
  readonly text: string;
  readonly isSecret: boolean;
  /** False until the user has typed a new value for one that the form cannot show. An empty value is a value, too. */
  readonly hasText: boolean;
  /** Whether the field for the value accepts line breaks. Such a field cannot hide a secret. */
  readonly hasLines: boolean;
  /** Tells one opening of the form from the next. */
  readonly openedMs: number;
}

export const someGroup = "group";

export const closedDraft: ValueDraft = {
  mode: "closed",
  container: "",
  name: "",
  reach: allBoards,
  group: "",
  text: "",
  isSecret: false,
  hasText: true,
  hasLines: false,
  openedMs: 0,
};

/** Returns the input for a row. A secret value is left out. `boards` are the names that the field "For" offers. */
export function buildDraft(mode: ValueDraft["mode"], row: ValueRow, boards: readonly string[]): ValueDraft {
  const { container, name, selector, isSecret } = row;
  const text = isSecret ? undefined : row.text;
  const isOffered = selector === allBoards || boards.some((board) => boardSelector(board) === selector);
  const choice = isOffered ? { reach: selector } : { reach: someGroup, group: selector };
  const value = { text: text ?? "", hasText: text !== undefined, hasLines: row.text?.includes("\n") === true };
  return { ...closedDraft, mode, container, name, isSecret, ...choice, ...value };
}

/** Throws `UsageError` for input that is incomplete or wrong. */
export function readDraft(draft: ValueDraft): VariableEdit {
  const { mode, container, reach, isSecret } = draft;
  const name = draft.name.trim();
  const selector = reach === someGroup ? draft.group.trim() : reach;
  if (name === "") throw new UsageError("Type a name.");
  if (reach === someGroup) {
    if (selector === "") throw new UsageError("Type the labels of the group, such as room=kitchen.");
    const selection = parseSelection(selector);
    if ("mistake" in selection) throw new UsageError(selection.mistake);
  }
  if (mode !== "remove" && !draft.hasText) throw new UsageError("Type the new value.");
  return { container, name, selector, text: mode === "remove" ? undefined : draft.text, isSecret };
}

/** Returns the input that takes a change back; undefined if the earlier value was no plain text. `rows` are from before. */
export function buildUndoDraft(draft: ValueDraft, rows: readonly ValueRow[]): ValueDraft | undefined {
  const { container, name, selector } = readDraft(draft);
  const before = rows.findLast(
    (row) => row.container === container && row.name === name && isSameSelector(row.selector, selector),
  );
  if (before === undefined) return { ...draft, mode: "remove" };
  // The form would write the references back as plain text.
  if (before.text === undefined || before.hasReferences) return undefined;
  const hasLines = !before.isSecret && before.text.includes("\n");
  return { ...draft, mode: "change", text: before.text, isSecret: before.isSecret, hasText: true, hasLines };
}
