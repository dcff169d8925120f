/** The values that boards get or lose through a change of their labels. */

import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { findFlips, type LabelChange } from "#dashboard/state/label-edits.ts";
import { seenNamespaces } from "#dashboard/store.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { selectsBoard, variantBaseName, variantSelectorText } from "../../contract/values/variant.ts";
import { listVariants } from "./read-family.ts";

export function ValueEffects({ changes }: { readonly changes: readonly LabelChange[] }) {
  const namespaces = seenNamespaces.value;
  const { value = [], trouble } = useAnswer((api) => listVariants(api, namespaces), `${namespaces}`);
  if (trouble !== undefined) return <li>The effects on values are unknown: {trouble}</li>;
  return (
    <>
      {value.map((variant) => {
        const { resource, metadata } = variant;
        const base = { resource, namespace: metadata.namespace, name: variantBaseName(variant) ?? "" };
        const flips = findFlips(changes, (name, labels) => selectsBoard(variant, { name, labels }));
        return flips.map(({ isSelected, boards }) => (
          <li key={`${resource}/${metadata.namespace}/${metadata.name} ${isSelected}`}>
            {formatBoardNames(boards)} will {isSelected ? "get" : "lose"} the values of{" "}
            <a href={hrefOf({ view: "config", ...base })}>{base.name}</a> for the group {variantSelectorText(variant)}.
          </li>
        ));
      })}
    </>
  );
}
