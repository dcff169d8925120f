/** A variant: a ConfigMap or Secret whose keys replace those of another one, its base, on some boards. */

import { variantOfLabel } from "#api/rules/variant-label.ts";
import { type LabelRequirement, type Labels, matchesRequirements } from "#api/selectors/label-selector.ts";
import { parseLabelSelector } from "#api/selectors/parse-label-selector.ts";
import { hashName } from "#lib/hash-name.ts";
import { memoize } from "#lib/memoize.ts";
import { ownValue } from "#lib/own-value.ts";

/**
 * On a variant: a label selector for the boards that get its values, such as `room=greenhouse`. In a Compose
 * service's `deploy.labels`: the boards that may run it.
 */
export const nodesAnnotation = "bramble.io/nodes";
/** On a workload: `"true"` restarts the pods whose values have changed. */
export const restartAnnotation = "bramble.io/restart-on-change";
/** Set by `bramble values set` beside a new `bramble.io/restart-on-change`, until the leader has read it: selects the boards whose pods must restart. */
export const outdatedBoardsAnnotation = "bramble.io/outdated-boards";
export const hostnameLabel = "kubernetes.io/hostname";
export const variablesSuffix = "-variables";

export type ValuesKind = "ConfigMap" | "Secret";
type Texts = Readonly<Record<string, string>>;

/** The fields that ConfigMaps and Secrets have in common. */
export interface Values {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string | undefined;
    readonly uid?: string | undefined;
    readonly resourceVersion?: string | undefined;
    readonly labels?: Labels | undefined;
    readonly annotations?: Texts | undefined;
  };
  readonly immutable?: boolean | undefined;
  readonly data?: Texts | undefined;
  readonly binaryData?: Texts | undefined;
}

export interface Board {
  readonly name: string;
  readonly labels?: Labels | undefined;
}

/** The scopes of a variant's selector, from the least to the most specific. The more specific variant wins. */
export const reaches = ["group", "boards", "board"] as const;

export interface Selection {
  readonly requirements: readonly LabelRequirement[];
  readonly reach: (typeof reaches)[number];
  /** The board names in the selector; undefined if it selects a group by other labels. */
  readonly names: readonly string[] | undefined;
}

export function variantBaseName({ metadata }: Pick<Values, "metadata">): string | undefined {
  return ownValue(metadata.labels, variantOfLabel);
}

export function variantSelectorText({ metadata }: Pick<Values, "metadata">): string {
  return ownValue(metadata.annotations, nodesAnnotation)?.trim() ?? "";
}

/** Parses a variant's board selector. Returns an error message if the text is invalid. */
export function parseSelection(text: string): Selection | { readonly mistake: string } {
  const parsed = parseLabelSelector(text);
  const example = `write a selector of the boards' labels, such as room=kitchen or ${hostnameLabel}=NAME`;
  if (!parsed.ok) return { mistake: `${parsed.message}; ${example}` };
  const { requirements } = parsed;
  if (requirements.length === 0) return { mistake: `a variant must select boards; ${example}` };
  const names = requirements.find(({ key, operator }) => key === hostnameLabel && operator === "In")?.values;
  return { requirements, names, reach: names === undefined ? "group" : names.length === 1 ? "board" : "boards" };
}

/** Returns the boards that a selector names; undefined if it is for a group, or invalid. */
export function listNamedBoards(selector: string): readonly string[] | undefined {
  const selection = parseSelection(selector);
  return "mistake" in selection ? undefined : selection.names;
}

/** Returns the parsed selector; undefined if the object is no variant, or its selector is invalid. */
export const variantSelection = memoize((variant: Pick<Values, "metadata">): Selection | undefined => {
  if (variantBaseName(variant) === undefined) return undefined;
  const selection = parseSelection(variantSelectorText(variant));
  return "mistake" in selection ? undefined : selection;
});

/** Whether the variant is for boards that it names, and not for a group. */
export function namesBoards(variant: Pick<Values, "metadata">): boolean {
  return variantSelection(variant)?.names !== undefined;
}

/** Whether the variant applies to the board. Uses the board's name, since a board could forge its hostname label. */
export function selectsBoard(variant: Pick<Values, "metadata">, { name, labels }: Board): boolean {
  const selection = variantSelection(variant);
  return selection !== undefined && matchesRequirements(selection.requirements, { ...labels, [hostnameLabel]: name });
}

/** An empty selector stands for all boards. */
export function matchesSelector(selector: string, board: Board): boolean {
  const metadata = { name: "", labels: { [variantOfLabel]: "" }, annotations: { [nodesAnnotation]: selector } };
  return selector === "" || selectsBoard({ metadata }, board);
}

export function toBoard({ metadata: { name, labels } }: Pick<Values, "metadata">): Board {
  return { name, labels };
}

/** Names the ConfigMap and the Secret in which the dashboard and `bramble values` store a container's variables. The name fits a label. */
export function nameVariablesObject(workload: string, container: string, containerCount: number): string {
  const owner = containerCount === 1 ? workload : `${workload}-${container}`;
  const short = owner.length <= 53 ? owner : `${owner.slice(0, 42).replace(/[.-]+$/, "")}-${hashName(owner)}`;
  return short + variablesSuffix;
}
