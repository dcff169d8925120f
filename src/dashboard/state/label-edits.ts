/** Turns the rows of the form for a board's labels into changes. Pure. */
import { isSystemLabel } from "#api/board-labels.ts";
import type { Labels } from "#api/selectors/label-selector.ts";
import { labelKey, labelValue } from "#api/validation/names.ts";
import { UsageError } from "#lib/errors.ts";

export interface LabelRow {
  readonly key: string;
  readonly value: string;
}

export interface LabelChange {
  readonly node: string;
  readonly before: Labels;
  readonly after: Labels;
}

/** Finds the boards that a selector begins to select through the changes, and those that it ceases to select. */
export function findFlips(changes: readonly LabelChange[], selects: (node: string, labels: Labels) => boolean) {
  const flipped = changes.filter(({ node, before, after }) => selects(node, before) !== selects(node, after));
  const groups = Map.groupBy(flipped, ({ node, after }) => selects(node, after));
  return Array.from(groups, ([isSelected, some]) => ({ isSelected, boards: some.map(({ node }) => node) }));
}

export function listLabelRows(labels: Labels): LabelRow[] {
  return Object.entries(labels)
    .map(([key, value]) => ({ key, value }))
    .sort((one, other) => (one.key < other.key ? -1 : 1));
}

/** Explains the first wrong row; undefined if all are valid. Empty rows are ignored. */
export function findLabelProblem(rows: readonly LabelRow[]): string | undefined {
  const seen = new Set<string>();
  for (const { key, value } of trimRows(rows)) {
    if (key === "") return `The value “${value}” needs a name.`;
    if (isSystemLabel(key)) return `Bramble sets the label ${key} itself. Choose another name.`;
    if (labelKey(key) !== undefined) return `The name “${key}” is not valid: ${labelKey(key)}.`;
    if (labelValue(value) !== undefined) return `The value “${value}” is not valid: ${labelValue(value)}.`;
    if (seen.has(key)) return `The label ${key} is listed twice. Remove one of them.`;
    seen.add(key);
  }
  return undefined;
}

/**
 * Applies the user's edits, from the rows `opened` to the rows `edited`, to the current labels. Labels that somebody
 * else has changed meanwhile stay, unless the user has edited them, too. Throws `UsageError` for a wrong row.
 */
export function applyLabelEdits(current: Labels, opened: readonly LabelRow[], edited: readonly LabelRow[]): Labels {
  const problem = findLabelProblem(edited);
  if (problem !== undefined) throw new UsageError(problem);
  const rows = trimRows(edited);
  const labels = new Map(Object.entries(current));
  for (const { key } of opened) if (!rows.some((row) => row.key === key)) labels.delete(key);
  for (const { key, value } of rows)
    if (!opened.some((row) => row.key === key && row.value === value)) labels.set(key, value);
  return Object.fromEntries(labels);
}

function trimRows(rows: readonly LabelRow[]): readonly LabelRow[] {
  return rows
    .map(({ key, value }) => ({ key: key.trim(), value: value.trim() }))
    .filter(({ key, value }) => key !== "" || value !== "");
}
