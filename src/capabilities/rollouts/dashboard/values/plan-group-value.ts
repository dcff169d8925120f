/** Plans one value of a variable for boards that were chosen by name. Pure. */
import type { PlannedChange } from "#dashboard/link/planned-change.ts";
import { valuesOnBoard } from "../../contract/values/family.ts";
import { boardSelector, isSameSelector } from "../../contract/values/value-change.ts";
import { type Board, hostnameLabel, variantSelection, variantSelectorText } from "../../contract/values/variant.ts";
import { planValue } from "../../contract/variables/plan-value.ts";
import { planVariable, type VariablePlanInput } from "../../contract/variables/plan-variable.ts";

export function selectByName(boards: readonly string[]): string {
  return boards.length === 1 ? boardSelector(boards[0] ?? "") : `${hostnameLabel} in (${boards.join(",")})`;
}

/**
 * The boards share one variant. A board that is already named by another variant would
 * keep that variant's value, and so gets a variant of its own, which wins.
 */
export function planGroupValue(input: VariablePlanInput, boards: readonly Board[]): readonly PlannedChange[] {
  const { edit, decision, family } = input;
  const key = decision.stored?.key;
  // With a new source, no pod reads the key yet, and the plan removes its earlier values.
  if (family === undefined || key === undefined || decision.source !== undefined || decision.added !== undefined)
    return planVariable(input);
  const isNamedElsewhere = (board: Board) => {
    const from = valuesOnBoard(family, board).find((each) => each.key === key)?.from;
    if (from === undefined || variantSelection(from)?.names === undefined) return false;
    return !isSameSelector(variantSelectorText(from), edit.selector);
  };
  const named = boards.filter(isNamedElsewhere).map(({ name }) => name);
  const others = boards.map(({ name }) => name).filter((name) => !named.includes(name));
  const ownsSelector = family.variants.some((each) => isSameSelector(variantSelectorText(each), edit.selector));
  const shared = ownsSelector ? [edit.selector] : others.length > 0 ? [selectByName(others)] : [];
  const values = [...named.map(boardSelector), ...shared].flatMap((selector) =>
    planValue(family, { key, selector, text: edit.text }),
  );
  return planVariable(input, values);
}
