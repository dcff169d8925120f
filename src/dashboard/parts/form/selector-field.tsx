/** A field for a label selector, which says what boards it selects while the user types. */
import { matchesRequirements } from "#api/selectors/label-selector.ts";
import { parseLabelSelector } from "#api/selectors/parse-label-selector.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { formatCount } from "../../state/format-values.ts";
import { boardsByName } from "../../store.ts";
import { TextField, type TextFieldProps } from "./fields.tsx";

export function SelectorField(props: Omit<TextFieldProps, "hint">) {
  return <TextField {...props} hint={<span role="status">{describeMatches(props.value)}</span>} />;
}

/** Says nothing about an unfinished selector, nor to a user who may not see the boards. */
function describeMatches(text: string): string | undefined {
  const parsed = parseLabelSelector(text);
  const known = boardsByName.value;
  if (!parsed.ok || parsed.requirements.length === 0 || known.length === 0) return undefined;
  const names = known
    .filter(({ node, status }) =>
      matchesRequirements(parsed.requirements, { "kubernetes.io/hostname": node, ...status?.labels }),
    )
    .map(({ node }) => node);
  if (names.length === 0) return "No board has these labels.";
  return `${names.length} of ${formatCount(known.length, "board")}: ${formatBoardNames(names)}.`;
}
