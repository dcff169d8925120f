/** Limits the size of selectors, because voters match each one against every pod or Node. */

/** The limit on conditions in one selector. People write only a few, but programs may write one for each board. */
const conditionsMax = 1_000;
/** The limit on values in one selector: enough to name every board of the largest fleet several times. */
const valuesMax = 5_000;

export interface SelectorCondition {
  readonly values?: readonly string[] | undefined;
}

/** Why a selector with these conditions is too large; undefined if it is not. */
export function checkSelectorSize(conditions: readonly SelectorCondition[]): string | undefined {
  if (conditions.length > conditionsMax) return `must have no more than ${conditionsMax} conditions`;
  const count = conditions.reduce((sum, { values = [] }) => sum + values.length, 0);
  return count > valuesMax ? `must have no more than ${valuesMax} values` : undefined;
}
