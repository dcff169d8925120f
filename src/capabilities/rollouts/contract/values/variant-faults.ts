/** Explains why a variant does not take effect. Warnings, events, commands and the dashboard share these texts. */

import { variantOfLabel } from "#api/rules/variant-label.ts";
import type { Resolved, Tie } from "./resolve.ts";
import { nodesAnnotation, parseSelection, type Values, variantBaseName, variantSelectorText } from "./variant.ts";

export const variantReasons = [
  "InvalidSelector",
  "VariantOfNothing",
  "NoBoardMatches",
  "VariantsTie",
  "ValuesTooLarge",
] as const;

export interface VariantFault {
  readonly reason: (typeof variantReasons)[number];
  /** The cause and the remedy. Never contains a value from the ConfigMap or Secret. */
  readonly message: string;
}

const namesMax = 5;

/** Finds why a variant has no effect on the `boards` that it selects. `resolve` returns one board's values. */
export function findVariantFaults<B extends { readonly name: string }>(
  variant: Values,
  base: Values | undefined,
  boards: readonly B[],
  resolve: (base: Values, board: B) => Resolved,
): readonly VariantFault[] {
  const { name } = variant.metadata;
  const selection = parseSelection(variantSelectorText(variant));
  if ("mistake" in selection) {
    const message = `the variant ${name} has no effect, because its annotation ${nodesAnnotation} is invalid: ${selection.mistake}`;
    return [{ reason: "InvalidSelector", message }];
  }
  if (base === undefined || variantBaseName(base) !== undefined)
    return [{ reason: "VariantOfNothing", message: missingBaseMessage(variant, base) }];
  if (boards.length === 0) {
    const message = `the variant ${name} has no effect yet, because no board matches ${variantSelectorText(variant)}: label a board, or correct the annotation ${nodesAnnotation}; \`bramble get boards --show-labels\` lists the labels`;
    return [{ reason: "NoBoardMatches", message }];
  }
  const results = boards.map((board) => ({ board: board.name, ...resolve(base, board) }));
  const isThisVariant = ({ metadata }: Values) => metadata.name === name;
  const ties = results.flatMap(({ board, ties }) =>
    ties
      .filter(({ applied, ignored }) => isThisVariant(applied) || isThisVariant(ignored))
      .map((tie) => ({ board, ...tie })),
  );
  const overfull = results.filter(({ oversized }) => oversized.some(isThisVariant)).map(({ board }) => board);
  const faults: VariantFault[] = [];
  if (ties.length > 0) faults.push({ reason: "VariantsTie", message: describeVariantConflict(ties) });
  if (overfull.length > 0) {
    const message = `the variant ${name} is left out on ${formatNameList(overfull)}, where ${base.metadata.name} and its variants would exceed 1 MiB together: move large keys to an object of their own`;
    faults.push({ reason: "ValuesTooLarge", message });
  }
  return faults;
}

function missingBaseMessage(variant: Values, base: Values | undefined): string {
  const { name, namespace = "default" } = variant.metadata;
  const wanted = `${variant.kind} ${variantBaseName(variant)}`;
  return base === undefined
    ? `the variant ${name} has no effect, because the namespace ${namespace} has no ${wanted}, and a variant never applies to another namespace: create ${wanted}, which may be empty, or correct the label ${variantOfLabel}`
    : `the variant ${name} has no effect, because ${wanted} is a variant itself: set the label ${variantOfLabel} to ${variantBaseName(base)}`;
}

/** Describes the conflict between the first pair of variants. */
function describeVariantConflict(ties: readonly (Tie & { readonly board: string })[]): string {
  const variantPairNames = ({ applied, ignored }: Tie) => `${applied.metadata.name} and ${ignored.metadata.name}`;
  const [[pair, same] = ["", []]] = Array.from(Map.groupBy(ties, variantPairNames)).sort(([a], [b]) =>
    a < b ? -1 : 1,
  );
  const keys = formatNameList(same.map(({ key }) => key));
  const boards = formatNameList(same.map(({ board }) => board));
  return `the variants ${pair} give ${keys} different values on ${boards}; ${same[0]?.applied.metadata.name} applies, and no pod there is restarted for its values: remove the key from one of them, narrow a selector, or set the key for the board itself`;
}

/** Returns a text such as `a, b, c, d, e and 3 more`. */
export function formatNameList(names: readonly string[]): string {
  const all = Array.from(new Set(names)).sort();
  return `${all.slice(0, namesMax).join(", ")}${all.length > namesMax ? ` and ${all.length - namesMax} more` : ""}`;
}
